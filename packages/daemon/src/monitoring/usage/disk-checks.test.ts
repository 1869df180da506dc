import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diskChecks } from './disk-checks.ts';

const GIB = 2 ** 30;

async function lineFor(mayShareBlocks: boolean): Promise<string> {
  const copy = { kind: 'rehearsals', target: 'shop', bytes: GIB, isPartial: false } as const;
  const items = [{ ...copy, ownBytes: GIB, isPrunable: true }];
  const disks = [{ mount: '/', totalBytes: 8 * GIB, freeBytes: 4 * GIB, contents: [], items, mayShareBlocks }];
  const survey = { schema: 'idunn.machine-disks/v1', isMeasuring: false, measuredAt: null, problem: null } as const;
  const [check] = await diskChecks({ read: async () => ({ ...survey, disks }) }, ['local']);
  return check?.detail ?? '';
}

test('where a copy may be a clone of the data, doctor does not promise that deleting it frees its size', async () => {
  assert.match(await lineFor(false), /; 1\S* GiB can be freed/);
  assert.match(await lineFor(true), /; at most 1\S* GiB can be freed/);
});
