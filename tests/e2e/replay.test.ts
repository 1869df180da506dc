import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, realpathSync } from 'node:fs';
import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet, type Outcome, refusalOf } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const TOKEN = 'a8Kx2';
const server = (outside: string): string => `import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { DatabaseSync } from 'node:sqlite';
const database = new DatabaseSync(process.argv[2] + '/app.db');
createServer(({ url, headers }, response) => {
  const isReplay = headers['user-agent']?.includes('idunn-replay');
  try {
    if (isReplay && headers['x-forwarded-proto'] !== 'https') response.statusCode = 301;
    if (url === '/account' && headers.cookie === undefined) response.writeHead(302, { location: '/login' });
    if (url.startsWith('/reset/')) database.prepare('SELECT name FROM users').all();
    if (url === '/mail' && isReplay) {
      return connect('${outside}/mail.sock').on('error', () => process.exit(1)).on('connect', () => response.end());
    }
    if (url === '/upload' && isReplay) try { writeFileSync('${outside}/written', ''); } catch {}
  } catch (error) {
    console.error(url, error.message);
    response.statusCode = 500;
  }
  response.end();
}).listen(Number(process.argv[3]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;
const migration = (sql: string): string =>
  `new (await import('node:sqlite')).DatabaseSync(process.argv[2] + '/app.db').exec('${sql}');\n`;

test('real requests on a copy stop a migration that breaks a page', { skip: needsGroups }, async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 18;
  const [root, outside] = [join(fleet.work, 'shop'), join(fleet.work, 'outside')];
  for (const directory of [root, outside]) await mkdir(directory);
  let mails = 0;
  const mailer = createServer((socket) => void socket.end(String(++mails))).listen(join(outside, 'mail.sock'));
  t.after(() => mailer.close());
  await once(mailer, 'listening');
  for (const path of [outside, join(outside, 'mail.sock')]) await chmod(path, 0o777);
  await addAttended(fleet, {
    target: 'shop',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'server.mjs': server(outside), 'release.mjs': migration('CREATE TABLE users (id, name)') },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nargs = ["{state-root}", "{endpoint-port}"]\n' +
      'protocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/health"\ninterval_ms = 200',
    recipe:
      '[[state.store]]\nid = "app"\nkind = "sqlite"\npath = "app.db"\n\n' +
      '[release_command]\npath = "release.mjs"\ninterpreter = "node"\nargs = ["{state-root}"]\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[state]\nroot = "${root}"\ntransition = "migrate"\n\n[rehearsal]\nreplay = "stop"\n`,
  });
  const output = async (...words: string[]): Promise<string> => {
    const ran = await fleet.idunn(...words);
    assert.equal(ran.code, 0, ran.out + ran.err);
    return ran.out;
  };
  await output('up', 'shop');
  for (const path of ['/', '/upload', '/account', '/mail', `/reset/${TOKEN}`]) {
    assert.equal((await fetch(`http://127.0.0.1:${port}${path}`, { headers: { cookie: 'a=b' } })).status, 200);
  }
  await until(
    () => output('logs', 'shop', '--access'),
    (log) => log.includes(TOKEN),
  );

  const ref = await fleet.commit({ 'shop/release.mjs': migration('ALTER TABLE users DROP COLUMN name') });
  const { out } = await fleet.idunn('up', 'shop', '--json');
  const { reason, detail } = refusalOf(JSON.parse(out.trim().split('\n').at(-1) ?? '') as Outcome);
  assert.match(reason, /: GET \/reset\/\*\*\* answered 500\.$/);
  assert.deepEqual(detail, {
    page: '/reset/***',
    status: 500,
    lastLines: ['/reset/*** no such column: name'],
    requests: { tried: 3, failed: 1 },
    override: { ref },
  });
  const log = await readFile(join(fleet.work, 'logs/daemon.log'), 'utf8');
  for (const text of [out, log, await output('history', 'shop', '--json')]) {
    assert.deepEqual([text.includes('/reset/***'), text.includes(TOKEN)], [true, false]);
  }
  assert.deepEqual([mails, existsSync(join(outside, 'written'))], [0, false]);

  const binding = join(fleet.directory, 'bindings/shop.toml');
  const skipping = 'replay = "stop"\nskip_paths = ["/reset/*", "/mail"]';
  await writeFile(binding, (await readFile(binding, 'utf8')).replace('replay = "stop"', skipping));
  assert.match(await output('up', 'shop'), /tried 2 real requests on the copy; tried 1 page behind a login/);
  assert.doesNotMatch(await output('rollback', 'shop'), /real requests/);

  const writesOutside = `writeFileSync('/run/shop.pid', '');\n`;
  await fleet.commit({ 'shop/server.mjs': writesOutside + server(outside), 'shop/release.mjs': '' });
  assert.match((await fleet.idunn('up', 'shop', '--json')).out, /"code":"rehearsal-failed"/);

  const needsSocket = `await new Promise((done) => connect('${outside}/mail.sock').on('connect', done));\n`;
  await fleet.commit({ 'shop/server.mjs': needsSocket + server(outside) });
  assert.match((await fleet.idunn('up', 'shop', '--json')).out, /a local socket to start, set network = true/);
  assert.equal(mails, 0);
  await writeFile(binding, `${await readFile(binding, 'utf8')}network = true\n`);
  await output('up', 'shop');
});
