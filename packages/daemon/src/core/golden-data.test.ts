// Today's code uses what scripts/golden-data.ts had each release write, and MySQL's part of scripts/golden-app.ts.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import type { Plan } from '@idunn/config';
import { GOLDEN_APP_RELEASES, GOLDEN_DATA_RELEASES, goldenDirectory } from '@idunn/drivers/testing';
import { unpackArchive } from '@idunn/host';
import { randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { given } from '@idunn/kernel/testing';
import { auditInThread, createLocalReleaseService, releaseDirectory } from '@idunn/release';
import { NO_MINIO, startMinio } from '@idunn/replication/testing';
import { createBackupDriver, createSqliteLease } from '@idunn/stores';
import {
  catalogSchema,
  mysqlAt,
  mysqlSite,
  noPostgres,
  postgresSite,
  sqlAt,
  startMysql,
  startPostgres,
  TESTED_MYSQL,
} from '@idunn/stores/testing';
import { decrypted } from '../data/offsite/age.ts';
import { fetchForRecovery, recoverFleet } from '../data/records-tool/recover.ts';
import { goldenFile } from '../testing/golden.ts';
import { contextIn, goldenObjects, openGoldenFleet } from '../testing/golden-fleet.ts';
import { listRecords, readServicePlan } from './records.ts';

const unused = (): never => assert.fail('nothing is built');

/** The uploads of `photos` after the script's changes, by name. */
const UPLOADS = {
  ...Object.fromEntries(Array.from({ length: 598 }, (_, index) => [index + 3, `${index + 3}\n`])),
  2: 'changed\n',
  601: 'new\n',
};

function uploadsIn(root: string): Record<string, string> {
  const names = readdirSync(join(root, 'uploads'));
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(root, 'uploads', name), 'utf8')]));
}

const offsiteKeys = (release: string): readonly string[] =>
  readFileSync(goldenFile(release, 'offsite.key'), 'utf8').match(/^AGE-SECRET-KEY-\S+/gm) ?? [];

/** The fleet that wrote the files. Its only backup is the one in the off-site bucket. */
async function fleetOf(t: TestContext, release: string) {
  const objects = [...goldenObjects(release, 'offsite-bucket.json.gz')];
  const [, bytes] = objects.findLast(([key]) => key.includes('/main.fleet_')) ?? assert.fail();
  const file = join(goldenDirectory(t), 'fleet.tar.gz');
  await writeFile(file, await decrypted(offsiteKeys(release), Readable.from([bytes])));
  return openGoldenFleet(t, file);
}

type StatePorts = Pick<Parameters<typeof createBackupDriver>[0], 'lease' | 'servers'>;

/** Replaces the plan's state by a backup, as `idunn restore` does. Returns the backup's facts. */
async function restore(t: TestContext, ports: StatePorts, plan: Plan, file: string, epoch: number) {
  const top = goldenDirectory(t);
  const places = { scratch: join(top, 'scratch'), directoryOf: async () => top };
  const driver = createBackupDriver({ ...ports, ...places, timers: systemTimers, log: (text) => t.diagnostic(text) });
  await using ends = new AsyncDisposableStack();
  ends.defer(() => driver.close());
  const request = { id: 'restore-1', plan, file };
  const backup = given(await driver.verify(request, t.signal));
  given(await driver.replace({ ...request, ...backup, epoch, over: null, actor: 'ada', askedAtMs: 1 }, t.signal));
  return backup;
}

/** Starts a server with the roles and databases that the release left, and today's driver over it. */
async function shopOf(t: TestContext, release: string) {
  const fleet = await fleetOf(t, release);
  const { plan, replica } = await fleet.admitted('shop');
  const server = await startPostgres();
  const onServer = (url: string): string => Object.assign(new URL(url), { host: `127.0.0.1:${server.port}` }).href;
  const root = goldenDirectory(t, goldenFile(release, 'postgres-state.tar.gz'));
  const url = onServer(String(given(await fleet.secretStore.read('shop', 'postgres'))));
  const site = postgresSite(t, { url }, { fleet: fleet.id, key: fleet.key.signingKey, state: { ...plan.state, root } });
  t.after(() => server.stop());
  const dump = gunzipSync(readFileSync(goldenFile(release, 'postgres-server.sql.gz'))).toString();
  // The server has its superuser already. An older psql lacks \restrict.
  const input = dump.replace(/^(?:(?:CREATE|ALTER) ROLE postgres\b|\\(?:un)?restrict ).*/gm, '');
  execFileSync(join(server.bin, 'psql'), ['-Xq', '-v', 'ON_ERROR_STOP=1', server.superuserUrl], { input });
  return {
    ...site,
    plan: { ...plan, state: site.state },
    held: { epoch: replica.epoch ?? assert.fail(), activation: replica.document.activation },
    /** The URL that the running program had. */
    login: onServer(readFileSync(goldenFile(release, 'postgres-login.txt'), 'utf8')),
    /** Gives the lease to a new activation, and returns its URL. */
    async handOver(from: { epoch: number; activation: string | null }): Promise<string> {
      const to = { epoch: from.epoch + 1, activation: 'next', release: null, stateSchema: site.state.schema };
      assert.deepEqual(await site.lease.swap(site.state, { from, to, deadlineMs: 60_000 }), { kind: 'swapped' });
      return given(await site.postgres.urlOf(site.state, { kind: 'service', activation: 'next' }));
    },
  };
}

