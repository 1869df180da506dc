// A project is no more open than under Docker and the proxy that its file was written for (D5).
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const composeFile = (services: object) => ({ 'compose.yaml': JSON.stringify({ services }) });
const serving = (script: string) => ({
  image: 'busybox',
  init: true,
  command: ['sh', '-c', `mkdir /www; cd /www; ${script}; exec httpd -f -p 80 -h /www`],
});

test('a published port shows its client, and the firewall still closes it', { skip }, async (t) => {
  const [SERVER, CLIENT, PORT] = ['198.51.100.1', '203.0.113.9', 2525];
  for (const address of [SERVER, CLIENT]) execFileSync('ip', ['address', 'add', address, 'dev', 'lo']);
  const script = `mkdir cgi-bin; printf '#!/bin/sh\\necho; echo from $$REMOTE_ADDR' > cgi-bin/who; chmod +x */who`;
  const mail = { ...serving(script), ports: [`${PORT}:80`] };
  const fleet = await composeFleet(t);
  const project = await addProject(fleet, 'post', composeFile({ mail }));
  await fleet.daemon();
  await project.must('up', 'post', '--yes', '--allow-root', '--website', 'none', '--grant', `port:0.0.0.0:${PORT}`);

  function ask(host: string, localAddress: string): Promise<string> {
    const socket = connect({ host, port: PORT, localAddress, signal: AbortSignal.timeout(10_000) });
    socket.write('GET /cgi-bin/who HTTP/1.0\r\n\r\n');
    return text(socket).catch((error: NodeJS.ErrnoException) => String(error.code));
  }
  const answer = await until(
    () => ask(SERVER, CLIENT),
    (one) => one.includes('from'),
    { againMs: 250 },
  );
  assert.match(answer, /from .*203\.0\.113\.9\b/);
  assert.match(await ask('127.0.0.1', '127.0.0.1'), /from .*\.1\]?$/m);
  execFileSync('iptables', ['-I', 'INPUT', '-p', 'tcp', '--dport', String(PORT), '-j', 'DROP']);
  assert.equal(await ask(SERVER, CLIENT), 'ABORT_ERR');
});

test('a website on a public port shows its client', { skip }, async (t) => {
  const [STRANGER, NEIGHBOUR, SERVER] = ['203.0.113.10', '192.168.7.7', '198.51.100.2'];
  for (const address of [STRANGER, NEIGHBOUR, SERVER]) execFileSync('ip', ['address', 'add', address, 'dev', 'lo']);
  const rules = ['A:172.16.0.0/12', 'A:10.0.0.0/8', 'A:192.168.0.0/16', 'D:*'];
  const web = serving(`echo private > index.html; printf '%s\\n' '${rules.join("' '")}' > /etc/httpd.conf`);
  const fleet = await composeFleet(t);
  const project = await addProject(fleet, 'lan', composeFile({ web }));
  await fleet.daemon();
  await project.must('up', 'lan', '--yes', '--allow-root', '--website', 'web:80');
  const binding = join(fleet.directory, 'bindings/lan.toml');
  await writeFile(binding, (await readFile(binding, 'utf8')).replace('host = "127.0.0.1"', 'host = "0.0.0.0"'));
  await project.must('up', 'lan');

  const { port } = new URL(await project.url());
  async function statusFor(localAddress: string): Promise<number> {
    const [response] = await once(get({ host: SERVER, port, localAddress, agent: false }), 'response');
    return response.resume().statusCode;
  }
  assert.deepEqual(await Promise.all([NEIGHBOUR, STRANGER].map(statusFor)), [200, 403]);
});

test('Traefik’s prefixes hold as text, and a rule that the router lacks needs consent', { skip }, async (t) => {
  const labels = Object.entries({
    'services.app.loadbalancer.server.port': '80',
    'routers.all.rule': 'Host(`app.localhost`)',
    'routers.all.middlewares': 'slow',
    'middlewares.slow.ratelimit.average': '5',
    'routers.staff.rule': 'Host(`app.localhost`) && PathPrefix(`/staff`)',
    'routers.staff.middlewares': 'sso@file',
    'routers.help.rule': 'Host(`app.localhost`) && PathPrefix(`/help`)',
    'routers.help.middlewares': 'cut,put',
    'middlewares.cut.stripprefix.prefixes': '/help',
    'middlewares.put.addprefix.prefix': '/manual',
  }).map(([key, value]) => `traefik.http.${key}=${value}`);
  const web = {
    ...serving('mkdir manual; for page in index.html staff.php manual/faq; do echo $$page > $$page; done'),
    labels,
  };
  const fleet = await composeFleet(t);
  const project = await addProject(fleet, 'app', composeFile({ web }));
  await fleet.daemon();
  const asked = await project.idunn('up', 'app', '--yes', '--allow-root');
  assert.notEqual(asked.code, 0);
  assert.match(asked.out + asked.err, /--accept ignore:traefik:middleware:slow/);
  await project.must('up', 'app', '--yes', '--allow-root', '--accept', 'ignore:traefik:middleware:slow');

  async function visit(path: string): Promise<string> {
    const response = await fetch(new URL(path, await project.url()));
    const body = await response.text();
    return response.ok ? body.trim() : String(response.status);
  }
  assert.deepEqual(await Promise.all(['/', '/staff.php', '/help/faq'].map(visit)), ['index.html', '401', 'manual/faq']);
});

test('a UDP port that the firewall closes needs consent, and one that it closes later is an incident', {
  skip,
}, async (t) => {
  const close = (port: number) =>
    execFileSync('iptables', ['-I', 'INPUT', '-p', 'udp', `--dport=${port}`, '-j', 'DROP']);
  const fleet = await composeFleet(t);
  const game = { ...serving('true'), ports: ['5353:53/udp', '5454:54/udp'] };
  const project = await addProject(fleet, 'game', composeFile({ game }));
  await fleet.daemon();
  close(5353);
  const grants = [5353, 5454].flatMap((port) => ['--grant', `port:0.0.0.0:${port}/udp`]);
  const { out, err } = await project.idunn('up', 'game', '--yes', '--allow-root', '--website', 'none', ...grants);
  assert.deepEqual([...new Set((out + err).match(/--accept \S+/g))], ['--accept bypass-firewall:5353/udp'], out + err);
  await project.must('up', 'game', '--accept', 'bypass-firewall:5353/udp');

  close(5454);
  await project.must('down', 'game');
  await project.must('up', 'game');
  const incidents = async () => JSON.stringify(await fleet.client.incidents());
  await until(incidents, (one) => /firewall-bypassed.*bypass-firewall:5454/.test(one), { againMs: 500 });
});
