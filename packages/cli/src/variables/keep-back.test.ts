import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered, type ChangeVariablesRequest } from '@idunn/client';
import type { Context } from '../context.ts';
import { offerToKeepBack } from './keep-back.ts';

async function offer(answer: string | null, terminal = true, changed: string[] = [], options: { yes?: true } = {}) {
  const kept: string[] = [];
  let printed = '';
  const context = {
    environment: {
      out: { terminal },
      err: { terminal, write: (text: string) => (printed += text) },
      ask: async () => answer,
    },
    client: {
      variables: async () => answered({ rolledBack: { release: 'sha256:old', names: ['A', 'B'] } }),
      changeVariables: async (_: string, { from }: ChangeVariablesRequest) =>
        answered(kept.push(...(from?.names ?? []))),
    },
  } as unknown as Context;
  const refusal = await offerToKeepBack(context, 'shop', options, changed);
  assert.equal(printed, kept.length === 0 ? '' : `Saved ${kept.join(', ')} as in the live release.\n`);
  return refusal === null ? kept : 'stopped';
}

test('a terminal keeps back what the command does not set itself, unless the user declines', async () => {
  assert.deepEqual(await offer(''), ['A', 'B']);
  assert.deepEqual(await offer('y', true, ['A']), ['B']);
  assert.deepEqual(await offer('n'), []);
});

test('Ctrl-C stops the command, and a script is not asked', async () => {
  assert.equal(await offer(null), 'stopped');
  assert.deepEqual(await offer(null, false), []);
  assert.deepEqual(await offer(null, true, [], { yes: true }), []);
});
