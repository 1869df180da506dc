import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { noPostgres, sqlAt, startPostgres, type TestPostgres } from '@idunn/stores/testing';
import { endFleet } from '../../scripts/lib/end-fleet.mjs';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { NO_MINIO, startMinio } from './lib/minio.ts';
import { addOrders, COMPATIBLE, type OrdersOptions, rebindOrders, storeServerUrl } from './lib/orders.ts';
import { makeFleetWithAgent } from './lib/routed-agent.ts';
import { until } from './lib/until.ts';

const skip = needsGroups || noPostgres();

async function ordersIn(fleet: Fleet, server: TestPostgres, options?: OrdersOptions) {
  const orders = await addOrders(fleet, server.url, options);
  async function idunn(...words: string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, err + out);
    return out;
  }
  const ask = async (path: string, method = 'GET'): Promise<unknown> =>
    (await fetch(orders.url + path, { method, headers: { connection: 'close' } })).json();
  return {
    ...orders,
    fleet,
    idunn,
    order: () => ask('/', 'POST'),
    count: async () => ((await ask('/orders')) as { part: string }[]).filter(({ part }) => part === 'web').length,
    backUp: async (): Promise<string> => JSON.parse(await idunn('backup', 'orders', '--json')).file,
  };
}

async function newOrders(t: TestContext, server: TestPostgres, options?: OrdersOptions) {
  const fleet = await makeFleet(t);
  const daemon = await fleet.daemon();
  return { ...(await ordersIn(fleet, server, options)), daemon };
}

const urlOf = (server: TestPostgres, database: string): string => server.superuserUrl.replace(/postgres$/, database);
const databasesOf = (server: TestPostgres) =>
  sqlAt(server.url, "SELECT datname FROM pg_database WHERE datname ~ '^orders' ORDER BY 1");

test('a PostgreSQL app is backed up, restored, copied down a ladder and removed', { skip }, async (t) => {
  await using server = await startPostgres();
  const { fleet, daemon, idunn, order, count, backUp } = await newOrders(t, server, {
    state: 'backup_schedule = "0 3 * * *"',
  });
  await idunn('up', 'orders');
  await order();
  const file = await backUp();
  await order();
  assert.match(await idunn('backup', 'orders', '--verify', file), /stores +the PostgreSQL database/);
  await until(
    () => idunn('backup', 'orders', '--list'),
    (list) => list.includes('_scheduled.tar.gz'),
  );
  await idunn('backup', '--fleet');

  await t.test('a restore outlives the daemon, and can be undone', async () => {
    const restore = ['restore', 'orders', '--from', file, '--operation-id', 'op-restore'];
    await fleet.idunn(...restore, '--detach');
    await until(
      () => databasesOf(server),
      ({ length }) => length > 1,
    );
    process.kill(daemon, 'SIGKILL');
    await fleet.daemon();
    await idunn(...restore);
    assert.equal(await count(), 1);
    const [replaced = ''] = /\S+_replaced\.tar\.gz/.exec(await idunn('backup', 'orders', '--list')) ?? [];
    await idunn('restore', 'orders', '--from', replaced);
    assert.equal(await count(), 2);
    assert.deepEqual(await databasesOf(server), ['orders']);
  });

  const qa = await newOrders(t, server, { state: 'id = "orders-qa"', overlap: false });
  await t.test('a dump becomes the data of a target that has never run', async () => {
    const dump = join(qa.fleet.work, 'orders.dump');
    execFileSync(join(server.bin, 'pg_dump'), ['-Fc', '-f', dump, urlOf(server, 'orders')]);
    await qa.migrate(COMPATIBLE);
    await qa.idunn('restore', 'orders', '--from', dump);
    await qa.idunn('up', 'orders');
    assert.equal(await qa.count(), 2);
  });

  await t.test('a ladder copies the data down, and the lower build migrates it', async () => {
    await sqlAt(server.superuserUrl, `CREATE ROLE ladder LOGIN CREATEDB PASSWORD 'rung' IN ROLE orders, "orders-qa"`);
    await writeFile(join(fleet.work, 'pgpass'), '*:*:*:ladder:rung\n', { mode: 0o600 });
    const login = { host: '127.0.0.1', port: server.port, user: 'ladder', password_file: 'pgpass' };
    const neutralise = [{ what: 'notes', statement: "UPDATE orders SET note = 'hidden'" }];
    const place = ({ directory }: Fleet, database: string) => ({
      runs: { kind: 'idunn', fleet: directory },
      data: {
        kind: 'postgres',
        description: 'orders',
        standstill: 'sleep',
        target: 'orders',
        database,
        neutralise,
        ...login,
      },
    });
    const slots = [
      { name: 'qa', namespace: qa.fleet.id, role: 'qa', guarded: false, promotes_to: ['live'] },
      { name: 'live', namespace: fleet.id, role: 'production', guarded: true },
    ];
    const places = { audit: 'audit.log', slots: { qa: place(qa.fleet, 'orders-qa'), live: place(fleet, 'orders') } };
    await writeFile(join(fleet.work, 'ladder.yaml'), JSON.stringify({ apiVersion: 'idunn.ladder/v1', slots }));
    await writeFile(join(fleet.work, 'places.yaml'), JSON.stringify({ apiVersion: 'idunn.places/v1', ...places }));
    await order();
    await idunn('ladder', 'copy', 'live', 'qa', '--confirm', 'qa', '--ladder', join(fleet.work, 'ladder.yaml'));
    await qa.order();
    assert.equal(await qa.count(), 4);
    const first = await sqlAt(urlOf(server, 'orders-qa'), 'SELECT note, coupon FROM orders ORDER BY id LIMIT 1');
    assert.deepEqual(first, ['hidden']);
  });

  await t.test('a removal locks every role, and drops the database only if told to', async () => {
    await qa.idunn('remove', 'orders', '--confirm', 'orders', '--delete-state', '--backup');
    assert.match(await idunn('remove', 'orders', '--confirm', 'orders'), /orders +the PostgreSQL database/);
    assert.deepEqual(await databasesOf(server), ['orders']);
    const left = "SELECT rolname FROM pg_roles WHERE rolname ~ '^orders-qa' OR rolname ~ '^orders' AND rolcanlogin";
    assert.deepEqual(await sqlAt(server.url, left), []);
  });
});

