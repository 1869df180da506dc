import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet, type Files } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const udpServer = (answer: string): Files => ({
  'compose.yaml': `services:
  game:
    image: node
    init: true
    ports: ["5300:53/udp"]
    command:
      - node
      - -e
      - |
        const socket = dgram.createSocket('udp4').bind(53);
        socket.on('message', (_, from) => socket.send('${answer}', from.port, from.address));
`,
});

/** Returns the answer, or the code of the error. */
async function askByUdp(address: string): Promise<string> {
  await using socket = createSocket('udp4');
  socket.connect(5_300, address, () => socket.send('?'));
  const answer = once(socket, 'message', { signal: AbortSignal.timeout(2_000) });
  return await answer.then(
    ([bytes]) => String(bytes),
    (error: { code: string }) => error.code,
  );
}

const whenAnswered = (expected: string): Promise<string> =>
  until(
    () => askByUdp('127.0.0.1'),
    (answer) => answer === expected,
  );

test('a UDP port opens only where it is granted, follows a deployment, and closes with down', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'game', udpServer('one'));
  await project.firstUp();
  await whenAnswered('one');
  assert.equal(await askByUdp('127.0.0.2'), 'ECONNREFUSED');
  await project.commit(udpServer('two'));
  assert.doesNotMatch(await project.must('up', 'game'), /not rehearsed:/);
  await whenAnswered('two');
  await project.must('down', 'game');
  assert.equal(await askByUdp('127.0.0.1'), 'ECONNREFUSED');
});

const inHostNetwork = (prepare: string): Files => ({
  'compose.yaml': `services:
  web:
    image: busybox
    init: true
    network_mode: host
    volumes: ["www:/www"]
    command: [sh, -ec, '${prepare}; exec httpd -f -p 8100 -h /www']
volumes: { www: {} }
`,
});

test('a website in the machine’s network is routed, and tried on a copy beside itself', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'site', inHostNetwork('echo one >> /www/index.html'));
  const firstUp = ['up', 'site', '--yes', '--allow-root', '--website', 'web:8100'];
  const refused = await project.idunn(...firstUp);
  assert.match(refused.err + refused.out, /--grant host:network/);
  await project.must(...firstUp, '--grant', 'host:network');

  await project.commit(inHostNetwork('echo two >> /www/index.html'));
  await project.must('up', 'site');
  await project.commit(inHostNetwork('echo broken >> /www/index.html; exit 7'));
  assert.match((await project.idunn('up', 'site')).out, /rehearsal of site failed: web exited with code 7/);
  for (const url of [await project.url(), 'http://127.0.0.1:8100'])
    assert.equal(await (await fetch(url)).text(), 'one\ntwo\n');
});
