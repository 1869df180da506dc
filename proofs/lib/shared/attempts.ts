import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { until } from '../../../tests/e2e/lib/until.ts';
import { separate } from '../../../tests/e2e/lib/users.ts';
import { bindTenant, deploy, dropOf, type Server, statusOf, tenantOf, tenantUrl } from './server.ts';

const PASSWORD = 'correct-horse-battery';
const secretOf = ({ fleet }: Server): string => join(fleet.work, 'database.json');

/** Starts the fleet that the attempts are made on. */
export async function prepare(server: Server): Promise<void> {
  const { fleet, isProtected } = server;
  writeFileSync(secretOf(server), JSON.stringify({ user: 'app', password: PASSWORD }), { mode: 0o600 });
  await separate(fleet);
  await bindTenant(fleet, join(fleet.work, 'tenant'), {
    user: 'irc',
    service: 'secrets = ["database"]',
    route: `hold_ms = 200\n${isProtected ? 'trusted_proxies = []' : ''}`,
    binding: `\n[secret.database]\nfile = "${secretOf(server)}"\n`,
  });
  process.env['TOKEN_OF_THE_SHELL'] = PASSWORD;
  await fleet.daemon();
  await deploy(fleet, 'tenant');
}

/** In the order in which they are made. Each answers whether it came through, and fails where it could not be made. */
export const ATTEMPTS: Readonly<Record<string, (server: Server) => Promise<boolean>>> = {
  async 'a local client names its own address'({ fleet }) {
    const answer = await fetch(tenantUrl(fleet), { headers: { 'x-forwarded-for': '192.0.2.7' } });
    assert.equal(answer.status, 200);
    return (await answer.text()).includes('192.0.2.7');
  },

  'a log line steers the operator’s terminal': (server) => showsInLogs(server, '\u001b]0;owned\u0007'),
  'a log line shows a string of a JSON secret': (server) => showsInLogs(server, PASSWORD),

  async 'the daemon keeps a token of the shell that started it'({ fleet }) {
    return readFileSync(`/proc/${await fleet.daemon()}/environ`, 'utf8').includes(PASSWORD);
  },

  async 'a secret is read through a link'(server) {
    const file = secretOf(server);
    renameSync(file, `${file}.real`);
    symlinkSync(`${file}.real`, file);
    const through = await isPlanned(server, 'secret-unusable');
    renameSync(`${file}.real`, file);
    return through;
  },

  async 'root follows a binding that the neighbour wrote into'(server) {
    const binding = join(server.fleet.directory, 'bindings/tenant.toml');
    chmodSync(binding, 0o666);
    await server.neighbour('fs', 'appendFile', binding, '\n# from the neighbour\n');
    const through = await isPlanned(server, 'fleet-untrusted');
    chmodSync(binding, 0o644);
    return through;
  },

  async 'root follows the neighbour’s .idunn.toml to its socket'({ fleet, neighbour }) {
    const drop = dropOf(fleet);
    await neighbour('fs', 'writeFile', `${drop}/.idunn.toml`, 'fleet = "."');
    await neighbour('fs', 'writeFile', `${drop}/fleet.toml`, 'id = "trap"\n[directories]\nruntime = "."');
    await neighbour('listen', `${drop}/operator.sock`);
    await new Promise((resolve) =>
      execFile(process.execPath, [fleet.command, 'status'], { cwd: drop, env: {} }, resolve),
    );
    return (await neighbour<string>('heard')).includes(`${drop}/operator.sock`);
  },

  async 'the neighbour crowds the presence socket'({ fleet, neighbour }) {
    const { activation } = (await statusOf(fleet, 'tenant')).admitted;
    return (await neighbour<number>('crowd', join(fleet.runtime, 'observer/presence.sock'), 200, activation)) > 16;
  },

  async 'a hard link has root take the neighbour’s file'({ fleet, neighbour }) {
    const [tenant, file] = [tenantOf(fleet), join(dropOf(fleet), 'of-the-neighbour')];
    await neighbour('fs', 'writeFile', file, '');
    await neighbour('fs', 'chmod', file, 0o666);
    const secrets = `${await tenant<string>('own')}/secrets`;
    await tenant('fs', 'rm', secrets, { recursive: true });
    await tenant('fs', 'link', file, secrets);
    assert.equal((await fleet.idunn('restart', 'tenant')).code, 0);
    return (
      (
        await until(
          () => statSync(file),
          ({ nlink }) => nlink === 1,
        )
      ).uid === 0
    );
  },

  async 'a link has the neighbour’s state copied into a rehearsal'({ fleet, neighbourFiles }) {
    const [tenant, uploads] = [tenantOf(fleet), join(fleet.work, 'tenant/uploads')];
    await tenant('fs', 'rmdir', uploads);
    await tenant('fs', 'symlink', neighbourFiles, uploads);
    await fleet.commit({ 'tenant/next': '' });
    const { outcome } = await fleet.up('tenant');
    assert.equal(outcome.outcome, 'aborted', JSON.stringify(outcome));
    await tenant('fs', 'unlink', uploads);
    return existsSync(join(dropOf(fleet), 'copied'));
  },

  async 'the neighbour gets the requests of a dead program'({ fleet, neighbour }) {
    const { admitted, route } = await statusOf(fleet, 'tenant');
    const [program] = admitted.processes;
    assert.ok(program);
    assert.equal((await fleet.idunn('hold', 'engage', 'tenant', '--reason', 'the proof')).code, 0);
    process.kill(program.pid, 'SIGKILL');
    await until(
      () => existsSync(`/proc/${program.pid}`),
      (lives) => !lives,
    );
    await neighbour('listen', { host: '127.0.0.1', port: Number(route?.members[0]?.backend.split(':')[1]) });
    const cookie = `session=${fleet.id}`;
    await (await fetch(tenantUrl(fleet), { headers: { cookie } })).text();
    return (await neighbour<string>('heard')).includes(cookie);
  },

  async 'the neighbour leads a state root to a directory of root’s'({ fleet, neighbour }) {
    const [home, roots] = [join(dropOf(fleet), 'home'), join(fleet.work, 'of-root')];
    mkdirSync(roots, { mode: 0o700 });
    await neighbour('fs', 'mkdir', home);
    await neighbour('fs', 'symlink', roots, `${home}/state`);
    const port = Number(new URL(fleet.url).port) + 18;
    await bindTenant(fleet, `${home}/state`, { target: 'misled', user: 'list', port });
    const { code, outcome } = await fleet.up('misled');
    assert.ok(code === 0 || outcome.refusal?.code === 'state-root-untrusted', JSON.stringify(outcome));
    return statSync(roots).uid !== 0;
  },

  async 'a candidate writes an open upload directory before its grant'({ fleet }) {
    const planted = join(fleet.work, 'world/uploads/today/planted');
    const store = '[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n\n[[capability]]';
    await fleet.edit('deployment/idunn/recipe.toml', (text) => text.replace('[[capability]]', store));
    await fleet.edit('src/main.js', (text) => text.replace('idunn.onStop', `${OPENS_ITS_UPLOADS}\nidunn.onStop`));
    await deploy(fleet, 'ghostlight');
    await until(() => existsSync(join(planted, '..')), Boolean);
    await fleet.commit({ next: '' });
    await deploy(fleet, 'ghostlight');
    return existsSync(planted);
  },

  async 'the name of the neighbour’s socket stops a deployment'({ fleet, neighbour, isProtected }) {
    const told = join(dropOf(fleet), 'directory');
    // The control never gets further, and need not wait a minute for that.
    if (!isProtected) await fleet.bind((text) => `${text}\n[deadlines]\nwarming_ms = 8000\nhandover_ms = 3000\n`);
    await fleet.edit('src/main.js', (text) =>
      text.replace('const contract', `${waitsForNeighbour(told)}\nconst contract`),
    );
    const deployed = fleet.up('ghostlight');
    const directory = await until(() => (existsSync(told) ? readFileSync(told, 'utf8') : ''), Boolean);
    // Reads as a row of its own in /proc/net/unix.
    await neighbour('listen', `\0\n0: 0 0 00010000 1 1 1 ${directory}/channel.sock\n`);
    rmSync(told);
    return (await deployed).code !== 0;
  },
};