test('the bucket brings a database back, but never over one that survived', { skip: skip || NO_MINIO }, async (t) => {
  const rules = 'local all all trust\nhost all all 127.0.0.1/32 scram-sha-256\n';
  await using server = await startPostgres({ files: { 'pg_hba.conf': rules } });
  // `postgres setup` logs in as the server's user.
  const owner = execFileSync('stat', ['-c', '%U', server.directory], { encoding: 'utf8' }).trim();
  if (owner !== 'postgres') await sqlAt(server.superuserUrl, `CREATE ROLE "${owner}" LOGIN SUPERUSER`);
  const local = ['--socket-directory', server.directory];
  const minio = await startMinio(t);
  const safe = await mkdtemp('/tmp/idunn-key-');
  t.after(() => rm(safe, { recursive: true }));
  const { fleet, idunn, order, count } = await newOrders(t, server);
  const access = [minio.url, '--key', join(safe, 'key'), '--credentials-file', minio.credentialsFile];
  async function loseMachine(): Promise<void> {
    await idunn('offsite', 'backup');
    await order();
    await endFleet({ fleet: fleet.directory, runtime: fleet.runtime, graceMs: 0 });
    execFileSync('chmod', ['-R', 'u+w', fleet.work]);
    for (const name of await readdir(fleet.work)) await rm(join(fleet.work, name), { recursive: true });
  }
  const recover = () => idunn('offsite', 'restore', ...access, '--yes', '--no-setup', ...local);
  await idunn('postgres', 'setup', 'orders', '--replace', ...local);
  await idunn('up', 'orders');
  await idunn('offsite', 'init', ...access);
  await idunn('offsite', 'backup');
  assert.match(await idunn('backup', 'orders', '--try'), /verified:.*off-site +restic read .* every hash matches/s);
  await loseMachine();
  await recover();
  assert.equal(await count(), 1);

  await loseMachine();
  // A new server knows neither the data nor Idunn's role.
  for (const name of ['orders', 'idunn_orders']) await sqlAt(server.superuserUrl, `DROP DATABASE ${name} WITH (FORCE)`);
  const roles = await sqlAt(server.url, "SELECT rolname FROM pg_roles WHERE rolname ~ 'orders' ORDER BY 1 DESC");
  await sqlAt(server.superuserUrl, `DROP ROLE ${roles.join()}`);
  await recover();
  assert.equal(await count(), 1);
});

