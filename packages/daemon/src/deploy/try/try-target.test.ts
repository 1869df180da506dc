import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Binding } from '@idunn/config';
import { whyNotTried } from './try-target.ts';

function why(source: object, { tenant = 'local', isHere = true } = {}): string | undefined {
  const binding = { target: 'shop', node: 'raven', source: { selection: 'ref-head', ...source } } as Binding;
  return whyNotTried(binding, { actor: 'ada', tenant }, isHere)?.reason;
}

test('a trial runs no code that its caller could not deploy', () => {
  assert.equal(why({}), undefined);
  assert.match(why({ push: true }, { tenant: 'acme' }) ?? '', /Only the operator/);
  assert.match(why({ selection: 'signed-authorization' }) ?? '', /only signed releases/);
  assert.match(why({ package: 'example.org/shop' }) ?? '', /does not build it/);
});

test('a service on an agent’s machine is not tried', () => {
  assert.match(why({}, { isHere: false }) ?? '', /runs on the machine raven/);
});
