import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, readdirSync, rmSync, statSync } from 'node:fs';
import { type AddressInfo, createConnection, createServer, type NetConnectOpts, type Server } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { findBubblewrap } from '@idunn/system';
import { connect, inSession } from '../connection.ts';
import { installedPrograms } from '../programs.ts';
import { noPostgres, serverDirectory } from '../testing/server.ts';
import { SUPERUSER } from './template.ts';
import { TemporaryServers } from './temporary-server.ts';

const forwardingTo = (address: NetConnectOpts): Server =>
  createServer((client) => {
    pipeline(client, createConnection(address), client, () => undefined);
  });

const DAEMON = `import '${import.meta.resolve('pg')}';
  import { TemporaryServers } from '${import.meta.resolve('./temporary-server.ts')}';
  const { uid, directories, programs } = JSON.parse(process.argv[1]);
  process.setuid(uid);
  const server = await new TemporaryServers(directories).start(programs, {}, new AbortController().signal);
  console.log(JSON.stringify({ url: server.urlOf('postgres'), socket: server.socket }));`;

const own = process.getuid?.() ?? 0;
for (const uid of own === 0 ? [0, 65_534] : [own]) {
  test(`the server of user ${uid} is not root, offers TLS, dies with its daemon, and is swept`, {
    skip: noPostgres(),
  }, async (t) => {
    const root = serverDirectory({});
    chmodSync(root, 0o711);
    t.after(() => rmSync(root, { recursive: true }));
    const directories = { data: join(root, 'data'), sockets: join(root, 'sockets') };
    const [programs] = await installedPrograms('server', '');
    const argv = ['--conditions=source', '--eval', DAEMON, JSON.stringify({ uid, directories, programs })];
    using daemon = spawn(process.execPath, argv, { cwd: '/', stdio: ['ignore', 'pipe', 'inherit'] });
    const [line] = await once(daemon.stdout, 'data');
    const { url, socket } = JSON.parse(String(line)) as { url: string; socket: string };
    assert.notEqual(statSync(`${new URL(url).searchParams.get('host')}/.s.PGSQL.5432`).uid, 0);
    await using relay = forwardingTo({ path: socket }).listen(0, '127.0.0.1');
    await once(relay, 'listening');
    for (const mode of ['disable', 'require']) {
      const address = `@127.0.0.1:${(relay.address() as AddressInfo).port}/postgres?sslmode=${mode}`;
      const words = ['-XAtc', 'SELECT 1', url.replace(/@.*/, address)];
      assert.equal((await promisify(execFile)(`${programs?.directory}/psql`, words)).stdout, '1\n');
    }
    await assert.rejects(connect(url.replace(/:\w+@/, `:${encodeURIComponent(SUPERUSER)}@`)), /authentication failed/);
    await inSession(url, async (session) => {
      daemon.kill('SIGKILL');
      await assert.rejects(session.query('SELECT pg_sleep(60)'));
    });
    await new TemporaryServers(directories).freeBytes();
    assert.deepEqual([readdirSync(directories.data), readdirSync(directories.sockets)], [[], []]);
  });
}

test('P5: SQL on a temporary server reaches no other server', {
  skip: noPostgres() || (findBubblewrap() === null && 'it needs bubblewrap'),
}, async (t) => {
  const root = serverDirectory({});
  chmodSync(root, 0o711);
  t.after(() => rmSync(root, { recursive: true }));
  const [programs] = await installedPrograms('server', '');
  assert.ok(programs);
  const servers = new TemporaryServers({ data: join(root, 'data'), sockets: join(root, 'sockets') });
  await using server = await servers.start(programs, {}, t.signal);
  let calls = 0;
  await using other = createServer((client) => {
    calls += 1;
    client.destroy();
  }).listen(0, '127.0.0.1');
  await once(other, 'listening');
  const call = `SELECT dblink_connect('host=127.0.0.1 port=${(other.address() as AddressInfo).port}')`;
  await inSession(server.urlOf('postgres'), async (session) => {
    await session.query('CREATE EXTENSION dblink');
    await assert.rejects(session.query(call), /could not establish connection/);
  });
  assert.equal(calls, 0);
});
