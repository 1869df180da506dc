import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { ok, questionsOf, systemTimers } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { placesFile, type StorePort } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import { snapshotRoot } from './snapshot-place.ts';
import { ProjectStore, type ProjectStoreDeps } from './store.ts';

const FILM = 'data/volumes/uploads/film.mp4';
const asRoot = { skip: process.geteuid?.() !== 0 && 'a mount needs root' };

/** A stopped project whose one film is a large folder, on a disk that has no room for a second one. */
function onSmallDisk(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'store-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=300m', 'tmpfs', home]);
  t.after(() => {
    execFileSync('umount', ['--lazy', home]);
    rmSync(home, { recursive: true });
  });
  const state = { root: join(home, 'root'), stores: [PROJECT_STORE] } as unknown as StateContract;
  mkdirSync(dirname(join(state.root, FILM)), { recursive: true });
  writeFileSync(join(state.root, FILM), Buffer.alloc(130 * 1_024 ** 2, 1));
  const context = {
    fleet: 'home',
    directories: { state: home, runtime: home },
    engine: { socket: join(home, 'none'), list: async () => ok([]), storeDirectory: async () => null },
    timers: systemTimers,
    warn: () => {},
    ids: { fresh: (kind: string) => kind },
  } as unknown as ComposeContext;
  const port = new ProjectStore({ context } as ProjectStoreDeps).storeOf(undefined);

  /** Makes the copy for a backup. Returns the consents that it asks for, or else how it holds the film. */
  async function backUp(order: object = { sharedIfLinked: join(home, 'shared') }): Promise<string> {
    const request = { state, about: { target: 'shop' }, ...order } as Parameters<StorePort['snapshot']>[0];
    const copied = await port.snapshot(request, { signal: t.signal } as CopyContext);
    if (!copied.ok) return questionsOf(copied.refusal)[0]?.consent ?? copied.refusal.reason;
    await copied.value.exactCopy?.[Symbol.asyncDispose]();
    const isLive = statSync(join(snapshotRoot(state), FILM)).ino === statSync(join(state.root, FILM)).ino;
    return isLive ? 'hard link' : 'copy';
  }
  const resize = (size: string): void => void execFileSync('mount', ['-o', `remount,size=${size}`, home]);
  return { home, state, backUp, resize };
}

test('a backup has hard links only by consent, and only until a copy fits', asRoot, async (t) => {
  const { home, state, backUp, resize } = onSmallDisk(t);
  assert.equal(await backUp(), 'hard-links:uploads');
  assert.equal(await backUp({ shared: join(home, 'shared'), accept: ['hard-links:uploads'] }), 'hard link');
  assert.equal(await backUp({}), 'hard link', 'a single file and an off-site backup get every byte');
  // The copy would fit now, but leave the app no room to grow.
  resize('350m');
  assert.equal(await backUp(), 'hard-links:uploads');
  resize('500m');
  assert.deepEqual([await backUp(), statSync(join(state.root, FILM)).nlink], ['copy', 1]);
});

test('the backups of an earlier release go on with their hard links', asRoot, async (t) => {
  const { home, backUp } = onSmallDisk(t);
  const seen = { large: ['/volumes/uploads'], sizes: { '/volumes/uploads': { files: 1, bytes: 1 } } };
  mkdirSync(join(home, 'projects/shop'), { recursive: true });
  writeFileSync(join(home, 'projects/shop/folders.json'), JSON.stringify(seen));
  assert.deepEqual([await backUp(), await backUp()], ['hard link', 'hard link']);
});

test('a folder that outgrows the room for its copy is asked about', asRoot, async (t) => {
  const { state, backUp, resize } = onSmallDisk(t);
  resize('500m');
  assert.equal(await backUp(), 'copy');
  writeFileSync(join(state.root, dirname(FILM), 'second.mp4'), Buffer.alloc(100 * 1_024 ** 2, 2));
  assert.equal(await backUp(), 'hard-links:uploads');
});

test('a backup fails if the list of outside places cannot be stored', asRoot, async (t) => {
  const { state, backUp, resize } = onSmallDisk(t);
  resize('500m');
  const withFolder = { ...state, project: { unprotected: ['/etc'] } };
  const order = { state: withFolder, launch: { program: {} } };
  mkdirSync(`${placesFile(state)}.next`);
  assert.match(await backUp(order), /list of outside storage cannot be stored/);
  rmSync(`${placesFile(state)}.next`, { recursive: true });
  assert.equal(await backUp(order), 'copy');
});
