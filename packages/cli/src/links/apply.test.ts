import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered } from '@idunn/client';
import type { Dialogue } from '../project/questions.ts';
import { offerNetworks } from './apply.ts';

const others = [{ target: 'store', isExternal: false }];
const commonNames = [
  { kind: 'network', name: 'backend', isExternal: false, others },
  { kind: 'network', name: 'proxy', isExternal: true, others },
  { kind: 'volume', name: 'rows', isExternal: false, others },
] as const;

const offer = (answer: boolean | 'script', granted: readonly string[] = []) => {
  const dialogue = { isScript: answer === 'script', say: () => {}, confirm: async () => answered(answer !== false) };
  return offerNetworks(dialogue as unknown as Dialogue, { commonNames }, granted);
};

test('a network that both files create is shared only if the operator agrees, and never by --yes', async () => {
  assert.deepEqual(await offer(true), answered(['shared-network:backend']));
  assert.deepEqual(await offer(false), answered([]));
  assert.deepEqual(await offer('script'), answered([]));
  assert.deepEqual(await offer(true, ['shared-network:backend']), answered([]));
});