for (const release of GOLDEN_DATA_RELEASES) {
  test(`PostgreSQL’s tables of ${release} give the lease, and lock out its program`, {
    skip: noPostgres(),
  }, async (t) => {
    const shop = await shopOf(t, release);
    const { lease, postgres, state, held, login } = shop;
    assert.partialDeepStrictEqual(given(await lease.prepare(state)), { db: held });
    assert.partialDeepStrictEqual(given(await lease.readClaim(state)), { fleet: 'main', target: 'shop' });
    assert.deepEqual(given(await lease.writers(state)), [held.activation]);
    // No password is stored, so a program that starts again needs the same name and password derived anew.
    const derived = given(await postgres.urlOf(state, { kind: 'service', activation: held.activation }));
    for (const url of [login, derived]) await sqlAt(url, "INSERT INTO orders VALUES ('third')");

    const next = await shop.handOver(held);
    await assert.rejects(sqlAt(login, 'SELECT 1'), /not permitted to log in|authentication failed/);
    assert.deepEqual(await sqlAt(next, 'TABLE orders'), ['first', 'second', 'third', 'third']);
  });

  test(`a dump of ${release} is restored`, { skip: noPostgres() }, async (t) => {
    const shop = await shopOf(t, release);
    const epoch = shop.held.epoch + 1;
    await restore(t, shop, shop.plan, goldenFile(release, 'postgres-backup.tar.gz'), epoch);
    assert.deepEqual(await sqlAt(await shop.handOver({ epoch, activation: null }), 'TABLE orders'), ['first']);
  });

  test(`a backup in parts of ${release} is restored, without its outdated files`, async (t) => {
    const { plan } = await (await fleetOf(t, release)).admitted('photos');
    const parts = goldenDirectory(t, goldenFile(release, 'backup-in-parts.tar.gz'));
    assert.match(readFileSync(join(parts, 'parts.json'), 'utf8'), /"uploads\/1"/);
    const state = { ...(plan.state ?? assert.fail()), root: goldenDirectory(t) };
    const lease = createSqliteLease();
    await using ends = new AsyncDisposableStack();
    ends.defer(() => lease.close());
    await restore(t, { lease }, { ...plan, state }, parts, 10);
    assert.deepEqual(uploadsIn(state.root), UPLOADS);
  });

  test(`two releases of ${release} that share files pass their audit, and one outlives the other`, async (t) => {
    const { store, key } = await fleetOf(t, release);
    const releases = goldenDirectory(t, goldenFile(release, 'shared-releases.tar.gz'));
    const incarnations = (await listRecords(store, 'incarnation', null))
      .filter((one) => existsSync(releaseDirectory(releases, one.release.release)))
      .toSorted((one, other) => one.sealedAt.wallMs - other.sealedAt.wallMs);
    assert.equal(incarnations.length, 2);
    for (const { plan: digest, release: sealed, sealedAt } of incarnations) {
      const plan = (await readServicePlan(store, digest)) ?? assert.fail();
      const directory = releaseDirectory(releases, sealed.release);
      assert.equal(statSync(join(directory, 'app/lib/1')).nlink, 2);
      const request = { directory, release: sealed.release, plan, keys: [key.record], sealedAtMs: sealedAt.wallMs };
      const checks = await auditInThread(request, t.signal);
      assert.deepEqual([...new Set(checks.map(({ verdict }) => verdict))], ['ok'], JSON.stringify(checks));
    }

    const service = createLocalReleaseService({
      directories: { releases, cache: goldenDirectory(t) },
      machine: 'local',
      key: key.signingKey,
      uid: process.getuid?.() ?? 0,
      clock: systemClock(),
      ids: randomIds,
      fleet: unused,
      signer: unused,
      source: { resolve: unused, stage: unused },
      runner: { run: unused, endAll: unused },
    });
    const newer = incarnations[1]?.release.release ?? assert.fail();
    await service.collect([newer]);
    assert.equal(statSync(join(releaseDirectory(releases, newer), 'app/lib/1')).nlink, 1);
    const { artifacts } = given(await service.installed(newer));
    assert.equal(artifacts[0]?.files.length, 2_001);
  });

  test(`an off-site bucket of ${release} restores a lost server’s fleet and data`, { skip: NO_MINIO }, async (t) => {
    const minio = await startMinio(t);
    const objects = await minio.bucket();
    for (const [key, bytes] of goldenObjects(release, 'offsite-bucket.json.gz')) {
      given(await objects.upload(key, Readable.from([bytes])));
    }
    const context = contextIn(goldenDirectory(t));
    // The fleet's own file names directories of the system, which a test must not touch.
    const places = ['state', 'cache', 'runtime', 'logs', 'releases'].map((one) => `${one} = ".var/${one}"\n`);
    const fleetFile = `schema = "idunn.fleet/v1"\nid = "main"\n[directories]\n${places.join('')}`;
    writeFileSync(join(context.directory, 'fleet.toml'), fleetFile, { mode: 0o600 });
    const bucket = { url: minio.url, credentials: { text: readFileSync(minio.credentialsFile, 'utf8') } };
    const access = { bucket, keys: offsiteKeys(release) };

    const { targets } = given(await recoverFleet(context, { ...access, source: null, skip: [], confirm: null }));
    assert.deepEqual(
      targets.map(({ target, wasUp, state, repository }) => [
        target,
        wasUp,
        state?.backup?.subject,
        existsSync(repository?.bundle ?? ''),
      ]),
      [
        ['photos', true, 'photos', true],
        ['shop', true, 'shop', true],
      ],
    );
    const backup = targets[0]?.state?.backup ?? assert.fail();
    const file = given(await fetchForRecovery(context, { ...access, backup }));
    const { plan } = await (await fleetOf(t, release)).admitted('photos');
    const to = join(goldenDirectory(t), 'state');
    given(await unpackArchive(context, { file, to, state: plan.state ?? assert.fail() }));
    assert.deepEqual(uploadsIn(to), UPLOADS);
  });
}

