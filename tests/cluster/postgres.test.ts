import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { inSession } from '@idunn/stores';
import { noPostgres } from '@idunn/stores/testing';
import { BREAKING, COMPATIBLE, migrationsFile, rebindOrders, storeServerUrl } from '../e2e/lib/orders.ts';
import { inFleet, ordersClient } from '../e2e/lib/orders-scenario.ts';
import { NO_PODMAN } from '../e2e/lib/podman.ts';
import { eventually } from './lib/admin.ts';
import { enterCluster } from './lib/enter.ts';
import { clusterFleet } from './lib/fleet.ts';
import { HOST } from './lib/layout.ts';
import { addOrdersImage, dropDockerfile } from './lib/orders.ts';
import { clusterPostgres } from './lib/postgres.ts';
import { visit } from './lib/traffic.ts';

const skip = NO_PODMAN || noPostgres() || (await enterCluster());

/** A migration that passes its rehearsal, and runs this statement only in the cluster. */
const onlyLive = (statement: string): string =>
  `DO $$ BEGIN IF inet_server_addr() = '${HOST}' THEN ${statement}; END IF; END $$`;

test('an app with PostgreSQL moves from the machine to a cluster, and migrates there', { skip }, async (t) => {
  const fleet = await clusterFleet(t);
  const { namespace } = fleet;
  const authority = join(fleet.work, 'server.crt');
  const names = `subjectAltName=IP:${HOST},DNS:localhost`;
  const request = `req -x509 -nodes -subj /CN=db -addext ${names} -keyout - -out ${authority}`;
  const key = execFileSync('openssl', request.split(' '), { encoding: 'utf8', stdio: 'pipe' });
  const files = { 'server.key': key, 'server.crt': readFileSync(authority, 'utf8') };
  appendFileSync(authority, key);
  const server = await clusterPostgres(t, { files, settings: { ssl: 'on' } });
  const orders = await addOrdersImage(t, fleet, server.url.replace(HOST, '127.0.0.1'));
  const { ask, succeeds } = ordersClient(inFleet(fleet, orders));
  const sql = (text: string, url = server.superuserUrl.replace(/postgres$/, 'orders')) =>
    inSession(url, (session) => session.query(text));
  const ordered = async () => (await sql("SELECT FROM orders WHERE part = 'web'")).length;
  const count = async (kind: string, process: string) =>
    (await namespace.list(`${kind}?labelSelector=idunn/process=${process}`)).length;
  const whenCounted = (kind: string, process: string, wanted: number) =>
    eventually(
      () => count(kind, process),
      (found) => found === wanted,
    );
  const migrations = (...later: string[]) => fleet.commit({ 'orders/migrations.json': migrationsFile(...later) });
  const logins: string[] = [];

  /** Orders through the Service, and waits until every earlier activation is locked out (P2). */
  async function servesAnew(): Promise<void> {
    const url = await namespace.serviceUrl('orders');
    const { body } = await eventually(
      () => visit(`${url}/login`, { timeoutMs: 2_000 }),
      (answer) => answer.status === 200 && !logins.some((login) => answer.body.includes(login)),
    );
    await ordersClient(inFleet(fleet, { ...orders, url })).ask('/', 'POST');
    for (const old of logins) {
      await eventually(
        () => sql('SELECT', old).then(() => 'open', String),
        (said) => /not permitted|authentication failed/.test(said),
      );
    }
    logins.push(JSON.parse(body).url);
  }
  async function fails(...words: string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...words);
    assert.notEqual(code, 0, out);
    return (out + err).replaceAll(/\s+/g, ' ');
  }
  let isSound = true;
  const step = (name: string, act: () => Promise<void>) =>
    t.test(name, { skip: !isSound && 'an earlier step failed' }, async () => {
      isSound = false;
      await act();
      isSound = true;
    });

  await step('a server on loopback serves the machine, and is refused for pods', async () => {
    await succeeds('up', 'orders');
    await ask('/', 'POST');
    logins.push((await ask<{ url: string }>('/login')).url);
    await succeeds('down', 'orders');
    await rebindOrders(fleet, (text) => `node = "prod"\n${text}`);
    assert.match(await fails('up', 'orders'), /Pods cannot reach PostgreSQL at 127\.0\.0\.1.*listen_addresses/);
    assert.match(await fails('doctor'), /Pods cannot reach PostgreSQL/);
  });

  await step('under another address the database stays, and pods verify its certificate', async () => {
    storeServerUrl(fleet, `${server.url}?sslmode=verify-full&sslrootcert=${authority}`);
    await succeeds('up', 'orders');
    await servesAnew();
    assert.equal(await ordered(), 2);
  });

  await step('P1: a companion, a job and a command write under the lease’s role', async () => {
    await succeeds('job', 'run', 'orders', 'nightly');
    assert.match(await fails('exec', 'orders', '--', 'true'), /--with-lease/);
    await succeeds('exec', 'orders', '--with-lease', '--', 'node', 'app.mjs', 'job');
    const lastRole = (part: string) => `(SELECT role FROM orders WHERE part = '${part}' ORDER BY id DESC LIMIT 1)`;
    const leased = `SELECT part FROM orders WHERE role = ${lastRole('worker')} ORDER BY part`;
    assert.deepEqual(await sql(leased), [{ part: 'job' }, { part: 'job' }, { part: 'worker' }]);
    assert.equal(await count('statefulsets', 'worker'), 1);
  });

  await step('a pod and psql get only the certificates of the file that sslrootcert names', async () => {
    const print = ['node', '-p', `fs.readFileSync('${authority}', 'utf8')`];
    const inPod = await succeeds('exec', 'orders', '--with-lease', '--', ...print);
    const inPsql = await succeeds('postgres', 'shell', 'orders', '--', '-c', `\\! cat $PGSSLROOTCERT ${authority}; :`);
    for (const shown of [inPod, inPsql]) assert.deepEqual(shown.match(/BEGIN [A-Z ]+/g), ['BEGIN CERTIFICATE']);
  });

  await step('a compatible migration overlaps, and runs once under a role of its own', async () => {
    await dropDockerfile(fleet);
    await migrations(`${COMPATIBLE}; INSERT INTO orders (part) VALUES ('migration')`);
    assert.equal((await fleet.up('orders')).outcome.migration?.overlap, true);
    await servesAnew();
    const roles =
      "SELECT rolcanlogin IS TRUE AS open FROM orders LEFT JOIN pg_roles ON rolname = role WHERE part = 'migration'";
    assert.deepEqual(await sql(roles), [{ open: false }]);
    assert.deepEqual([await count('replicasets', 'main'), await count('secrets', 'migration')], [1, 0]);
  });

  await step('no password is in a set, a pod or a log', async () => {
    const objects = JSON.stringify(await Promise.all(['replicasets', 'statefulsets', 'pods'].map(namespace.list)));
    assert.match(objects, /"DATABASE_URL","valueFrom"/);
    assert.doesNotMatch(objects, /postgresql:/);
    for (const flags of [[], ['--process', 'worker'], ['--process', 'migration']]) {
      const log = await succeeds('logs', 'orders', ...flags);
      assert.match(log, /connects to \[secret idunn\.login[^ ]* with the password \[secret /);
      assert.doesNotMatch(log, /postgresql:/);
    }
  });

  await step('the next daemon ends a migration, and does not start it again', async () => {
    await migrations(COMPATIBLE, onlyLive('PERFORM pg_sleep(600)'));
    const sleeping = () => sql("SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
    const up = ['up', 'orders', '--operation-id', 'op-interrupted'];
    await fleet.idunn(...up, '--detach');
    await eventually(sleeping, ({ length }) => length === 1);
    process.kill(orders.daemon, 'SIGKILL');
    await fleet.daemon();
    assert.match(await fails(...up), /that ran it ended/);
    assert.deepEqual(await sleeping(), []);
    for (const kind of ['pods', 'secrets']) await whenCounted(kind, 'migration', 0);
  });

  await step('an exclusive app is a StatefulSet of one pod', async () => {
    await rebindOrders(fleet, (text) => text.replace('overlap = true', ''));
    await migrations(COMPATIBLE);
    await succeeds('up', 'orders');
    await servesAnew();
    assert.deepEqual([await count('replicasets', 'main'), await count('statefulsets', 'main')], [0, 1]);
  });

  await step('a failed migration says why, and the backup and the old build come back', async () => {
    await migrations(COMPATIBLE, BREAKING, onlyLive("RAISE 'out of coupons'"));
    assert.match(await fails('up', 'orders'), /exit code 1.*out of coupons/);
    await servesAnew();
    await sql('SELECT note FROM orders');
  });

  await step('backup, restore and psql work from the daemon’s machine', async () => {
    const { file } = JSON.parse(await succeeds('backup', 'orders', '--json'));
    await succeeds('postgres', 'shell', 'orders', '--with-lease', '--', '-c', 'DELETE FROM orders');
    assert.equal(await ordered(), 0);
    await succeeds('restore', 'orders', '--from', file);
    await servesAnew();
    assert.equal(await ordered(), 6);
    await succeeds('down', 'orders');
  });
});
