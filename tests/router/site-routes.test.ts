import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { RoutePort } from '@idunn/authority';
import { absent, digestJson, seen } from '@idunn/kernel';
import { contractOf, freePort } from '@idunn/router/testing';
import { NO_HAPROXY } from '../e2e/lib/haproxy.ts';
import { NO_NGINX, startNginx } from '../e2e/lib/nginx.ts';
import { haproxyRig } from './lib/haproxy.ts';
import { nginxRig } from './lib/nginx.ts';
import { eventually, gone, value } from './lib/rig.ts';
import { ask, NEVER, siteRig } from './lib/sites.ts';

const NOT_ROOT = process.geteuid?.() === 0 ? false : 'it takes root';
const CARRIERS: Record<string, { skip: string | false; open: (t: TestContext) => Promise<RoutePort | undefined> }> = {
  'the router': { skip: false, open: async () => undefined },
  HAProxy: { skip: NO_HAPROXY, open: async (t) => (await haproxyRig(t)).driver },
  nginx: { skip: NO_NGINX, open: async (t) => (await nginxRig(t)).driver },
};

/** It waits some seconds for late requests, so the last test sees it go. */
let replacedPid = 0;

test('the server outlives the daemon, and an upgrade replaces it without a failed request', async (t) => {
  const route = await contractOf();
  const { deploy, daemon, end, get, port } = await siteRig(t, route);
  const large = randomBytes(24_000_000);
  await deploy({ 'index.html': 'one', large });
  const first = value(await daemon().server.look());
  const begin = end();
  assert.equal((await get('/')).body, 'one');

  const download = await fetch(`http://127.0.0.1:${route.listen.port}/large`);
  const statuses = new Set<number>();
  begin('upgraded');
  await eventually('the route has moved', async () => {
    const read = await port.read(route.name);
    statuses.add((await get('/')).status);
    return read.kind === 'seen' && read.value.members[0]?.activation !== first.activation;
  });
  await deploy({ 'index.html': 'two' });
  assert.deepEqual([...statuses], [200]);
  assert.ok(large.equals(Buffer.from(await download.arrayBuffer())), 'a download spans upgrade and flip');
  replacedPid = first.pid;

  const second = value(await daemon().server.look());
  const afterReboot = end();
  process.kill(second.pid, 'SIGKILL');
  await gone(second.pid);
  afterReboot('upgraded');
  assert.equal((await get('/')).body, 'two');
});

for (const [name, { skip, open }] of Object.entries(CARRIERS)) {
  test(`${name} carries a site through a flip, the server's death and its withdrawal`, { skip }, async (t) => {
    const route = await contractOf({ prefixes: ['/app'], stripPrefix: true });
    const proxy = await open(t);
    const { plan, deploy, daemon, get, port } = await siteRig(t, route, proxy);
    assert.equal((await deploy({ 'index.html': 'one', 'app.0a1b2c3d.js': 'old' })).served, 'tx-1');
    const before = await port.read(route.name);
    assert.equal((await deploy({ 'index.html': 'two' })).served, 'tx-2');
    assert.deepEqual(await port.read(route.name), before, 'a flip changes no route');
    assert.equal((await get('/app/')).body, 'two');
    assert.equal((await get('/app?a=b')).headers.location, './app/?a=b');

    const { pid } = value(await daemon().server.look());
    process.kill(pid, 'SIGKILL');
    await gone(pid);
    await eventually('it serves again', async () => (await daemon().driver.served(plan)).kind === 'seen');
    assert.deepEqual(await daemon().driver.served(plan), seen('tx-2'));
    assert.equal((await get('/app/app.0a1b2c3d.js')).body, 'old');

    value(await daemon().driver.withdraw(plan.target, plan));
    assert.deepEqual(await port.read(route.name), absent);
    assert.equal(daemon().routes.routeOf(plan.target), null);
  });
}

test('a taken address is refused before the flip, and a check leaves no route', async (t) => {
  const route = await contractOf();
  const { seal, daemon, port } = await siteRig(t, route);
  const release = seal({ a: 'a' });
  value(await daemon().driver.install(release, NEVER));
  const squatter = createServer().listen(route.listen.port, '127.0.0.1');
  await once(squatter, 'listening');
  const checked = await daemon()
    .driver.check(release, NEVER)
    .finally(() => squatter.close());
  assert.equal(checked.ok || checked.refusal.code, 'route-listener-unavailable');
  value(await daemon().driver.check(release, NEVER));
  value(await port.stage('other', { ...route, name: 'other' }, []));
});

test('a site does not take its route back from a service', async (t) => {
  const route = await contractOf();
  const { plan, deploy, daemon, port } = await siteRig(t, route);
  await deploy({ a: 'a' });
  const backend = { host: '127.0.0.1', port: await freePort() };
  const service = { incarnation: `shop@${digestJson('service')}`, activation: 'act-1', backend } as const;
  value(await port.publish(value(await port.stage(plan.target, route, [service]))));
  const served = await daemon().driver.serve(plan);
  assert.equal(served.ok || served.refusal.code, 'site-route-taken');
});

test('under root the server is nobody, and names the directory that stops it', { skip: NOT_ROOT }, async (t) => {
  const { directory, seal, daemon } = await siteRig(t, await contractOf());
  const release = seal({ a: 'a' });
  value(await daemon().driver.install(release, NEVER));
  chmodSync(join(directory, 'www'), 0o700);
  const checked = await daemon().driver.check(release, NEVER);
  assert.match(checked.ok ? '' : checked.refusal.reason, /user 65534, may not pass through .*\/www\.$/);
  const status = readFileSync(`/proc/${value(await daemon().server.look()).pid}/status`, 'utf8');
  for (const line of [/^Uid:(\t65534){4}$/m, /^Gid:(\t65534){4}$/m, /^Groups:\s*$/m, /^CapPrm:\t0+$/m]) {
    assert.match(status, line);
  }
});

test('the documented server block serves a site without a route', { skip: NO_NGINX }, async (t) => {
  const { directory, deploy } = await siteRig(t, null);
  const page = readFileSync(new URL('../../docs/guides/static.md', import.meta.url), 'utf8');
  const port = await freePort();
  const http = (/```nginx\n([^`]+)```/.exec(page)?.[1] ?? '')
    .replace('listen 80;', `listen 127.0.0.1:${port};`)
    .replaceAll(/\/srv\/shop(\S+);/g, `"${directory}/www$1";`);
  const carry = { source: join(directory, 'site.json'), destination: 'config.json' };
  await startNginx(t, { http });
  for (const word of ['one', 'two']) {
    writeFileSync(carry.source, `"${word}"`);
    await deploy({ 'index.html': word, '.env': 'private' }, { carry });
    assert.equal((await ask(port, '/')).body, word);
    assert.equal((await ask(port, '/config.json')).body, `"${word}"`);
  }
  assert.equal((await ask(port, '/.env')).status, 404);
});

test('the server that was replaced exits by itself', () => gone(replacedPid));
