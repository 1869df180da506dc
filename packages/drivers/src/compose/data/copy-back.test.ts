import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ReplaceRequest } from '@idunn/authority';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { ok, systemTimers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { type BackupDriver, runArchiver, setLowerLayer } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import { replaceFromBackup } from './copy-back.ts';
import { listUnpacked } from './packing.ts';
import { snapshotRoot } from './snapshot-place.ts';
import { ProjectStore, type ProjectStoreDeps } from './store.ts';

const PHOTO = 'data/volumes/uploads/photo.jpg';
const asRoot = { skip: process.geteuid?.() !== 0 && 'only root links files' };

/** A project whose one photo is linked in its unpacked snapshot, and deleted since. */
async function withSnapshot(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'copy-back-'));
  t.after(() => removeTree(home));
  const state = { root: join(home, 'root'), stores: [PROJECT_STORE], folderLinks: { folders: { uploads: 'link' } } };
  const plan = { target: 'shop', state } as unknown as ReplaceRequest['plan'];
  mkdirSync(dirname(join(state.root, PHOTO)), { recursive: true });
  writeFileSync(join(state.root, PHOTO), 'a photo');
  const context = {
    fleet: 'home',
    directories: { state: home, runtime: home },
    engine: { socket: join(home, 'none'), list: async () => ok([]) },
    timers: systemTimers,
    ids: { fresh: (kind: string) => kind },
  } as unknown as ComposeContext;
  const contextOf = (activation: string, signal: AbortSignal) => ({
    activation,
    signal,
    timers: systemTimers,
    limitMs: 60_000,
  });
  const backup = { scratch: { contextOf }, inTurn: (_: string, work: () => unknown) => work() } as BackupDriver;
  const store = new ProjectStore({ context, backup } as ProjectStoreDeps);
  const update = { target: 'shop', state: plan.state ?? assert.fail() };
  assert.ok((await store.updateSnapshot(update, t.signal, (copy) => copy.approach())).ok);
  rmSync(join(state.root, PHOTO));

  const order = { takenBy: 'grant', directory: home, stateRoot: state.root, copy: snapshotRoot(state) };
  const { file, manifest } = await listUnpacked(context, order, {
    schema: 'idunn.backup-manifest/v1',
    fleet: 'home',
    target: 'shop',
    kind: 'deployment',
    takenAt: '2026-01-01T00:00:00.000Z',
    actor: 'idunn',
    reason: null,
    revision: 'abc',
    stateId: 'shop',
    stateSchema: 'shop/1',
    epoch: 1,
    stores: [PROJECT_STORE],
    flaws: [],
    entries: 0,
    contentBytes: 0,
    project: { images: {}, frozenMs: 0, unprotected: [] },
  });
  const restored = join(home, 'restored');
  /** Undoes the deployment. `meanwhile` runs between the copy and the links. */
  const undo = (meanwhile?: () => Promise<unknown>) => {
    backup.replace = async ({ quickly, addLinked = assert.fail }: Parameters<BackupDriver['replace']>[0]) => {
      assert.equal((await quickly?.(restored))?.ok, true);
      await meanwhile?.();
      const linked = await addLinked(join(restored, 'data'));
      return linked.ok ? ok({ keptIn: [] }) : linked;
    };
    return replaceFromBackup(store, { id: 'tx', plan, file, digest: manifest.digest } as ReplaceRequest, t.signal);
  };
  return { context, manifest, home, state, store, file, undo, photo: join(restored, PHOTO) };
}

test('an undo brings back a linked file that was deleted', asRoot, async (t) => {
  const { undo, photo } = await withSnapshot(t);
  assert.ok((await undo()).ok);
  assert.equal(readFileSync(photo, 'utf8'), 'a photo');
});

test('an undo starts again if its backup is packed before the linked files are back', asRoot, async (t) => {
  const { store, file, undo, photo } = await withSnapshot(t);
  const undone = await undo(async () => assert.ok((await store.packWaiting('shop', t.signal, file)).ok));
  assert.deepEqual([undone.ok || undone.refusal.code, existsSync(photo)], ['restore-unfinished', false]);
});

test('the removal of a project deletes the links of its rehearsal', asRoot, async (t) => {
  const { home, state, store } = await withSnapshot(t);
  const [trial, links] = [join(home, 'projects/shop/copies/trial'), join(state.root, '.idunn-links-shop')];
  for (const directory of [trial, links]) mkdirSync(directory, { recursive: true });
  await setLowerLayer(join(trial, 'data'), links);
  await store.dropSnapshot('shop', state);
  assert.equal(existsSync(links), false);
});

test(
  'replaced data is deleted only once its backup can be read, also if a shared archive has rotted',
  asRoot,
  async (t) => {
    const { context, manifest, home, state, store, file } = await withSnapshot(t);
    assert.ok((await store.packWaiting('shop', t.signal, file)).ok);
    const [dump, update] = [
      join(state.root, 'data/volumes/uploads/dump.log'),
      { target: 'shop', state: state as unknown as StateContract },
    ];
    writeFileSync(dump, randomBytes(20 * 1_024 ** 2));
    assert.ok((await store.updateSnapshot(update, t.signal, (copy) => copy.approach())).ok);
    const pack = async (copy: string, takenAt: string): Promise<string> => {
      const order = { takenBy: 'tx', directory: home, stateRoot: state.root, copy };
      const listed = await listUnpacked(context, order, {
        ...manifest,
        takenAt,
        project: manifest.project ?? assert.fail(),
      });
      assert.deepEqual(await store.packWaiting('shop', t.signal, listed.file), ok(null));
      return listed.file;
    };
    const earlier = await pack(snapshotRoot(state), '2026-01-02T00:00:00.000Z');
    const archive = join(
      earlier,
      readdirSync(earlier).find((name) => /^[\da-f-]{36}\.tar\.gz$/.test(name)) ?? assert.fail(),
    );
    // The archive keeps its size and its time, so only reading it shows the damage.
    const rot =
      'touch -r "$0" "$1"; printf rotten | dd of="$0" bs=1 seek=99999 conv=notrunc status=none; touch -r "$1" "$0"';
    execFileSync('sh', ['-c', rot, archive, join(home, 'time')]);

    const aside = join(state.root, '.idunn-replaced-tx');
    mkdirSync(aside);
    renameSync(join(state.root, 'data'), join(aside, 'data'));
    const replaced = await pack(aside, '2026-01-03T00:00:00.000Z');
    const isIntact = async (backup: string): Promise<boolean> =>
      (await runArchiver({ kind: 'check-exact', file: backup }, store.deps.backup.scratch.contextOf('check', t.signal)))
        .ok;
    assert.deepEqual([await isIntact(earlier), await isIntact(replaced), existsSync(aside)], [false, true, false]);
  },
);
