import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { StateContract } from '@idunn/config';
import { createProcessDriver } from '@idunn/drivers';
import { GOLDEN_APP, GOLDEN_RELEASES, goldenDirectory } from '@idunn/drivers/testing';
import { linuxSystem } from '@idunn/host';
import { randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { given, until } from '@idunn/kernel/testing';
import { readReleaseRecord, releaseDirectory } from '@idunn/release';
import { createSqliteLease } from '@idunn/stores';
import { openKeyring } from '@idunn/system';
import { openHome, readEnrolment } from './home.ts';

const edges = { clock: systemClock(), timers: systemTimers, ids: randomIds };
const unused = (): never => assert.fail('nothing is started');

for (const release of GOLDEN_RELEASES) {
  test(`the agent’s folder of ${release} gives its identity, its launch, its release and its lease`, async (t) => {
    const top = goldenDirectory(t, join(import.meta.dirname, '../golden', release, 'agent.tar.gz'));
    const machine = { ...edges, version: '0', system: linuxSystem({}), environment: {} };
    const written = given(openHome(join(top, 'idunn-agent/agent.toml'), machine));
    const { targets, places, programs } = written.config.read().granted;
    assert.deepEqual(
      [written.directory, targets, places, { ...programs }],
      ['/srv/raven', ['diary'], ['/srv/src'], { python3: '/usr/bin/python3' }],
    );
    const moved = Object.entries(written.directories).map(([name, path]) => [name, path.replace('/srv', top)]);
    const directories: typeof written.directories = Object.fromEntries(moved);

    const { fleet, machine: name, url, hubKey } = given(await readEnrolment({ ...written, directories }));
    assert.deepEqual([fleet, name, new URL(url).port, atob(hubKey).length], ['main', 'raven', '7443', 32]);
    const keyring = openKeyring(directories.state, edges.clock);
    const key = given(await keyring.authority());
    assert.equal(given(await keyring.signer('diary')).record.purpose, 'service-signer');

    const workload = createProcessDriver({
      ...edges,
      fleet,
      machine: name,
      roots: directories,
      authorityKey: key.signingKey,
      controlGroups: 'never',
      signerKeyFor: unused,
      observerEndpoint: unused,
      artifactFile: unused,
    });
    t.after(() => workload.close());
    const launches = given((await workload.launched?.()) ?? assert.fail());
    assert.deepEqual(
      launches.map(({ target }) => target),
      ['diary'],
    );
    const activation = launches[0]?.activation ?? '';
    // The driver checks the signature of this document against the agent's key.
    assert.equal(given(await workload.activation(activation)).activation, activation);
    assert.equal(await workload.isAttended(activation), true);
    // Its process is of another boot. A record of it that cannot be read would give `unknown`.
    assert.equal((await workload.find('diary', activation)).kind, 'absent');

    const state: StateContract = {
      stateId: 'diary',
      schema: 'notes/1',
      accepts: ['notes/1'],
      root: join(top, 'raven/data/diary'),
      stores: [{ id: 'db', kind: 'sqlite', path: 'notes.db' }],
      lease: 'file',
      fence: 'tree-empty',
    };
    const lease = createSqliteLease();
    await using ends = new AsyncDisposableStack();
    ends.defer(() => lease.close());
    // On a busy machine the start of the driver's thread can outlast the limit of a reading.
    await until('the thread answers', async () => !JSON.stringify(await lease.read(state)).includes('not answered'));
    const [row] = Object.values(given(await lease.read(state)));
    assert.deepEqual(
      [row?.stateId, row?.epoch, row?.activation, row?.stateSchema],
      ['diary', 1, activation, 'notes/1'],
    );

    const installed = releaseDirectory(directories.releases, row?.release ?? assert.fail());
    const sealed = readReleaseRecord(readFileSync(join(installed, 'release.json'), 'utf8'));
    assert.deepEqual(
      [sealed?.sealedBy, sealed?.revision, sealed?.artifacts[0]?.files.map(({ path, digest }) => [path, digest])],
      [key.record.keyId, GOLDEN_APP.commit, GOLDEN_APP.files],
    );
  });
}
