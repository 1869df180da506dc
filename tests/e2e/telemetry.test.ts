import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const read = (file: string) => readFile(join(ROOT, file), 'utf8');
const promtool = (words: string[], input = '') =>
  execFileSync('promtool', words, { input, cwd: ROOT, encoding: 'utf8', stdio: 'pipe' });
const namesIn = (text: string) =>
  new Set([...text.matchAll(/\bidunn_[a-z_]+/g)].map(([name]) => name.replace(/_(?:bucket|sum|count)$/, '')));

const SERVER = `require('node:http').createServer((request, response) => {
  response.statusCode = request.url === '/broken' ? 500 : 200;
  setTimeout(() => response.end(String(process.pid)), request.url === '/slow' ? 300 : 0);
}).listen(Number(process.argv[2]), '127.0.0.1');
`;

test('each alert fires on its trouble, and none on a quiet fleet', async () => {
  promtool(['test', 'rules', 'monitoring/alerts.test.yml']);
  const tested = await read('monitoring/alerts.test.yml');
  for (const [, alert] of (await read('monitoring/alerts.yml')).matchAll(/alert: (\w+)/g)) {
    assert.ok(tested.includes(`"${alert}"`), `${alert} is not tested`);
  }
});

test('metrics and traces of a real fleet', async (t) => {
  const fleet = await makeFleet(t);
  const port = Number(new URL(fleet.url).port) + 20;
  const exports: { url: unknown; token: unknown; body: Buffer }[] = [];
  let status = 200;
  const receiver = createServer((request, response) => {
    void buffer(request).then((body) => {
      exports.push({ url: request.url, token: request.headers.authorization, body });
      return response.writeHead(status).end();
    });
  }).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  t.after(() => receiver.close().closeAllConnections());
  const tokenFile = join(fleet.directory, 'token');
  await writeFile(tokenFile, 'sesame\r\n', { mode: 0o600 });
  await appendFile(
    join(fleet.directory, 'fleet.toml'),
    `\n[telemetry]\nmetrics_listen = { port = ${port + 8} }\notlp_token_file = "${tokenFile}"\n` +
      `otlp_endpoint = "http://127.0.0.1:${(receiver.address() as AddressInfo).port}/"\n`,
  );
  await addAttended(fleet, {
    target: 'web',
    files: { 'server.cjs': SERVER },
    service:
      'path = "server.cjs"\ninterpreter = "node"\nargs = [{ slot = "endpoint-port" }]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/health"\ninterval_ms = 100',
    interpreter: { name: 'node', path: process.execPath },
    port,
    endpoint: `from_port = ${port + 1}\nto_port = ${port + 6}`,
  });
  await fleet.daemon();
  const { outcome } = await fleet.up('web');
  const ask = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
  const scrape = async () => (await fetch(`http://127.0.0.1:${port + 8}/metrics`)).text();
  const value = (text: string, series: string) => Number(new RegExp(`^${series}.* (\\S+)$`, 'm').exec(text)?.[1]);

  await t.test('the trace of a deployment has its id and its phases', async () => {
    const id = Buffer.from(outcome.transaction?.slice('tx-'.length) ?? '', 'hex');
    const sent = await until(
      () => exports.find(({ body }) => body.includes(id) && body.includes('deploy web')),
      (found) => found !== undefined,
    );
    assert.deepEqual([sent?.url, sent?.token], ['/v1/traces', 'Bearer sesame']);
    assert.ok(sent?.body.includes('route-observed'));
  });

  await t.test('requests, refusals and restarts are counted, and doctor tells of a lost trace', async () => {
    const [pid] = await Promise.all([ask('/slow'), ask('/broken')]);
    await fleet.client.releases('nobody');
    const before = await scrape();
    assert.equal(value(before, 'idunn_restarts_total{target="web"'), 0);
    assert.equal(value(before, 'idunn_route_server_errors_total{target="web"'), 1);
    assert.equal(value(before, 'idunn_refusals_total{code="target-unknown",by="api"'), 1);
    const all = value(before, 'idunn_route_latency_seconds_count{target="web"');
    assert.ok(value(before, 'idunn_route_latency_seconds_bucket{target="web".*le="0.25"') < all);
    assert.equal(value(before, 'idunn_route_latency_seconds_bucket{target="web".*le="\\+Inf"'), all);
    assert.ok(value(before, 'idunn_phase_seconds_count{phase="sealed"') >= 1);

    status = 401;
    process.kill(Number(pid), 'SIGKILL');
    await until(scrape, (text) => value(text, 'idunn_restarts_total{target="web"') === 1);
    const traces = async () => {
      const doctor = await fleet.client.doctor();
      return doctor.ok ? doctor.value.checks.find(({ check }) => check === 'traces') : undefined;
    };
    assert.match((await until(traces, (check) => check?.verdict === 'bad'))?.detail ?? '', /Unauthorized/);
    assert.equal((await fetch(`http://127.0.0.1:${port + 8}/v1/status`)).status, 404);
  });

  await t.test('Prometheus reads them; the docs name all; alerts and dashboard name no others', async () => {
    const text = await scrape();
    promtool(['check', 'metrics'], text);
    const served = namesIn(text);
    assert.deepEqual(namesIn(await read('docs/reference/metrics.md')), served);
    const dashboard = await read('monitoring/dashboard.json');
    for (const name of namesIn(dashboard + (await read('monitoring/alerts.yml')))) assert.ok(served.has(name), name);
    const { panels } = JSON.parse(dashboard) as { panels: { targets: { expr: string }[] }[] };
    const rules = panels
      .flatMap(({ targets }) => targets)
      .map(({ expr }, n) => ({ record: `query${n}`, expr: expr.replaceAll(/\$__\w+/g, '5m') }));
    const file = join(fleet.work, 'queries.json');
    await writeFile(file, JSON.stringify({ groups: [{ name: 'dashboard', rules }] }));
    assert.match(promtool(['check', 'rules', file]), /SUCCESS: [1-9]\d rules/);
  });
});
