import assert from 'node:assert/strict';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { after, type TestContext, test } from 'node:test';
import { contractOf, memberAt, startRawBackend, wire } from '@idunn/router/testing';
import { rig } from './lib/rig.ts';

const router = await rig({ after });
const pid = await router.pid();

/** What one exchange does is its own: the process that carries all others is the same one afterwards. */
const stands = async (): Promise<void> => assert.equal(await router.pid(), pid);

async function served(t: TestContext, handler: Parameters<typeof startRawBackend>[1]): Promise<number> {
  const backend = await startRawBackend('one', handler);
  t.after(() => backend.close());
  return serve(backend.member);
}

/** A service that answers each connection with these bytes, once it has read something. */
async function saying(t: TestContext, answer: string): Promise<number> {
  const server = createServer((socket: Socket) => {
    socket.on('error', () => undefined).once('data', () => socket.end(answer, 'latin1'));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  return serve(memberAt('wire', (server.address() as AddressInfo).port));
}

let routes = 0;
async function serve(member: ReturnType<typeof memberAt>): Promise<number> {
  const contract = await contractOf({ name: `route-${++routes}` });
  await router.serve(contract, [member]);
  return contract.listen.port;
}

const OFFER = 'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAEAAEAA\r\n';

test('a POST that offers another protocol ahead of its body is answered, and so is what follows', async (t) => {
  const port = await served(t, (request, response) => {
    assert.deepEqual([request.headers.upgrade, request.headers['http2-settings']], [undefined, undefined]);
    let body = '';
    request.setEncoding('utf8').on('data', (chunk: string) => {
      body += chunk;
    });
    request.on('end', () => response.end(`[${body}]`));
  });
  for (const upgrade of [OFFER, 'Connection: Upgrade\r\nUpgrade: websocket\r\n']) {
    const client = await wire(port);
    client.write(`POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 7\r\n${upgrade}\r\n`);
    await router.pid();
    client.write('{"n":1}');
    await client.until('[{"n":1}]');
    client.write('GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
    assert.match(await client.ended(), /\[\]/);
  }
  await stands();
});

test('an upgrade and a CONNECT behind another request wait for their turn', async (t) => {
  const backend = await startRawBackend('one', (_request, response) => void setImmediate(() => response.end('plain')));
  backend.server.on('upgrade', (_request, socket) => {
    socket.end('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\nchanged');
  });
  t.after(() => backend.close());
  const port = await serve(backend.member);
  const get = 'GET / HTTP/1.1\r\nHost: x\r\n\r\n';
  const upgrade = await wire(port);
  upgrade.write(`${get}${get}GET / HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n`);
  assert.match(await upgrade.ended(), /plain[^]*plain[^]* 101 [^]*changed$/);
  for (const body of ['', 'Content-Length: 3\r\n']) {
    const connect = await wire(port);
    connect.write(`${get}CONNECT x:80 HTTP/1.1\r\nHost: x:80\r\n${body}\r\n`);
    assert.match(await connect.ended(), /plain[^]*HTTP\/1\.1 501 /);
  }
  await stands();
});

test('answers ahead of the answer pass as they are, whatever they say', async (t) => {
  const hints =
    'HTTP/1.1 103 Early Hints\r\nLink: </a.css>; rel=preload; as=style, </b.js>; rel=preload\r\n' +
    'Link: </c d>; title="x, y"\r\nX-More: 1\r\n\r\n';
  const port = await saying(
    t,
    `${hints}HTTP/1.1 104 Upload Resumption Supported\r\nLocation: /u/1\r\n\r\n` +
      'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok',
  );
  const client = await wire(port);
  client.write('GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
  const answer = await client.ended();
  assert.ok(answer.startsWith(hints), answer);
  assert.match(answer, /HTTP\/1\.1 104 [^]*Location: \/u\/1\r\n\r\nHTTP\/1\.1 200 OK\r\n[^]*ok$/);
  await stands();
});

test('a header keeps its bytes when its body is slow to come, both ways', async (t) => {
  const port = await served(t, (request, response) => {
    response.writeHead(200, { 'X-Heard': request.headers['x-said'] ?? '' }).write(new Uint8Array());
    request.once('data', () => response.end('done'));
  });
  const client = await wire(port);
  client.write('POST / HTTP/1.1\r\nHost: x\r\nX-Said: caf\xe9\r\nContent-Length: 1\r\n\r\n');
  assert.match(await client.until('\r\n\r\n'), /\r\nX-Heard: caf\xe9\r\n/);
  client.write('a');
  await client.until('done');
  client.socket.destroy();
});

test('a request without a body is not sent in chunks, whatever its method', async (t) => {
  const port = await served(
    t,
    ({ headers }, response) =>
      void response.end(JSON.stringify([headers['transfer-encoding'], headers['content-length']])),
  );
  for (const method of ['PROPFIND', 'REPORT', 'POST']) {
    const client = await wire(port);
    client.write(`${method} / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`);
    assert.match(await client.ended(), /\[null,"0"\]/, method);
  }
});

test('an answer that could not be sent on as it is costs nothing but its reason, or is told as lost', async (t) => {
  const odd = await saying(t, 'HTTP/1.1 200 O\x01K\r\nContent-Length: 2\r\n\r\nok');
  assert.match(await talk(odd), /^HTTP\/1\.1 200 OK\r\n[^]*ok$/);
  const none = await saying(t, 'HTTP/1.1 099 O\x01\r\nContent-Length: 2\r\n\r\nok');
  assert.match(await talk(none), /^HTTP\/1\.1 502 Bad Gateway\r\n[^]*backend-answer-lost/);
  await stands();
});

async function talk(port: number): Promise<string> {
  const client = await wire(port);
  client.write('GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
  return client.ended();
}

test('requests of one connection reach the service one after the other', async (t) => {
  const order: string[] = [];
  const port = await served(t, (request, response) => {
    order.push(`${request.url}`);
    setImmediate(() => {
      order.push(`${request.url} answered`);
      response.end('done');
    });
  });
  const client = await wire(port);
  client.write(
    'POST /1 HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\naGET /2 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n',
  );
  await client.ended();
  assert.deepEqual(order, ['/1', '/1 answered', '/2', '/2 answered']);
});
