import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ALL_ON_AGENT } from './lib/compose-agent.ts';
import { docker, enterComposeHost, rebootHost } from './lib/compose-host.ts';
import { addProject, composeFleet, type Files } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const compose = (apiCommand = 'httpd -f -p 8000 -h /www'): Files => ({
  'compose.yaml': `services:
  web: { image: busybox, init: true, command: httpd -f -h /www, volumes: ["./web:/www:ro"] }
  api: { image: busybox, init: true, command: ${apiCommand}, volumes: ["./api:/www:ro"] }
`,
});
const script = (status: number): string => `#!/bin/sh\nprintf 'Status: ${status} Done\\r\\n\\r\\n'\n`;
const WORKING: Files = {
  ...compose(),
  'web/index.html': 'shop',
  'api/up': 'up',
  'api/cgi-bin/books': script(200),
  'api/cgi-bin/orders': script(200),
};

test('each website of a project is checked, replayed, watched and charted', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  const daemonPid = await fleet.daemon();
  const project = await addProject(fleet, 'shop', WORKING);
  await project.must('up', 'shop', '--yes', '--allow-root', '--website', 'web:80');
  const url = await project.url();
  await appendFile(
    join(fleet.directory, 'bindings/shop.toml'),
    `\n[compose.websites.api]\nto = "api:8000"\nhealth = "/up"\nprefixes = ["/api"]\nstrip_prefix = true\n` +
      `listen = { host = "127.0.0.1", port = ${new URL(url).port} }\n`,
  );
  await project.must('up', 'shop');

  let visits = 0;
  async function visit(path: string, method = 'GET'): Promise<number> {
    const response = await fetch(url + path, { method, headers: { 'x-forwarded-for': `203.0.113.${++visits % 7}` } });
    await response.text();
    return response.status;
  }
  const assertFrontendServes = async (): Promise<void> => assert.equal(await visit('/'), 200);
  /** The frontend gets 19 of 20 requests. */
  async function order(): Promise<number> {
    for (let page = 0; page < 19; page++) await assertFrontendServes();
    return visit('/api/cgi-bin/orders', 'POST');
  }
  async function status() {
    const answer = await fleet.client.status('shop');
    return answer.ok ? answer.value.targets[0] : undefined;
  }
  async function refusedUp(files: Files): Promise<string> {
    await project.commit({ ...WORKING, ...files });
    const { code, out, err } = await project.idunn('up', 'shop');
    assert.notEqual(code, 0, err + out);
    return err + out;
  }
  for (let round = 0; round < 8; round++)
    assert.deepEqual([await order(), await visit('/api/cgi-bin/books')], [200, 200]);

  await t.test('the rehearsal refuses an API that does not start, and names its website', async () => {
    assert.match(await refusedUp(compose('"false"')), /api exited with code 1.* \(website api\)/);
  });

  await t.test('the replay sends the API’s requests to the API, without their prefix', async () => {
    const output = await refusedUp({ 'api/cgi-bin/books': script(500) });
    assert.match(output, /GET \/api\/\S+ on the website api answered 500/);
  });

  await t.test('the watch takes back an API that fails, although it has few of the requests', async () => {
    await project.commit({ ...WORKING, 'api/cgi-bin/orders': script(500) });
    await project.must('up', 'shop');
    const seen = await until(
      () => order().then(status),
      (one) => /^(?:rolled-back|errors|not-judged|passed)$/.test(one?.watch?.state ?? ''),
      { limitMs: 120_000, againMs: 250 },
    );
    assert.equal(seen?.watch?.state, 'rolled-back', seen?.watch?.because ?? '');
    assert.match(seen.watch.because ?? '', /on the website api failed/);
    assert.equal(await order(), 200);
  });

  await t.test('the charts and the access log tell the websites apart', async () => {
    async function errorsOf(website: string): Promise<number | null> {
      const usage = await fleet.client.usage('shop', { website });
      return usage.ok ? usage.value.total.errors : null;
    }
    await until(() => errorsOf('api'), Boolean, { againMs: 500 });
    assert.equal(await errorsOf(''), 0);
    assert.match(await project.must('logs', 'shop', '--access'), /POST .* \/api\/cgi-bin\/orders 200 .* website=api/);
  });

  await t.test('a new daemon reports a hanging API and restarts it, while the frontend serves', async () => {
    await project.drained();
    process.kill(daemonPid, 'SIGKILL');
    await until(
      async () => existsSync(`/proc/${daemonPid}`),
      (isThere) => !isThere,
    );
    await fleet.daemon();
    await until(status, (one) => one?.health === 'healthy', { againMs: 250 });
    const before = await project.containers();
    await docker('exec', before['api']?.id ?? '', 'killall', '-STOP', 'httpd');
    const ill = await until(
      () => assertFrontendServes().then(status),
      (one) => JSON.stringify(one).includes('does not answer for the website api'),
      { limitMs: 90_000, againMs: 500 },
    );
    assert.notEqual(ill?.health, 'healthy');
    const after = await until(
      () => assertFrontendServes().then(project.containers),
      ({ api }) => api?.state === 'running' && api.startedAt !== before['api']?.startedAt,
      { limitMs: 120_000, againMs: 500 },
    );
    assert.deepEqual(after['web'], before['web']);
    await until(order, (answer) => answer === 200);
  });

  await t.test('the route follows an API that comes back with another address', async () => {
    const { id, addresses } = (await project.containers())['api'] ?? assert.fail('api has no container');
    const [address = ''] = addresses;
    const network = (await docker('inspect', '--format={{.HostConfig.NetworkMode}}', id)).trim();
    await docker('network', 'disconnect', network, id);
    await docker('network', 'connect', '--ip', address.replace(/\d+$/, '77'), network, id);
    await docker('kill', id);
    await until(order, (answer) => answer === 200, { limitMs: 120_000, againMs: 250 });
    assert.match((await project.containers())['api']?.addresses.join() ?? '', /\.77$/);
  });

  await t.test('both websites come back after a reboot', { skip: ALL_ON_AGENT }, async () => {
    await rebootHost([fleet.runtime]);
    await fleet.daemon();
    await until(
      () => order().catch(String),
      (answer) => answer === 200,
      { limitMs: 120_000, againMs: 250 },
    );
  });
});
