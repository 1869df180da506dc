import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { IDUNN, makeFleet } from './lib/fleet.ts';
import { makeNetwork } from './lib/network.ts';
import { NO_NGINX, startNginx } from './lib/nginx.ts';
import { until } from './lib/until.ts';

const skip = spawnSync('unshare', ['--net', 'nft', 'list', 'tables']).status === 0 ? NO_NGINX : 'it needs root and nft';
const PAGE = new URL('../../docs/guides/server.md', import.meta.url);

test('route.firewall lets real packets through a firewall that drops the rest, whoever carries the route', {
  skip,
}, async (t) => {
  const fleet = await makeFleet(t);
  const { hub, inHub } = await makeNetwork(t);
  // Every command runs in the namespace, and so does a daemon that it starts.
  fleet.command = join(fleet.work, 'inside.mjs');
  const words = JSON.stringify(['env', ...inHub, process.execPath, IDUNN]);
  await writeFile(
    fleet.command,
    `process.execve('/usr/bin/env', [...${words}, ...process.argv.slice(2)], process.env);`,
  );
  const nft = async (line: string): Promise<string> =>
    (await promisify(execFile)('env', [...inHub, 'nft', line])).stdout;
  const nginx = await startNginx(t, { before: inHub });
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n${nginx.toml}`);
  const port = Number(new URL(fleet.url).port);
  const connects = (withinMs: number): Promise<boolean> =>
    new Promise((resolve) => {
      const socket = connect({ host: hub, port, timeout: withinMs });
      const end = (is: boolean) => () => (socket.destroy(), resolve(is));
      socket.on('connect', end(true)).on('timeout', end(false)).on('error', end(false));
    });
  const verdict = async (): Promise<string | undefined> => {
    const answer = await fleet.client.doctor();
    return answer.ok ? answer.value.checks.find(({ check }) => check === `allow 0.0.0.0:${port}`)?.verdict : undefined;
  };
  const documented = /```nft\n([^`]+)```/.exec(await readFile(PAGE, 'utf8'))?.[1] ?? '';

  await fleet.bind((text) => text.replace('[route]', '[route]\nfirewall = true'));
  const pid = await fleet.daemon();
  assert.match((await fleet.idunn('plan', 'ghostlight')).err, /an IP address that others reach/);
  await fleet.bind((text) => text.replace(/^listen = .*$/m, `listen = { host = "0.0.0.0", port = ${port} }`));
  await nft(documented.replace(/^.*meta mark.*\n/m, ''));
  const { outcome } = await fleet.up('ghostlight');
  assert.equal(outcome.outcome, 'admitted');
  const advice = new RegExp(`closes port ${port} of ghostlight[^]*nft insert rule inet filter input tcp dport ${port}`);
  assert.match(String(outcome.warnings), advice);
  for (const command of ['status', 'doctor']) assert.match((await fleet.idunn(command)).out, advice);
  assert.deepEqual([await connects(500), await verdict()], [false, 'bad'], 'an accept overrides no other table');
  assert.match((await fleet.idunn('status')).out, /driver {2}router carries it, nftables allows it: holds requests/);

  await nft(`flush ruleset\n${documented}`);
  assert.deepEqual([await connects(30_000), await verdict()], [true, 'good'], 'the allow is back after a flush');
  assert.doesNotMatch((await fleet.idunn('status')).out, advice);

  process.kill(pid, 'SIGKILL');
  await until(
    () => fleet.client.version(),
    ({ ok }) => !ok,
  );
  await nft(`flush ruleset\n${documented}`);
  assert.equal(await connects(500), false);
  await fleet.daemon();
  assert.equal(await connects(30_000), true, 'the next daemon writes the table, as after a reboot');

  await fleet.bind((text) => text.replace('[route]', '[route]\ndriver = "nginx"'));
  assert.equal((await fleet.up('ghostlight')).outcome.refusal?.code, 'route-driver-changed');
  assert.equal((await fleet.idunn('down', 'ghostlight')).code, 0);
  assert.deepEqual([await connects(500), await nft('list tables')], [false, 'table inet filter\n']);

  assert.equal((await fleet.up('ghostlight')).outcome.outcome, 'admitted');
  assert.match((await fetch(`http://${hub}:${port}/version`)).headers.get('server') ?? '', /nginx/);
  assert.equal((await fleet.idunn('plan', 'ghostlight')).code, 0, 'the listener of its own proxy is not in the way');
  assert.match((await fleet.idunn('doctor')).out, /good +driver nginx +carries ghostlight; version/);
  await nginx.stop();
  assert.match((await fleet.idunn('status')).out, /proxy-unreachable/);
  assert.match((await fleet.idunn('doctor')).out, /bad +route ghostlight +nginx does not answer/);
  await nginx.start();
  const removed = await fleet.idunn('fleet', 'remove', '--confirm', fleet.id);
  assert.equal(removed.code, 0, removed.err);
  assert.deepEqual([await nft('list tables'), existsSync(join(fleet.work, 'state'))], ['table inet filter\n', false]);
});
