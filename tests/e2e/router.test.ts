import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pairIn } from '../router/lib/certificates.ts';
import { askOn, sessionWith } from '../router/lib/http2-client.ts';
import { gone, rig, value } from '../router/lib/rig.ts';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { NO_RELEASE, releasedRouter } from './lib/released.ts';

/** As a gRPC server: only HTTP/2, and no page. */
const SERVER = `require('node:http2').createServer((request, response) => {
  response.writeHead(request.method === 'POST' ? 200 : 415).end('first');
}).listen(Number(process.argv[2]), '127.0.0.1');
`;

test('the router of a fleet', async (t) => {
  const fleet = await makeFleet(t);

  await t.test('a daemon replaces a router of the release that it finds running', { skip: NO_RELEASE }, async (t) => {
    const released = (await rig(t, { start: false })).another(fleet.id, {
      program: releasedRouter(fleet.work),
      build: 'unknown',
      controlSocket: join(fleet.runtime, 'router.sock'),
      stateFile: join(fleet.work, 'state/router.json'),
      logFile: join(fleet.work, 'logs/router.log'),
    });
    const { pid } = value(await released.ensure());
    released.close();
    await fleet.daemon();
    await gone(pid);
  });
  if (NO_RELEASE !== false) await fleet.daemon();

  await t.test('a service of HTTP/2 is deployed with limits, and switched under one client connection', async (t) => {
    const port = Number(new URL(fleet.url).port) + 19;
    const { certificate, key } = pairIn(fleet.work);
    await addAttended(fleet, {
      target: 'calls',
      files: { 'server.cjs': SERVER },
      service: `interpreter = "node"
path = "server.cjs"
args = [{ slot = "endpoint-port" }]
protocol = "h2c"
routed = true`,
      health: 'kind = "tcp"\ninterval_ms = 100',
      interpreter: { name: 'node', path: realpathSync(process.execPath) },
      port,
      route: `tls = { certificate = "${certificate}", key = "${key}" }\nlimits = { body_bytes = 5, connections = 2 }`,
    });
    const planned = await fleet.idunn('plan', 'calls');
    assert.match(planned.out + planned.err, /HTTP\/2 to the service, bodies up to 5 .*at most 2 connections/);
    assert.equal((await fleet.up('calls')).code, 0);
    const session = sessionWith(port);
    t.after(() => session.destroy());
    assert.equal((await askOn(session, {}, 'short')).body, 'first');
    assert.equal((await askOn(session, { 'content-length': 6 }, 'longer')).status, 413);
    await fleet.edit('calls/server.cjs', (text) => text.replace('first', 'second'));
    assert.equal((await fleet.up('calls')).code, 0);
    assert.equal((await askOn(session, {}, 'short')).body, 'second');
  });
});
