import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ok, refusal, refused, systemTimers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { ComposeContext } from '../context.ts';
import { SnapshotHolds } from './holds.ts';
import { packingJobs, writeJob } from './packing.ts';
import { heldRoot, snapshotRoot } from './snapshot-place.ts';

const NEVER = new AbortController().signal;
const uploadIn = (root: string): string => join(root, 'data/upload');

function withSnapshot(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'holds-'));
  t.after(() => removeTree(home));
  const state = { root: join(home, 'root') };
  mkdirSync(join(snapshotRoot(state), 'data'), { recursive: true });
  mkdirSync(join(home, 'projects/shop/packing'), { recursive: true });
  writeFileSync(uploadIn(snapshotRoot(state)), 'then');
  let ids = 0;
  const context = {
    directories: { state: home },
    engine: { socket: '' },
    timers: systemTimers,
    ids: { fresh: (kind: string) => `${kind}-${++ids}` },
  } as unknown as ComposeContext;
  const holds = new SnapshotHolds(context);
  const [isReading, isReplaced] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  return {
    context,
    state,
    holds,
    /** Its first attempt never ends by itself. */
    slowRead: async (directory: string, signal: AbortSignal) => {
      if (directory !== snapshotRoot(state))
        return isReplaced.promise.then(() => ok(readFileSync(uploadIn(directory), 'utf8')));
      isReading.resolve();
      await once(signal, 'abort');
      return refused(refusal('backup-failed', 'It was stopped.'));
    },
    deploy: async () => {
      await isReading.promise;
      assert.deepEqual(await holds.free('shop', state, NEVER), ok([]));
      rmSync(uploadIn(snapshotRoot(state)));
      isReplaced.resolve();
    },
  };
}

test('a deployment takes the snapshot from a backup, which still gets the files of its own time', async (t) => {
  const { state, holds, slowRead, deploy } = withSnapshot(t);
  const held = holds.hold(state);
  const [read] = await Promise.all([held.read(NEVER, slowRead), deploy()]);
  assert.deepEqual(read, ok('then'));
  await held[Symbol.asyncDispose]();
  assert.deepEqual(readdirSync(state.root), ['.idunn-snapshot']);
});

test('a packing job records its new place, and links that no backup needs are deleted', async (t) => {
  const { context, state, holds, slowRead, deploy } = withSnapshot(t);
  const job = { target: 'shop', takenBy: 'tx', file: tmpdir(), stateRoot: state.root, copy: snapshotRoot(state) };
  await writeJob(context, job);
  await writeJob(context, { ...job, file: join(state.root, 'deleted.parts'), copy: heldRoot(state, 'deleted') });
  for (const id of ['left', 'deleted']) mkdirSync(heldRoot(state, id));
  const [read] = await Promise.all([holds.readJob(job, NEVER, ({ copy }, signal) => slowRead(copy, signal)), deploy()]);
  assert.deepEqual(read, ok('then'));
  const [moved] = await packingJobs(context, 'shop');
  const roots = readdirSync(state.root).map((name) => join(state.root, name));
  assert.deepEqual(roots, [moved?.copy, snapshotRoot(state)]);
});
