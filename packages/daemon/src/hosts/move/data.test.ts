import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { BackupKeeper } from '../../data/backups/manager.ts';
import { backUp } from './data.ts';
import type { MoveWork } from './deps.ts';

test('a dump that lacks values stops a move, but not its way back, nor one that leaves the database', async (t) => {
  const manifest = { flaws: [], warnings: ['A restore cannot bring back the history of the table prices.'] };
  t.mock.method(BackupKeeper.prototype, 'takeOnce', async () => ok({ file: '/backup', manifest }));
  const context = { fleet: { last: { fleet: { bindings: new Map() } } } };
  async function goesOn(more: object, member = {}): Promise<boolean> {
    const move = { takenAt: 'now', members: [{ target: 'shop', ...member }], ...more };
    return (await backUp({ context, move, step: { target: 'shop' } } as unknown as MoveWork)).ok;
  }
  assert.deepEqual(
    [await goesOn({}), await goesOn({ state: 'returning' }), await goesOn({}, { keepsDatabase: true })],
    [false, true, true],
  );
});
