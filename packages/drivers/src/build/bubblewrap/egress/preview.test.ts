import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer, type IncomingMessage, request } from 'node:http';
import { type AddressInfo, isIP, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import type { NetworkProfile } from '@idunn/config';
import type { Resolver } from '@idunn/release';
import { previewWay } from './preview.ts';
import { openEgress } from './proxy.ts';
import { upstreamOf } from './upstream.ts';

const PUBLIC = '198.51.100.7';
const answering = (...addresses: readonly string[]): Resolver => ({
  resolve: async () => addresses.map((address) => ({ address, family: isIP(address) })),
  ownAddresses: () => ['198.51.100.1', '2001:db8::1'],
});
const profile = (port: number, isOpen = true): NetworkProfile => ({
  name: 'preview',
  hosts: ['listed.test', 'mirror.test'].map((host) => ({ host, port })),
  connections: 8,
  maxBytes: 1_000_000,
  preview: { isOpen, mirrors: [{ host: 'mirror.test', port }] },
});

// This test only decides. It opens no connection.
test('a preview reaches public hosts, listed private ones, and on this machine only a mirror', async () => {
  const reached = async (addresses: readonly string[], port = 443, isOpen = true) => {
    const hosts = ['any', 'listed', 'mirror'];
    const ways = hosts.map((host) =>
      previewWay(profile(port, isOpen), { host: `${host}.test`, port }, null, answering(...addresses)),
    );
    return (await Promise.all(ways)).flatMap((way, at) => (way === null ? [] : hosts[at])).join();
  };
  for (const address of [PUBLIC, '2001:db8::7', '64:ff9b::c633:6407']) {
    assert.equal(await reached([address]), 'any,listed,mirror', address);
  }
  assert.equal(await reached([PUBLIC], 25), 'listed,mirror');
  assert.equal(await reached([PUBLIC], 443, false), 'listed,mirror');
  assert.equal(await reached([]), '');
  for (const address of ['10.1.2.3', '100.64.0.1', '169.254.1.1', 'fe80::1', 'fd00::7', '::ffff:192.168.0.1']) {
    assert.equal(await reached([PUBLIC, address]), 'listed,mirror', address);
  }
  const loopback = ['127.9.9.9', '0.0.0.0', '::', '::1', '::ffff:7f00:1', '64:ff9b::7f00:1'];
  for (const address of [...loopback, '198.51.100.1', '::ffff:198.51.100.1', '2001:db8:0::1']) {
    assert.equal(await reached([PUBLIC, address]), 'mirror', address);
  }
});

test('the operator’s proxy is chosen by the scheme, except for NO_PROXY', () => {
  const environment = { HTTPS_PROXY: 'proxy.test:8080', no_proxy: 'a.test, .b.test' };
  const hosts = ['a.test', 'x.b.test', 'xa.test'].map((host) => upstreamOf(environment, 'https', host)?.host);
  assert.deepEqual(hosts, [undefined, undefined, 'proxy.test:8080']);
  assert.equal(upstreamOf(environment, 'http', 'xa.test'), null);
});

/** A server that is also a proxy, whose tunnels only echo. `asked` lists its requests. */
async function serve(t: TestContext) {
  const asked: string[] = [];
  const note = ({ method, url, headers }: IncomingMessage) =>
    asked.push(`${method} ${url} ${headers['proxy-authorization'] ?? ''}`.trim());
  const server = createServer((incoming, answer) => answer.end(String(note(incoming))));
  server.on('connect', (incoming: IncomingMessage, socket: Socket) => {
    note(incoming);
    socket.on('error', () => {}).write(`HTTP/1.1 ${incoming.url?.startsWith('denied') ? 403 : 200} X\r\n\r\n`);
    socket.pipe(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return { asked, port: (server.address() as AddressInfo).port };
}

async function open(t: TestContext, port: number, environment: Record<string, string>, resolver: Resolver) {
  const directory = await mkdtempDisposable('/tmp/idunn-egress-');
  const egress = await openEgress(directory.path, profile(port), () => {}, environment, resolver);
  t.after(() => egress.close().then(() => directory.remove()));
  const send = (method: string, path: string) => request({ socketPath: egress.socket, method, path, agent: false });
  return {
    get: async (url: string): Promise<number | undefined> => {
      const [answer] = (await once(send('GET', url).end(), 'response')) as [IncomingMessage];
      await text(answer);
      return answer.statusCode;
    },
    echo: async (place: string): Promise<string> => {
      const [answer, socket] = (await once(send('CONNECT', place).end(), 'connect')) as [IncomingMessage, Socket];
      if (answer.statusCode === 200) socket.write('hello');
      const said = answer.statusCode === 200 ? await once(socket, 'data') : answer.statusCode;
      socket.destroy();
      return String(said);
    },
  };
}

test('the proxy connects to the address that it judged, and to no other name of it', async (t) => {
  const { asked, port } = await serve(t);
  const { get, echo } = await open(t, port, {}, answering('127.0.0.1'));
  assert.equal(await get(`http://mirror.test:${port}/a`), 200);
  assert.equal(await get(`http://listed.test:${port}/b`), 403);
  assert.equal(await echo(`listed.test:${port}`), '403');
  assert.deepEqual(asked, ['GET /a']);
});

test('a step goes through the operator’s proxy, and cannot ask it for anything else', async (t) => {
  const { asked, port } = await serve(t);
  const { get, echo } = await open(t, 1, { ALL_PROXY: `http://a:b%40@127.0.0.1:${port}` }, answering(PUBLIC));
  assert.equal(await get('http://any.test/a'), 200);
  assert.equal(await echo('any.test:443'), 'hello');
  await assert.rejects(echo('denied.test:443'));
  assert.equal(await echo(`127.0.0.1:${port}`), '403');
  const lines = ['GET http://any.test/a', 'CONNECT any.test:443', 'CONNECT denied.test:443'];
  assert.deepEqual(
    asked,
    lines.map((line) => `${line} Basic ${btoa('a:b@')}`),
  );
});
