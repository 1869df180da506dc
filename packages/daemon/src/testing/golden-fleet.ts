import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { createSecretStore, openKeyring } from '@idunn/drivers';
import { goldenDirectory } from '@idunn/drivers/testing';
import { openRecordStore, ownUser, systemClock, systemTimers } from '@idunn/kernel';
import { given } from '@idunn/kernel/testing';
import { ALL_KINDS, RECORDS } from '../context.ts';
import type { MaintenanceContext } from '../records-tool/context.ts';
import { unpackFleet } from '../records-tool/unpack.ts';
import { admittedDossier } from '../verify/dossier.ts';
import { goldenFile } from './golden.ts';

/** The objects of a golden bucket, by key. */
export function goldenObjects(release: string, name: string): ReadonlyMap<string, Buffer> {
  const text = gunzipSync(readFileSync(goldenFile(release, name))).toString();
  const objects: { key: string; base64: string }[] = JSON.parse(text);
  return new Map(objects.map(({ key, base64 }) => [key, Buffer.from(base64, 'base64')]));
}

export const contextIn = (directory: string): MaintenanceContext => ({
  directory,
  account: { root: false, home: directory, environment: {} },
  user: ownUser(),
  clock: systemClock(),
  timers: systemTimers,
});

/** Opens the records, secrets and keys in a fleet's backup. */
export async function openGoldenFleet(t: TestContext, backup: string) {
  const ends = new AsyncDisposableStack();
  t.after(() => ends.disposeAsync());
  const context = contextIn(goldenDirectory(t));
  const { clock, directory } = context;
  const { fleet: id } = given(await unpackFleet(context, backup, join(directory, 'fleet')));
  const state = join(directory, 'fleet/idunn');
  const store = await openRecordStore({ file: join(state, RECORDS), kinds: ALL_KINDS, clock });
  ends.defer(() => store.close());
  return {
    id,
    store,
    secretStore: createSecretStore({ records: store, keyFile: join(state, 'secrets.key'), clock }),
    key: given(await openKeyring(state, clock).authority()),
    async admitted(target: string) {
      const { plan, body } = (await admittedDossier(store, target)) ?? assert.fail(`${target} is not admitted`);
      return { plan, replica: body ?? assert.fail() };
    },
  };
}
