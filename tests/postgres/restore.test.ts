import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { must } from '@idunn/authority/testing';
import type { Outcome } from '@idunn/kernel';
import { createPostgresStore, inSession } from '@idunn/stores';
import { noPostgres, postgresBackups, sqlAt, startPostgres, type TestPostgres } from '@idunn/stores/testing';

const whyRefused = (outcome: Outcome<unknown>): string =>
  outcome.ok ? 'not refused' : `${outcome.refusal.code}: ${outcome.refusal.reason} ${outcome.refusal.remedy}`;
const holding = (...names: string[]) => ({ rows: names, files: names });

async function serverOf(t: TestContext, version?: number): Promise<TestPostgres> {
  const server = await startPostgres({ version });
  const path = process.env['PATH'];
  process.env['PATH'] = `${path}:${server.bin}`;
  t.after(() => server.stop());
  t.after(() => void (process.env['PATH'] = path));
  return server;
}

/** A state that holds `a` and `b`, and its backup with only `a`. */
async function backedUp(t: TestContext, server: TestPostgres) {
  const site = postgresBackups(t, server);
  const url = await site.serve();
  await site.write(url, 'a');
  const { file } = await site.take();
  await site.write(url, 'b');
  return { site, url, file };
}

for (const version of [14, 18]) {
  test(`PostgreSQL ${version}: a restore brings rows and files back, and can be undone`, {
    skip: noPostgres(version),
  }, async (t) => {
    const { site, url, file } = await backedUp(t, await serverOf(t, version));
    await sqlAt(url, `ALTER DATABASE "${site.state.stateId}" SET work_mem = '7MB'`);
    const driver = site.open();
    const request = await site.intend(file, driver);
    await site.write(url, 'c');
    const { keptIn } = await inSession(url, async (session) => {
      const replaced = must(await driver.replace(request, t.signal));
      await assert.rejects(session.query('SELECT 1'));
      return replaced;
    });
    await assert.rejects(sqlAt(url, 'SELECT 1'), /not permitted to log in/);
    assert.deepEqual(await site.content(), holding('a'));
    assert.partialDeepStrictEqual(await site.row(), { epoch: request.epoch, activation: null });
    const next = await site.serve();
    assert.deepEqual(await sqlAt(next, 'ALTER TABLE notes ADD more text; SHOW work_mem'), ['7MB']);
    await site.write(next, 'd');
    await site.restore(keptIn.join());
    assert.deepEqual(await site.content(), holding('a', 'b', 'c'));
    assert.deepEqual(await site.strays(), []);
  });
}

test('a newer server’s dump, with other owners, becomes a new state', {
  skip: noPostgres(14) || noPostgres(18),
}, async (t) => {
  const site = postgresBackups(t, await serverOf(t, 14));
  await using other = await startPostgres({ version: 18 });
  await sqlAt(
    other.superuserUrl,
    `CREATE ROLE dokku; CREATE SCHEMA extensions AUTHORIZATION dokku; COMMENT ON SCHEMA public IS 'ours';
    CREATE EXTENSION citext SCHEMA extensions; CREATE EXTENSION pg_stat_statements; CREATE EXTENSION tablefunc;
    CREATE TABLE notes (id serial PRIMARY KEY, name extensions.citext); INSERT INTO notes (name) VALUES ('a');
    ALTER TABLE notes OWNER TO dokku; SELECT lo_from_bytea(7, 'large')`,
  );
  const file = join(site.top, 'shop.dump');
  const dump = (format: string) => execFileSync(join(other.bin, 'pg_dump'), [`-F${format}`, other.superuserUrl]);
  const refusalOf = async (content: Buffer) => {
    writeFileSync(file, content);
    return whyRefused(await site.open().verify({ id: 'refused', plan: site.plan, file }, t.signal));
  };
  if (!existsSync('/usr/lib/postgresql/17') && !existsSync('/usr/lib/postgresql/18')) {
    assert.match(await refusalOf(dump('c')), /^postgres-programs-missing: A newer pg_dump/);
  }
  process.env['PATH'] += `:${other.bin}`;
  assert.match(await refusalOf(dump('c').subarray(0, -30)), /^restore-failed: .*end of file/);
  assert.deepEqual(await site.strays(), []);

  writeFileSync(file, dump('c'));
  writeFileSync(join(site.state.root, 'uploads/mine'), '');
  const request = await site.intend(file);
  assert.match(String(request.warnings), /left out: EXTENSION pg_stat_statements\./);
  assert.doesNotMatch(String(request.warnings), /Idunn could not create these/, 'that would ask for consent');
  assert.deepEqual(must(await site.open().replace(request, t.signal)).keptIn, []);
  const url = await site.serve();
  await site.write(url, 'b');
  assert.deepEqual(await site.content(), { rows: ['a', 'b'], files: ['b', 'mine'] });
  assert.deepEqual(await sqlAt(url, "SELECT tableowner FROM pg_tables WHERE tablename = 'notes'"), [
    site.state.stateId,
  ]);
  assert.equal(String(await sqlAt(url, 'SELECT lo_get(7)')), 'large');
  assert.deepEqual(await site.strays(), []);
});