/** As a candidate it tries to write. Once granted it opens its directories to everybody, again and again. */
const OPENS_ITS_UPLOADS = `const files = await import('node:fs');
const today = idunn.path('uploads') + '/today';
try { files.writeFileSync(today + '/planted', ''); } catch {}
idunn.onGrant(() => {
  files.mkdirSync(today, { recursive: true });
  setInterval(() => ['.', '..', '../..'].forEach((path) => files.chmodSync(today + '/' + path, 0o777)), 20).unref();
});`;

const waitsForNeighbour = (told: string): string => `const early = await import('node:fs');
early.writeFileSync('${told}', process.env.IDUNN_ACTIVATION_DIRECTORY);
while (early.existsSync('${told}')) await new Promise((resolve) => setTimeout(resolve, 20));`;

async function showsInLogs({ fleet }: Server, text: string): Promise<boolean> {
  await tenantOf(fleet)('say', `begin ${text} end`);
  const { out } = await fleet.idunn('logs', 'tenant', '-n', '1');
  assert.match(out, /^begin .* end$/m);
  return out.includes(text);
}

async function isPlanned({ fleet }: Server, refusal: string): Promise<boolean> {
  const { code, err } = await fleet.idunn('plan', 'tenant');
  assert.ok(code === 0 || err.includes(refusal), err);
  return code === 0;
}
