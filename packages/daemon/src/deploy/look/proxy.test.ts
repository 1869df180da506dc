import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect, type Server } from 'node:net';
import type { Duplex } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { copyAddresses } from './addresses.ts';
import { proxyUpgrade } from './proxy.ts';
import type { CopyDestination, LiveSite } from './sites.ts';

const MESSAGE = Buffer.alloc(8_000_000);
const UPGRADE = 'connection: Upgrade\r\nupgrade: websocket\r\n\r\n';
const origin = 'http://copy.localhost';
const site = { origin: 'https://shop.example', authorities: ['shop.example'], websites: [] } as unknown as LiveSite;
const exchange = { site, origin, addresses: copyAddresses([site], [origin]), cookieDomain: null };

async function connectTo(t: TestContext, server: Server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  t.after(() => void socket.destroy());
  return socket;
}

/** Both ends of a WebSocket through the proxy, after the handshake. */
async function openWebSocket(t: TestContext): Promise<Record<'browser' | 'app', Duplex>> {
  const [appServer, proxy] = [createServer(), createServer()];
  const destination = { url: '/', strippedPrefix: '' } as CopyDestination;
  const connection = { ...exchange, destination, socket: await connectTo(t, appServer) };
  proxy.on('upgrade', (request, socket, head) => proxyUpgrade(request, socket, head, connection));
  const browser = await connectTo(t, proxy);
  browser.allowHalfOpen = true;
  browser.write(`GET / HTTP/1.1\r\nhost: copy.localhost\r\n${UPGRADE}`);
  const [, app] = (await once(appServer, 'upgrade')) as [unknown, Duplex];
  t.after(() => void app.destroy());
  app.write(`HTTP/1.1 101 Switching Protocols\r\n${UPGRADE}`);
  await once(browser, 'readable');
  assert.match(String(browser.read()), /^HTTP\/1.1 101 /);
  return { browser, app };
}

/** A slow reader leaves the last bytes waiting in the proxy. */
async function readSlowly(socket: Duplex): Promise<number> {
  let bytes = 0;
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    bytes += chunk.length;
    await pause(1);
  }
  return bytes;
}

for (const [first, second] of [
  ['app', 'browser'],
  ['browser', 'app'],
] as const) {
  test(`a WebSocket loses no byte in either direction if the ${first} closes first`, async (t) => {
    const ends = await openWebSocket(t);
    ends[first].end(MESSAGE);
    assert.equal(await readSlowly(ends[second]), MESSAGE.length);
    ends[second].end(MESSAGE);
    assert.equal(await readSlowly(ends[first]), MESSAGE.length);
  });
}