test('restores of a PostgreSQL state', { skip: noPostgres() }, async (t) => {
  const server = await serverOf(t);

  await t.test('the next daemon finishes a restore that died after any call', async (t) => {
    const { site, file } = await backedUp(t, server);
    for (let point = 1, hasDied = true; hasDied; point++) {
      const death = Promise.withResolvers<true>();
      let left = Number.POSITIVE_INFINITY;
      const mayDie = async (): Promise<void> => {
        if (--left === 0) await new Promise(() => death.resolve(true));
      };
      const mortal = <Port extends object>(port: Port): Port =>
        new Proxy(port, {
          get:
            (_, name) =>
            async (...args: unknown[]) => {
              const answer: unknown = await Reflect.apply(Reflect.get(port, name) as () => unknown, port, args);
              if (!/^(?:read|ensureRow)/.test(String(name))) await mayDie();
              return answer;
            },
        });
      const driver = site.open({
        lease: mortal(site.lease),
        servers: { postgres: createPostgresStore({ ...site.databases, servers: mortal(site.postgres) }) },
      });
      const request = await site.intend(file, driver);
      left = point;
      hasDied = await Promise.race([death.promise, driver.replace(request, t.signal).then(() => false)]);
      const { keptIn } = must(await site.open().replace(request, t.signal));
      assert.deepEqual(await site.content(), holding('a'), `point ${point}`);
      assert.match(String(execFileSync('tar', ['-xzOf', keptIn.join()])), /2\tb\n/, 'the old rows are kept');
      assert.deepEqual(await site.strays(), []);
      assert.equal((await site.row()).epoch, request.epoch);
      await site.write(await site.serve(), 'b');
    }
  });

  await t.test('after the swap the files follow, even if the server crashes and the backup is gone', async (t) => {
    const { site, file } = await backedUp(t, server);
    const driver = site.open({ lease: { ...site.lease, exchange: () => Promise.reject(new Error('no disk')) } });
    const request = await site.intend(file, driver);
    assert.match(whyRefused(await driver.replace(request, t.signal)), /^restore-unfinished/);
    writeFileSync(file, readFileSync(file).subarray(0, 10));
    await server.restart(async () => {
      assert.match(whyRefused(await site.open().replace(request, t.signal)), /^restore-unfinished/);
    });
    must(await site.open().replace(request, t.signal));
    assert.deepEqual(await site.content(), holding('a'));
  });

  await t.test('a session that Idunn may not end refuses the restore, early or late', async (t) => {
    const { site, file } = await backedUp(t, server);
    const driver = site.open();
    const request = await site.intend(file, driver);
    await inSession(server.superuserUrl.replace(/postgres$/, site.state.stateId), async () => {
      assert.match(whyRefused(await driver.replace(request, t.signal)), /^postgres-unavailable.*other users/);
      assert.match(whyRefused(await driver.verify(request, t.signal)), /^postgres-unavailable.* postgres\./);
    });
    await site.write(await site.serve(), 'c');
    assert.deepEqual(await site.content(), holding('a', 'b', 'c'));
    assert.deepEqual(await site.strays(), []);
  });

  await t.test('a restore that a session has blocked succeeds once that has ended', async (t) => {
    const { site, file } = await backedUp(t, server);
    const request = await site.intend(file);
    const driver = site.open();
    await inSession(server.superuserUrl.replace(/postgres$/, site.state.stateId), async () => {
      assert.match(whyRefused(await driver.replace(request, t.signal)), /^postgres-unavailable/);
    });
    must(await driver.replace(request, t.signal));
    assert.deepEqual(await site.content(), holding('a'));
  });

  await t.test('a database that cannot be dumped is kept until the state is deleted', async (t) => {
    const { site, file } = await backedUp(t, server);
    await site.asSuperuser('CREATE TABLE unreadable ()');
    const { keptIn } = await site.restore(file);
    assert.equal(keptIn.at(-1), `the database ${(await site.strays()).join()}`);
    must(await site.postgres.drop(site.state));
    assert.deepEqual(await site.strays(), []);
  });

  await t.test('the backup of an empty database undoes a first migration', async (t) => {
    const site = postgresBackups(t, server);
    const url = await site.serve();
    const { file } = await site.take();
    await site.write(url, 'a');
    await site.restore(file);
    await site.write(await site.serve(), 'b');
    assert.deepEqual(await site.content(), holding('b'));
  });

  await t.test('the next backup drops what a forgotten restore loaded', async (t) => {
    const { site, file } = await backedUp(t, server);
    await site.intend(file);
    assert.equal((await site.strays()).length, 1);
    await site.take();
    assert.deepEqual(await site.strays(), []);
  });

  await t.test('P6: a recovery keeps a database that survived, and loads one that did not', async (t) => {
    const { site, file } = await backedUp(t, server);
    const recover = async () => {
      const request = await site.intend(file, site.open(), true);
      must(await site.open().replace(request, t.signal));
      return site.content();
    };
    assert.deepEqual(await recover(), { rows: ['a', 'b'], files: ['a'] });
    await site.asSuperuser(`DROP DATABASE "${site.state.stateId}"`, 'postgres');
    assert.deepEqual(await recover(), holding('a'));
  });

  await t.test('a state without the database backs up only files, and refuses a backup with a dump', async (t) => {
    const { site, file } = await backedUp(t, server);
    const { postgres: _, ...state } = site.state;
    assert.deepEqual((await site.take(state)).manifest.stores, state.stores);
    assert.match(whyRefused(await site.open().check({ id: 'check', file, state }, t.signal)), /^backup-not-accepted/);
  });

  await t.test('row-level security makes neither an export nor a backup shorter, and the remedy works', async (t) => {
    const { site, url } = await backedUp(t, server);
    await sqlAt(url, 'ALTER TABLE notes ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY');
    const reader = must(await site.postgres.urlOf(site.state, { kind: 'reader' }));
    await assert.rejects(sqlAt(reader, 'TABLE notes'), /row-level security/);
    await assert.rejects(site.take(), /hides rows of public\.notes/);
    await site.asSuperuser('ALTER ROLE idunn BYPASSRLS');
    await site.restore((await site.take()).file);
    await site.asSuperuser('ALTER ROLE idunn NOBYPASSRLS');
    assert.deepEqual((await site.content()).rows, ['a', 'b']);
  });

  await t.test('a backup warns of an extension that needs a superuser, and the remedy works', async (t) => {
    const { site } = await backedUp(t, server);
    await site.asSuperuser('CREATE EXTENSION bloom');
    const { file, manifest } = await site.take();
    const remedy = /psql template1 -c 'CREATE EXTENSION "bloom"'/;
    assert.match(String(manifest.warnings), remedy);
    assert.match(whyRefused(await site.open().verify({ id: 'refused', plan: site.plan, file }, t.signal)), remedy);
    await site.asSuperuser('CREATE EXTENSION bloom', 'template1');
    await site.restore(file);
    assert.equal((await site.take()).manifest.warnings, undefined);
  });
});
