import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'node:test';
import { inSession } from '@idunn/stores';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { fleetWithAgent } from './lib/granting-agent.ts';
import { addOrders } from './lib/orders.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

/** As Debian ships it. */
const HBA = 'local all all peer\nhost all all 127.0.0.1/32 scram-sha-256\n';

test('postgres setup, doctor and postgres shell', { skip: noPostgres() || (!IS_ROOT && 'needs root') }, async (t) => {
  const { fleet, said, owner, grant, bind } = await fleetWithAgent(t);
  const server = await startPostgres({ files: { 'pg_hba.conf': HBA } });
  t.after(() => server.stop());
  const sql = (text: string) => inSession(server.superuserUrl, (session) => session.query(text));
  await sql('CREATE ROLE nobody LOGIN SUPERUSER');
  await addOrders(fleet, server.url);
  await said(0, 'secret', 'remove', 'orders', 'postgres');
  const setup = (code: number, ...more: string[]) =>
    said(code, 'postgres', 'setup', 'orders', '--socket-directory', server.directory, ...more);
  const shell = ['postgres', 'shell', 'orders'];
  const argv = [fleet.command, '--fleet', fleet.directory, ...shell];

  await t.test('without a server, up and setup say what to do', async () => {
    assert.match(await said(3, 'up', 'orders'), /Run idunn postgres setup orders/);
    assert.match(await setup(3, '--socket-directory', fleet.work), /No PostgreSQL server runs[^]*secret set orders/);
    assert.match(await setup(3, '--port', '1'), new RegExp(`--port ${server.port}`));
    assert.match(await said(3, 'postgres', 'setup', 'echo'), /postgres-not-used/);
  });

  await t.test('setup leaves a role of others alone, and a second run keeps the password', async () => {
    const role = () => sql("SELECT rolsuper, rolcreatedb, rolpassword FROM pg_authid WHERE rolname = 'idunn_orders'");
    await sql('CREATE ROLE idunn_orders');
    assert.match(await setup(3), /this fleet did not create it/);
    assert.partialDeepStrictEqual(await role(), [{ rolpassword: null }]);
    await sql('DROP ROLE idunn_orders');
    assert.match(await setup(0), /idunn_orders logs in[^]*Next: idunn up orders/);
    const first = await role();
    assert.partialDeepStrictEqual(first, [{ rolsuper: false, rolcreatedb: true }]);
    assert.equal(JSON.parse(await setup(0, '--json')).role, null);
    assert.deepEqual(await role(), first);
  });

  await t.test('doctor names a lost privilege, and --replace gives it back', async () => {
    await sql('ALTER ROLE idunn_orders NOCREATEDB');
    assert.match(await said(1, 'doctor'), /bad +postgres orders .*lacks CREATEDB/);
    await setup(0, '--replace');
  });

  await t.test('for an agent’s machine it prints the SQL, and the agent checks the login', async () => {
    const root = join(fleet.work, 'echo-state');
    await bind((text) => `${text}\n[state]\nroot = "${root}"\npostgres = { secret = "postgres" }\n`);
    owner.places.push(root);
    await grant('secrets');
    assert.match(await said(3, 'postgres', 'setup', 'echo'), /--sql \| ssh raven/);
    const { out: input } = await fleet.idunn('postgres', 'setup', 'echo', '--sql', '--port', String(server.port));
    assert.match(await said(1, 'postgres', 'setup', 'echo'), /password authentication failed/);
    execFileSync(join(server.bin, 'psql'), [server.superuserUrl], { input });
    await said(0, 'postgres', 'setup', 'echo');
  });

  await t.test('the shell writes only with the lease, and the history shows it', async () => {
    await said(0, 'up', 'orders');
    const insert = "INSERT INTO orders (part) VALUES ('by hand');";
    assert.match(await said(1, ...shell, '-c', `BEGIN READ WRITE; ${insert}`), /permission denied/);
    const script = spawnSync(process.execPath, [...argv, '--with-lease'], { input: `${insert}\nnonsense;\n${insert}` });
    assert.equal(script.status, 3, String(script.stderr));
    assert.equal(
      await said(0, ...shell, '-c', "SELECT count(*) FROM orders WHERE part = 'by hand'", '--', '-At'),
      '1\n',
    );
    assert.match(await said(0, 'history', 'orders'), /psql -c .*BEGIN READ WRITE/);
  });

  await t.test('psql is not root, and sees no file of the fleet', async () => {
    assert.equal(await said(0, ...shell, '-c', `\\! id -un; test -e ${fleet.work} || echo hidden`), 'irc\nhidden\n');
  });

  await t.test('on a terminal it has a prompt, and a restart ends its open transaction', async () => {
    const child = spawn('script', ['-qefc', [process.execPath, ...argv, '--with-lease'].join(' '), '/dev/null']);
    const ended = once(child, 'close');
    let text = '';
    child.stdout.on('data', (bytes: Buffer) => (text += String(bytes)));
    const says = (what: string) =>
      until(
        () => text,
        (all) => all.includes(what),
      );
    await says('orders=>');
    child.stdin.write("BEGIN; INSERT INTO orders (part) VALUES ('late');\r");
    await says('INSERT 0 1');
    await said(0, 'restart', 'orders');
    assert.equal((await ended)[0], 5, text);
    assert.equal(await said(0, ...shell, '-c', "SELECT count(*) FROM orders WHERE part = 'late'", '--', '-At'), '0\n');
  });
});