test('code and data go back together, by a backup or by a recovery of the server', { skip }, async (t) => {
  await using server = await startPostgres();
  const { fleet, idunn, order, count, migrate, url } = await newOrders(t, server);
  const migrations = async () => ((await (await fetch(url)).json()) as { migrations: number }).migrations;
  const [data, earlier] = [join(server.directory, 'data'), join(server.directory, 'earlier')];
  await idunn('up', 'orders');
  await order();
  const before = await migrations();
  await sqlAt(server.superuserUrl, 'CHECKPOINT');
  const base = ['-d', server.superuserUrl, '-D', earlier, '-c', 'fast', '-N'];
  execFileSync(join(server.bin, 'pg_basebackup'), base);
  execFileSync('chown', ['-R', `--reference=${data}`, earlier]);
  await migrate(COMPATIBLE);
  await idunn('up', 'orders');
  await order();

  await t.test('--with-code takes the commit of the backup', async () => {
    await idunn('restore', 'orders', '--latest', '--with-code');
    assert.deepEqual([await count(), await migrations()], [1, before]);
    await idunn('up', 'orders');
    await order();
  });

  await t.test('the remedy accepts the recovered rows, and leaves one writer (P2)', async () => {
    await server.restart(() => rm(data, { recursive: true }).then(() => rename(earlier, data)));
    const { out } = await until(
      () => fleet.idunn('restart', 'orders', '--timeout', '5'),
      ({ out }) => out.includes('state-gone'),
    );
    const remedy = /idunn (down .*) && idunn (up .*) ;/.exec(out)?.slice(1) ?? [out];
    for (const command of remedy) await idunn(...command.split(' '));
    assert.deepEqual([await count(), await migrations()], [1, before]);
    const writers = await sqlAt(server.url, "SELECT DISTINCT activation FROM idunn.role WHERE status = 'open'");
    assert.equal(writers.length, 1);
  });
});

for (const files of ['', '[[state.store]]\nid = "media"\nkind = "files"\npath = "media"\n']) {
  test(`an app with its own database${files && ' and files'} moves into a store with its data`, { skip }, async (t) => {
    await using server = await startPostgres();
    const { fleet, idunn, order, count } = await newOrders(t, server, { recipe: files });
    const own = urlOf(server, 'own');
    await sqlAt(server.superuserUrl, 'CREATE DATABASE own');
    execFileSync(process.execPath, [join(fleet.repository, 'orders/app.mjs'), 'release'], {
      env: { DATABASE_URL: own },
    });
    const binding = await readFile(join(fleet.directory, 'bindings/orders.toml'), 'utf8');
    const setOwn = ['env', 'set', 'orders', `DATABASE_URL=${own}`];
    assert.match((await fleet.idunn(...setOwn, '--json')).out, /variable-has-slot/);
    await idunn('secret', 'remove', 'orders', 'postgres');
    assert.match(await idunn(...setOwn), /does not manage that database/);
    await rebindOrders(fleet, (text) => (files ? `${text}\n[rehearsal]\nnetwork = true\n` : text));
    await idunn('up', 'orders');
    await order();
    const dump = join(fleet.work, 'own.dump');
    execFileSync(join(server.bin, 'pg_dump'), ['-Fc', '-f', dump, own]);
    const restore = ['restore', 'orders', '--from', dump];
    assert.match((await fleet.idunn(...restore, '--json')).out, /keeps no state|has no such store/);

    await rebindOrders(fleet, () => binding);
    storeServerUrl(fleet, server.url);
    assert.match((await fleet.idunn('up', 'orders', '--json')).out, /postgres-empty/);
    assert.match((await fleet.idunn(...restore, '--json')).out, /Run idunn down orders/);
    await idunn('down', 'orders');
    await idunn(...restore);
    await idunn('up', 'orders');
    await order();
    assert.equal(await count(), 2);
    assert.equal((await sqlAt(own, "SELECT id FROM orders WHERE part = 'web'")).length, 1);
    assert.doesNotMatch(await idunn('fleet', 'remove', '--confirm', fleet.id), /not made by this fleet/);
  });
}

test('an agent backs up a database, and restores it after it was dropped', { skip }, async (t) => {
  await using server = await startPostgres();
  const raven = await makeFleetWithAgent(t);
  await raven.add();
  const { fleet, idunn, order, count, backUp } = await ordersIn(raven.fleet, server);
  await raven.place('orders');
  await raven.grant(['orders'], ['route', 'secrets', 'migrations', 'backups', 'restore'], [join(fleet.work, 'orders')]);
  await raven.start();
  await idunn('up', 'orders');
  await order();
  const file = await backUp();
  await idunn('backup', 'orders', '--verify', file);
  assert.match(await idunn('backup', 'orders', '--try'), /verified:.*rows? in \d+ tables?/s);
  assert.match((await fleet.idunn('backup', 'orders', '--open')).err, /only on the daemon’s own machine/);
  await sqlAt(server.superuserUrl, 'DROP DATABASE orders WITH (FORCE)');
  await idunn('restore', 'orders', '--from', file);
  assert.equal(await count(), 1);
  assert.match(await idunn('remove', 'orders', '--confirm', 'orders'), /orders +the PostgreSQL database/);
});
