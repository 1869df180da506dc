import assert from 'node:assert/strict';
import { mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import { createRegionKey, writeCredentials, writeRegionKey } from '@idunn/replication/packages';
import { act } from './actions.ts';
import type { MembershipSlot, RegionDeps } from './membership.ts';

const FLEET = 'schema = "idunn.fleet/v1"\nid = "main"\n';
const nothing = async (): Promise<void> => undefined;

/** The files of the member web1. Each `leave` is that of a new daemon. */
async function member(directory: string) {
  const file = join(directory, 'fleet.toml');
  await writeFile(file, `${FLEET}\n[region]\n`);
  await writeCredentials(directory, 'the bucket’s key');
  await writeRegionKey(directory, createRegionKey());
  const membership = {
    settings: { machine: 'web1' },
    region: { leave: async () => ok('left'), stop: nothing },
    copies: { end: nothing },
    dropSites: nothing,
    traffic: { leave: async () => ok('left') },
  };
  async function leave(read: () => Promise<void> = nothing) {
    const isMember = (await readFile(file, 'utf8')).includes('[region]');
    const context = {
      directories: { state: directory },
      fleet: { directory, read, last: { fleet: isMember ? { region: {} } : {} } },
      store: { list: async () => [], commit: async () => ({ kind: 'committed' }) },
      machine: { clock: { wallMs: () => 0 } },
      log: { info: nothing },
    };
    const slot = {
      membership: () => (isMember ? ok(membership) : refused(refusal('region-missing', 'None.'))),
      inTurn: (change: () => unknown) => change(),
      close: nothing,
    };
    const left = await act(
      { context, emit: nothing } as unknown as RegionDeps,
      slot as unknown as MembershipSlot,
      { action: 'leave', machine: null },
      { actor: 'operator', tenant: 'local' },
      new AbortController().signal,
    );
    return left.ok ? left.value : left.refusal.code;
  }
  return { file, leave, keys: () => readdir(join(directory, 'keys')) };
}

test('a leave that died once fleet.toml was written is finished by a repeat', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'idunn-leave-'));
  const { file, leave, keys } = await member(directory.path);
  await assert.rejects(
    leave(() => Promise.reject(new Error('death'))),
    /death/,
  );
  assert.equal(await readFile(file, 'utf8'), FLEET);
  assert.deepEqual(await leave(), { schema: 'idunn.region-done/v1', action: 'leave', subject: 'web1' });
  assert.deepEqual(await keys(), []);
  assert.equal(await leave(), 'region-missing');
});

test('a machine whose [region] was deleted by hand has not left, and keeps its keys', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'idunn-leave-'));
  const { file, leave, keys } = await member(directory.path);
  await writeFile(file, FLEET);
  assert.equal(await leave(), 'region-missing');
  assert.deepEqual(await keys(), ['region', 'region-bucket']);
});
