import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chmodSync, globSync, rmSync, statSync, truncateSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { newRepository, skip } from '../../../testing/restic.ts';
import { folderPlace } from '../places/folder.ts';
import { RepositoryInventory } from './inventory.ts';
import { ResticRepository } from './repository.ts';

const PHOTO = randomBytes(300_000);

async function bench(t: TestContext) {
  const settings = await newRepository(t);
  const [repository, at] = [new ResticRepository(settings), (path: string) => join(settings.home, path)];
  await Promise.all([mkdir(at('live/data'), { recursive: true }), mkdir(at('restic'))]);
  await writeFile(at('live/data/photo'), PHOTO);
  const repairs = t.mock.method(repository, 'repairIndex').mock;
  let hour = 0;
  async function backUp() {
    const inventory = new RepositoryInventory({
      file: at('inventory.json'),
      list: () => folderPlace(settings.home).repositoryFiles('place'),
      repair: () => repository.repairIndex(t.signal),
    });
    assert.partialDeepStrictEqual(await inventory.check(), { ok: true });
    const snapshot = { subject: 'album', takenAt: new Date(++hour * 3_600_000).toISOString() };
    const stored = await repository.backUp(snapshot, { directory: at('live'), paths: ['data'] }, t.signal);
    await inventory.save({ hasDeleted: false });
    return { id: stored.ok ? stored.value.id : assert.fail(stored.refusal.reason), hasLost: inventory.hasLost };
  }
  /** The smallest first. After one backup, these are the pack of the trees and that of the photo. */
  const packs = (): string[] => globSync(at('place/data/*/*')).toSorted((a, b) => statSync(a).size - statSync(b).size);
  return { repository, at, repairs, backUp, packs };
}

function cutShort(file: string): void {
  chmodSync(file, 0o600);
  truncateSync(file, 1_000);
}

const DAMAGE: Record<string, (packs: readonly string[], place: string) => void> = {
  'a pack of data is gone': ([, data = '']) => rmSync(data),
  'a pack of data is cut short': ([, data = '']) => cutShort(data),
  'a pack of trees is gone': ([trees = '']) => rmSync(trees),
  'the index is gone': (_, place) => globSync(join(place, 'index/*')).forEach((file) => void rmSync(file)),
};

for (const [what, damage] of Object.entries(DAMAGE)) {
  test(`D3: the next backup is whole, although ${what}`, { skip }, async (t) => {
    const { repository, at, repairs, backUp, packs } = await bench(t);
    await backUp();
    assert.equal(repairs.callCount(), 0);
    damage(packs(), at('place'));
    await writeFile(at('live/data/order'), 'new');
    const { id, hasLost } = await backUp();
    assert.ok(hasLost);
    await rm(at('cache'), { recursive: true });
    assert.partialDeepStrictEqual(await repository.restore(id, { directory: at('back'), subject: '' }), { ok: true });
    assert.ok(PHOTO.equals(await readFile(at('back/data/photo'))));
    assert.deepEqual([(await backUp()).hasLost, repairs.callCount()], [false, 1]);
  });
}

for (const kind of ['data', 'trees', 'snapshots']) {
  test(`the snapshots are found that have lost their ${kind}`, { skip }, async (t) => {
    const { repository, at, backUp, packs } = await bench(t);
    const older = await backUp();
    const [trees = '', data = ''] = packs();
    rmSync({ data, trees }[kind] ?? at(`place/snapshots/${older.id}`));
    await rm(at('live/data/photo'));
    const newer = await backUp();
    const damaged = await repository.damagedAmong([older.id, newer.id], t.signal);
    assert.deepEqual(damaged, { ok: true, value: new Set([older.id]) });
  });
}

test('pruning says so if an older backup lacks data that no service has any more', { skip }, async (t) => {
  const { repository, at, backUp, packs } = await bench(t);
  const older = await backUp();
  rmSync(packs()[1] ?? '');
  await rm(at('live/data/photo'));
  await backUp();
  const pruned = await repository.forget([], false, t.signal);
  assert.match(pruned.ok ? '' : pruned.refusal.reason, /lost data that older backups need/);
  assert.partialDeepStrictEqual(await repository.forget([older.id], false, t.signal), { ok: true });
});
