import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEW, OLD } from '../../testing/samples.ts';
import { barring } from '../testing/revocation.ts';
import { whyNotPermitted, whySourceRevoked } from './permit.ts';

test('I13: a retired build may be restarted but not deployed, and a revoked one neither', () => {
  const codes = (state: 'retired' | 'revoked') =>
    (['deploy', 'restart'] as const).map((to) => whyNotPermitted(barring(NEW, state), NEW.subject.build, to)?.code);
  assert.deepEqual(codes('retired'), ['release-retired', undefined]);
  assert.deepEqual(codes('revoked'), ['release-revoked', 'release-revoked']);
  assert.equal(whyNotPermitted(barring(NEW, 'revoked'), OLD.subject.build, 'deploy'), null);
});

test('only a revocation bars a source, by tree and recipe and not by commit', () => {
  const code = (state: 'retired' | 'revoked', change: object) =>
    whySourceRevoked(barring(NEW, state), { ...NEW.plan, source: { ...NEW.plan.source, ...change } })?.code;
  assert.equal(code('revoked', { commit: 'an empty commit' }), 'source-revoked');
  assert.deepEqual([code('revoked', { tree: 'mended' }), code('retired', {})], [undefined, undefined]);
});
