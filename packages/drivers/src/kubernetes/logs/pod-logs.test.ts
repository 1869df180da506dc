import assert from 'node:assert/strict';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { ok, systemClock, systemTimers } from '@idunn/kernel';
import { storeBench, valuesOf } from '@idunn/system/testing';
import { activationFiles } from '../../runtime/activations/activation-directory.ts';
import { placeSecrets } from '../../runtime/activations/secrets.ts';
import { must } from '../../runtime/process/testing/bench.ts';
import { labelsOf, objectName } from '../names.ts';
import type { KubePod } from '../objects.ts';
import { createPodMigrations } from '../postgres/migrations.ts';
import type { ClusterContext } from '../sets/context.ts';
import { createSetDriver } from '../sets/driver.ts';
import { type SetNote, SetNotes } from '../sets/notes.ts';

const OWNER = { fleet: 'f', target: 'web', activation: 'act-1' };
const POD = { metadata: { name: 'web-1', uid: 'u', labels: labelsOf(OWNER) } } as KubePod;
const REDACTED = ['token=[secret token]'];

/** A pod has printed its secret, and has outlived its set. */
async function leftoverPod(t: TestContext) {
  const { store, directory, keyFile } = await storeBench(t);
  const roots = { runtime: join(directory, 'r'), logs: join(directory, 'l') };
  const options = { roots, secretStore: store, clock: systemClock(), timers: systemTimers };
  const sets = new Map<string, object>();
  const cluster = {
    api: { namespace: 'shop', path: () => '', delete: async () => ok('deleted') },
    transport: {
      open: async () =>
        Object.assign(Readable.from([Buffer.from('2030-01-01T00:00:00Z token=hunter2-and-more\n')]), {
          statusCode: 200,
        }),
    },
    cached: (kind: string) => ({ get: (name: string) => sets.get(name), of: () => (kind === 'pods' ? [POD] : []) }),
    pods: () => [POD],
    onChange() {},
    onStanding() {},
  };
  /** The drivers of a new daemon. */
  function open() {
    const parts = { cluster, options } as unknown as ClusterContext;
    const notes = new SetNotes(parts.options);
    const driver = createSetDriver({ ...parts, notes });
    t.after(() => driver.close());
    async function read(): Promise<string[]> {
      const found: string[] = [];
      for await (const lines of driver.podLogs.stream(POD, {}, t.signal)) found.push(...lines.map(({ line }) => line));
      return found;
    }
    const migrations = createPodMigrations({ ...parts, notes }, driver.podLogs, directory);
    return { notes, migrations, read, retire: () => driver.retire(OWNER.target, OWNER.activation) };
  }
  const [daemon, secrets] = [open(), valuesOf({ token: 'hunter2-and-more' })];
  must(await store.given.keep(OWNER.target, OWNER.activation, secrets));
  await placeSecrets(activationFiles(roots.runtime, OWNER.activation), secrets);
  const note = { target: OWNER.target, namespace: 'shop' } as SetNote;
  must(await daemon.notes.create(OWNER.activation, note));
  assert.deepEqual(await daemon.read(), REDACTED);
  /** Retires the activation up to the point where its secrets are deleted and its note is not. */
  async function retireHalfway(): Promise<void> {
    t.mock.method(daemon.notes, 'forget', () => Promise.reject(new Error('the daemon died')));
    await assert.rejects(daemon.retire(), /the daemon died/);
    assert.deepEqual(must(await store.given.of(OWNER.activation)), []);
  }
  const reboot = (): Promise<void> => rm(roots.runtime, { recursive: true });
  return { ...daemon, open, retireHalfway, reboot, keyFile, sets, directory, roots };
}

test('F30: no log is read once a retirement deletes the secrets, also after a crash and a reboot', async (t) => {
  const { read, open, retireHalfway, reboot } = await leftoverPod(t);
  await reboot();
  assert.deepEqual(await open().read(), REDACTED);
  await retireHalfway();
  assert.deepEqual([await read(), await open().read()], [[], []]);
  await reboot();
  assert.deepEqual(await open().read(), []);
});

test('F30: an unusable key neither stops a retirement nor lets a log be read during it', async (t) => {
  const { notes, read, open, retireHalfway, keyFile } = await leftoverPod(t);
  await writeFile(keyFile, 'no key');
  assert.equal((await notes.add(OWNER.activation, { hasPassed: true })).ok, false);
  await retireHalfway();
  assert.deepEqual(await read(), []);
  const next = open();
  await next.retire();
  assert.deepEqual([await next.notes.load(OWNER.activation), await next.read()], [null, []]);
});

test('an activation whose set is there is not retired, and its log stays readable', async (t) => {
  const { read, retire, sets } = await leftoverPod(t);
  sets.set(objectName(OWNER), { metadata: { uid: 'set' } });
  await assert.rejects(retire(), /retired while it lives/);
  assert.deepEqual(await read(), REDACTED);
});

test('F30: a migration has no note, and its log is read only until its secrets are deleted', async (t) => {
  const { notes, migrations, read, directory, roots } = await leftoverPod(t);
  await notes.forget(OWNER.activation);
  await writeFile(join(directory, OWNER.activation), OWNER.target);
  assert.deepEqual(await read(), REDACTED);
  await migrations.end(OWNER.activation);
  assert.deepEqual(await read(), []);
  assert.deepEqual((await readdir(roots.runtime, { recursive: true })).sort(), ['a', 'own']);
});
