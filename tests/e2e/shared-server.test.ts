import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, chownSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { statusOf } from '../../proofs/lib/shared/server.ts';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { addSite } from './lib/static-site.ts';
import { until } from './lib/until.ts';
import { GHOSTLIGHT_USERS, IS_ROOT, separate } from './lib/users.ts';
import { ask } from './lib/world.ts';

const STRANGER = { uid: 7, gid: 7 };

/** Prints the most that its user can do with each path or port. */
const TRIES = `import { accessSync, constants } from 'node:fs';
import { connect } from 'node:net';
const may = (path, what) => { try { accessSync(path, constants[what]); return true; } catch { return false; } };
for (const what of process.argv.slice(1)) {
  if (!/^\\d+$|\\.sock$/.test(what)) console.log(may(what, 'W_OK') ? 'write' : may(what, 'R_OK') ? 'read' : '–');
  else console.log(await new Promise((say) => connect(what, () => say('connect')).on('error', () => say('–'))));
}
process.exit();`;

/** Answers on the Unix socket that it is told. */
const ON_SOCKET = `import { createServer } from 'node:http';
createServer((_, response) => response.end('here')).listen(process.argv[2]);`;

test('a shared server', { skip: !IS_ROOT }, async (t) => {
  const fleet = await makeFleet(t);
  const port = Number(new URL(fleet.url).port) + 19;
  await separate(fleet);
  mkdirSync(join(fleet.work, 'world/uploads'));
  mkdirSync(join(fleet.work, 'notes'));
  writeFileSync(join(fleet.work, 'token'), 'a token', { mode: 0o600 });
  const uploads = '[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n';
  await fleet.bind((text) => `${text}\n[secret.token]\nfile = "${fleet.work}/token"\n`);
  await fleet.edit('deployment/idunn/recipe.toml', (text) =>
    text
      .replace('[[capability]]', `${uploads}\n[[capability]]`)
      .replace('[service]', '[service]\nsocket = true\nsecrets = ["token"]'),
  );
  await addAttended(fleet, {
    target: 'notes',
    user: 'irc',
    files: { 'notes.mjs': ON_SOCKET },
    service:
      'path = "notes.mjs"\ninterpreter = "node"\nprotocol = "http"\nrouted = true\n' +
      'socket = true\nargs = ["{endpoint-socket}"]',
    health: 'kind = "http"\npath = "/"',
    recipe: `\n[state]\nschema = "notes/1"\n\n${uploads}`,
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    route: 'trusted_proxies = []\nhold_ms = 100',
    binding: `\n[state]\nroot = "${fleet.work}/notes"\n`,
  });
  await addSite(fleet, 'pages', `listen = { port = ${port - 1} }\ntrusted_proxies = []`);

  await t.test('neither command nor daemon follows what another user may write', async () => {
    const daemon = fileURLToPath(import.meta.resolve('@idunn/daemon/main'));
    for (const path of [join(fleet.directory, 'fleet.toml'), join(fleet.directory, 'bindings'), fleet.runtime]) {
      chownSync(path, STRANGER.uid, 0);
      const { code, err } = await fleet.idunn('status');
      const started = spawnSync(
        process.execPath,
        [daemon.replace('src/main.ts', 'dist/main.js'), '--fleet', fleet.directory],
        { encoding: 'utf8', timeout: 60_000 },
      );
      assert.deepEqual([code, started.status], [3, 1]);
      for (const said of [err, started.stderr])
        assert.match(said, new RegExp(`fleet-untrusted: .*${path} belongs to user lp`));
      chownSync(path, 0, 0);
    }
  });

  await fleet.daemon();
  await t.test('programs serve on Unix sockets, embedded and attended', async () => {
    for (const target of ['ghostlight', 'notes', 'ghostlight', 'notes']) {
      await fleet.commit({ next: target });
      const { code, outcome } = await fleet.up(target);
      assert.equal(code, 0, JSON.stringify(outcome));
      assert.match((await statusOf(fleet, target)).route?.members[0]?.backend ?? '', /^unix:.*serve\.sock$/);
    }
    assert.equal((await ask(`http://127.0.0.1:${port}`, '/')).body, 'here');
    assert.equal((await fleet.idunn('verify', 'notes')).code, 0);
  });

  await t.test('the access table says who reaches which socket, file and port', async () => {
    assert.equal((await fleet.up('pages')).code, 0);
    const { admitted, runsAs } = await statusOf(fleet, 'ghostlight');
    const { activation, release } = admitted;
    const names: Record<string, string> = {
      FLEET: fleet.directory,
      RUNTIME: fleet.runtime,
      STATE: `${fleet.work}/state`,
      RELEASES: `${fleet.work}/releases`,
      LOGS: `${fleet.work}/logs`,
      CACHE: `${fleet.work}/cache`,
      ROOT: `${fleet.work}/world`,
      DATABASE: 'journal.db',
      FILES: 'uploads',
      NAME: 'token',
      DIGEST: release.slice('sha256:'.length),
      ID: createHash('sha256').update(activation).digest('hex').slice(0, 16),
      PORT: new URL(fleet.url).port,
    };
    const page = readFileSync(new URL('../../docs/reference/users.md', import.meta.url), 'utf8');
    const rows = [...page.matchAll(/^\| [^|]+ \| `([A-Z]+\S*)` \| (\S+) \| (\S+) \| (\S+) \|$/gm)];
    const paths = rows.map(([, path = '']) => path.replaceAll(/[A-Z]+/g, (name) => names[name] ?? name));
    const reach = (user: { uid: number; gid: number }) =>
      execFileSync(process.execPath, ['--input-type=module', '-e', TRIES, ...paths], {
        ...user,
        cwd: '/',
        encoding: 'utf8',
      }).split('\n');
    assert.ok(rows.length >= 20 && !reach({ uid: 0, gid: 0 }).includes('–'), 'each of them is there');
    const { uids, gid } = GHOSTLIGHT_USERS;
    const users = (runsAs?.uid === uids[0] ? uids : uids.toReversed()).map((uid) => ({ uid, gid }));
    const reached = [...users, STRANGER].map(reach);
    assert.deepEqual(
      rows.map(([, path], row) => [path, ...reached.map((column) => column[row])].join(' ')),
      rows.map((row) => row.slice(1).join(' ')),
    );
    const sockets = execFileSync('find', [fleet.runtime, '-type', 's', '-printf', '%f\n'], { encoding: 'utf8' })
      .trim()
      .split('\n');
    assert.deepEqual(
      sockets.filter((name) => !page.includes(name)),
      [],
      'no socket is left out',
    );
  });

  await t.test('doctor names the routes that believe every local user', async () => {
    assert.match((await fleet.idunn('doctor')).out, /forwarded headers.* sent to ghostlight$/m);
  });

  await t.test('a secret that another user could exchange is refused', async () => {
    mkdirSync(join(fleet.work, 'open'));
    chmodSync(join(fleet.work, 'open'), 0o777);
    writeFileSync(join(fleet.work, 'open/token'), 'a token', { mode: 0o600 });
    await fleet.bind((text) => text.replace('/token"', '/open/token"'));
    assert.match((await fleet.idunn('plan', 'ghostlight')).err, /secret-unusable: .*open is writable by everybody/);
  });

  await t.test('I4: status shows the route of a dead program as what it is', async () => {
    await fleet.idunn('hold', 'engage', 'notes', '--reason', 'a test');
    for (const { pid } of (await statusOf(fleet, 'notes')).admitted.processes) process.kill(pid, 'SIGKILL');
    const { route } = await until(
      () => statusOf(fleet, 'notes'),
      (status) => status.route?.members.length === 0,
    );
    assert.equal(route?.absent?.[0]?.because, 'its process has ended');
    assert.match((await fleet.idunn('status', 'notes')).out, /→ nobody\n.*has left: its process has ended/s);
    assert.equal((await ask(`http://127.0.0.1:${port}`, '/')).status, 503);
  });
});