const [MARIADB = assert.fail()] = TESTED_MYSQL;

/** Starts a server with the accounts and databases that the release left, and today's driver over it. */
async function mysqlShopOf(t: TestContext, release: string) {
  const fleet = await openGoldenFleet(t, goldenFile(release, 'app-fleet-backup.tar.gz'));
  const { plan, replica } = await fleet.admitted('shop');
  const server = await startMysql(t, MARIADB);
  const { host, password, hash } = new URL(server.root);
  const dump = gunzipSync(readFileSync(goldenFile(release, 'mysql-server.sql.gz'))).toString();
  // The server has its own local accounts already.
  const input = dump.replace(/^.*@[`']localhost[`'].*/gm, '');
  execFileSync('mariadb', ['--no-defaults', '-uroot', `-p${password}`, `--socket=${hash.slice(1)}`], { input });
  const onServer = (url: string): string => Object.assign(new URL(url), { host }).href;
  const url = onServer(String(given(await fleet.secretStore.read('shop', 'mysql'))));
  const site = mysqlSite(t, { ...server, url }, { fleet: fleet.id, key: fleet.key.signingKey });
  const root = goldenDirectory(t, goldenFile(release, 'mysql-state.tar.gz'));
  const state = { ...(plan.state ?? assert.fail()), root };
  const urlOf = async (activation: string) =>
    given(await site.servers.mysql.urlOf(state, { kind: 'service', activation }));
  return {
    ...site,
    state,
    urlOf,
    adminUrl: url,
    plan: { ...plan, state },
    held: { epoch: replica.epoch ?? assert.fail(), activation: replica.document.activation },
    login: onServer(readFileSync(goldenFile(release, 'mysql-login.txt'), 'utf8')),
    async handOver(from: { epoch: number; activation: string | null }): Promise<string> {
      const to = { epoch: from.epoch + 1, activation: 'next', release: null, stateSchema: state.schema };
      assert.deepEqual(await site.lease.swap(state, { from, to, deadlineMs: 60_000 }), { kind: 'swapped' });
      return urlOf('next');
    },
  };
}

for (const release of GOLDEN_APP_RELEASES) {
  test(`MySQL’s tables of ${release} give the lease, and its dump is restored`, { skip: MARIADB.skip }, async (t) => {
    const shop = await mysqlShopOf(t, release);
    const { lease, state, held, login } = shop;
    assert.partialDeepStrictEqual(Object.values(given(await lease.prepare(state))), [held]);
    assert.partialDeepStrictEqual(given(await lease.readClaim(state)), { fleet: 'main', target: 'shop' });
    const catalogs = await mysqlAt(shop.adminUrl, 'SELECT catalog FROM idunn_states.catalog');
    assert.equal(catalogs.length, 3);
    for (const one of catalogs.map((text) => JSON.parse(String(text)))) assert.deepEqual(catalogSchema.parse(one), one);
    for (const url of [login, await shop.urlOf(held.activation)]) await mysqlAt(url, "INSERT orders VALUES ('third')");

    const next = await shop.handOver(held);
    await assert.rejects(mysqlAt(login, 'SELECT 1'), /Access denied/);
    assert.deepEqual(await mysqlAt(next, 'SELECT * FROM items'), ['first', 'second', 'third', 'third']);

    const epoch = held.epoch + 2;
    await restore(t, shop, shop.plan, goldenFile(release, 'mysql-backup.tar.gz'), epoch);
    assert.deepEqual(await mysqlAt(await shop.handOver({ epoch, activation: null }), 'SELECT * FROM items'), ['first']);
  });
}
