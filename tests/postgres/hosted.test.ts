// Plain servers that are changed to behave as hosted ones do.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { noPostgres, postgresBackups, sqlAt, startPostgres, type TestPostgres } from '@idunn/stores/testing';

async function serverOf(t: TestContext, version: number, settings = {}): Promise<TestPostgres> {
  const server = await startPostgres({ version, settings });
  const path = process.env['PATH'];
  process.env['PATH'] = `${path}:${server.bin}`;
  t.after(() => server.stop());
  t.after(() => void (process.env['PATH'] = path));
  return server;
}

/** Writes, backs up, writes again, restores, and writes as the next activation. */
async function goesBack(t: TestContext, server: TestPostgres) {
  const site = postgresBackups(t, server);
  const url = await site.serve();
  await site.write(url, 'a');
  const { file } = await site.take();
  await site.write(url, 'b');
  await site.restore(file);
  await site.write(await site.serve(), 'c');
  assert.deepEqual((await site.content()).rows, ['a', 'c']);
  return site;
}

const inTemplates = async ({ superuserUrl }: TestPostgres, text: string): Promise<void> => {
  await sqlAt(superuserUrl, 'ALTER DATABASE template0 ALLOW_CONNECTIONS true');
  for (const name of ['template0', 'template1']) await sqlAt(superuserUrl.replace(/postgres$/, name), text);
};

test('no statement grants a role to a keyword, which crashes Supabase', { skip: noPostgres(18) }, async (t) => {
  const server = await serverOf(t, 18, {
    shared_preload_libraries: 'pg_stat_statements',
    'pg_stat_statements.track': 'all',
  });
  await goesBack(t, server);
  const text =
    "CREATE EXTENSION pg_stat_statements; SELECT query FROM pg_stat_statements WHERE query ~ '^GRANT .* TO '";
  const grants = (await sqlAt(server.superuserUrl, text)).join('\n');
  assert.match(grants, /_incoming_\w+"? TO idunn/);
  assert.doesNotMatch(grants, /TO (?:CURRENT_USER|CURRENT_ROLE|SESSION_USER)/i);
});

test('before 16, Idunn takes the ADMIN OPTION that an upgrade needs, also on older roles', {
  skip: noPostgres(14),
}, async (t) => {
  const site = postgresBackups(t, await serverOf(t, 14));
  const lacking = () =>
    site.asSuperuser("SELECT FROM pg_auth_members WHERE member = 'idunn'::regrole AND NOT admin_option");
  const { username } = new URL(await site.serve());
  assert.equal((await lacking()).length, 0);
  await site.asSuperuser(`REVOKE ADMIN OPTION FOR "${site.state.stateId}", "${username}" FROM idunn`);
  assert.equal((await lacking()).length, 2);
  assert.ok((await site.postgres.check(site.state)).ok);
  assert.equal((await lacking()).length, 0);
});

test('from 16 on, a missing ADMIN OPTION is named, and the remedy works', { skip: noPostgres(18) }, async (t) => {
  const site = postgresBackups(t, await serverOf(t, 18));
  await site.serve();
  await site.asSuperuser("UPDATE pg_auth_members SET admin_option = false WHERE member = 'idunn'::regrole");
  const checked = await site.postgres.check(site.state);
  const grant = checked.ok
    ? assert.fail('not refused')
    : /GRANT .* WITH ADMIN OPTION/.exec(checked.refusal.remedy)?.[0];
  await site.asSuperuser(grant ?? assert.fail(JSON.stringify(checked)));
  await site.write(await site.serve(), 'a');
});

test('the provider owns the schema public, as at Azure', { skip: noPostgres(18) }, async (t) => {
  const server = await serverOf(t, 18);
  await sqlAt(server.superuserUrl, 'CREATE ROLE provider; GRANT provider TO idunn');
  await inTemplates(server, 'ALTER SCHEMA public OWNER TO provider');
  const { servers, state } = await goesBack(t, server);
  assert.ok(((await servers.postgres?.bytes(state, t.signal)) ?? 0) > 1_000_000, 'its size can be read');
});

test('the template brings a schema and an extension, as at Cloud SQL', { skip: noPostgres(18) }, async (t) => {
  const server = await serverOf(t, 18);
  await inTemplates(
    server,
    "CREATE SCHEMA theirs; COMMENT ON SCHEMA theirs IS 'x'; CREATE EXTENSION bloom SCHEMA theirs",
  );
  // No server lists this one as available, and only the usual template has it.
  const own = "CREATE EXTENSION pg_prewarm; UPDATE pg_extension SET extname = 'own' WHERE extname = 'pg_prewarm'";
  await sqlAt(server.superuserUrl.replace(/postgres$/, 'template1'), own);
  await goesBack(t, server);
});

test('a pooler finds the project in the user name, as Supabase’s does', { skip: noPostgres(18) }, async (t) => {
  const server = await serverOf(t, 18);
  const pooler = createServer((client) => {
    client
      .on('error', () => undefined)
      .once('data', (startup: Buffer) => {
        const text = startup.toString('latin1');
        if (!text.includes('.project\0')) return void client.destroy();
        const plain = Buffer.from(text.replace('.project\0', '\0'), 'latin1');
        plain.writeInt32BE(plain.length);
        const onward = connect(server.port, '127.0.0.1').on('error', () => client.destroy());
        onward.write(plain);
        client.pipe(onward).pipe(client);
      });
  }).listen(0, '127.0.0.1');
  t.after(() => void pooler.close());
  await once(pooler, 'listening');
  const { port } = pooler.address() as AddressInfo;
  await goesBack(t, {
    ...server,
    url: `postgresql://idunn.project:admin-password@127.0.0.1:${port}/idunn?sslmode=disable`,
  });
});
