import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { connect, createServer as createTlsServer } from 'node:tls';
import { promisify } from 'node:util';
import * as grpc from '@grpc/grpc-js';
import { acmeFiles, type PendingChallenge } from '@idunn/router';
import { ask, contractOf, freePort, memberAt, textOf, wire } from '@idunn/router/testing';
import { WebSocket, WebSocketServer } from 'ws';
import { FOR_A, FOR_B, pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { type Machine, machine, refusalOf, service } from './lib/region.ts';
import { eventually, value } from './lib/rig.ts';
import { orderFor } from './lib/share.ts';
import { startStreamBackend } from './lib/tcp-backend.ts';

const [home, edge] = await Promise.all([machine({ after }, 'home'), machine({ after }, 'edge')]);
const tls = { certificates: [pairIn(home.directory)] };

async function problemsOf(name: string): Promise<readonly string[]> {
  const problems = await edge.traffic.problems();
  assert.equal(problems.kind, 'seen');
  return problems.value.flatMap(({ service, refusal }) => (service === name ? [refusal.code] : []));
}

test('the service sees a request that was passed on as it sees one at home', async () => {
  const backend = await home.backend('one', (_, response, body) => response.end(body));
  const more = { prefixes: ['/shop'], stripPrefix: true, trustedProxies: [] } as const;
  const web = await service([home, edge], backend.member, more);
  const headers = { Host: 'shop.example', 'X-Forwarded-For': '192.0.2.1', Cookie: 'c'.repeat(16_100) };
  const body = 'b'.repeat(3_000_000);
  for (const on of [home, edge]) {
    assert.ok((await ask(web.port(on), { method: 'POST', path: '/shop/cart?a', headers, body })).body === body);
  }
  const [atHome, passed] = backend.seen;
  assert.equal(passed?.url, '/cart?a');
  assert.equal(passed.headers['x-forwarded-for'], '127.0.0.1');
  assert.deepEqual(passed.headers, { ...atHome?.headers, 'x-forwarded-port': String(web.port(edge)) });
});

test('R6: the home’s share divides the requests that are passed on, and ends with another home', async () => {
  const [old, canary, moved] = [await home.backend('old'), await home.backend('canary'), await edge.backend('moved')];
  const web = await service([home, edge], old.member);
  const share = () => home.driver.share(web.contract(home).name, orderFor(canary.member, { isKept: true }));
  value(await share());
  await web.point(home, 1, home, true);
  assert.equal((await ask(web.port(edge))).body, 'canary');

  await web.point(edge, 2, edge);
  await web.point(home, 2, edge);
  await web.serve(edge, [moved.member]);
  assert.equal((await ask(web.port(home))).body, 'moved');
  assert.equal((await share()).ok, false);
});

test('a further website is passed on to its own backend, and waits for a move', async () => {
  const [shop, admin] = [await home.backend('shop'), await home.backend('admin')];
  const member = { ...shop.member, websites: { admin: admin.member.backend } };
  const web = await service([home, edge], member, async () => {
    const listen = { host: '127.0.0.1', port: await freePort() };
    const place = { listen, names: [], tls: null, redirect: null, prefixes: ['/admin'], stripPrefix: true } as const;
    return { websites: [{ name: 'admin', ...place }] };
  });
  const askAdmin = (on: Machine) => ask(web.contract(on).websites?.[0]?.listen.port ?? 0, { path: '/admin/admin' });
  assert.deepEqual([(await ask(web.port(edge))).body, (await askAdmin(edge)).body], ['shop', 'admin']);
  assert.partialDeepStrictEqual(admin.seen[0], { url: '/admin', headers: { 'x-forwarded-prefix': '/admin' } });

  await web.leave(home, 1);
  const held = askAdmin(home);
  await web.point(edge, 2, edge, true);
  await web.point(home, 2, edge, true);
  await web.serve(edge, [member]);
  assert.equal((await held).body, 'admin');
});

test('TLS and HTTP/2 end at the machine that the client reached', async (t) => {
  const backend = await home.backend('one');
  const web = await service([home, edge], backend.member, { tls });
  const session = sessionWith(web.port(edge));
  t.after(() => session.destroy());
  assert.equal((await askOn(session, {}, 'a body')).body, 'one');
  assert.equal(backend.seen[0]?.headers['x-forwarded-proto'], 'https');
  assert.equal(backend.seen[0].headers.via, '2 idunn');
});

test('gRPC: calls, failed ones and streams pass, and a refusal of the home is one of gRPC', async (t) => {
  const encode = (text: string): Buffer => Buffer.from(text);
  const server = new grpc.Server();
  const say: grpc.handleUnaryCall<string, string> = ({ request }, answer) =>
    request === 'fail' ? answer({ code: grpc.status.NOT_FOUND, details: 'nobody' }) : answer(null, `${request}!`);
  const chat: grpc.handleBidiStreamingCall<string, string> = (call) =>
    void call.on('data', (text: string) => call.write(`${text}!`)).on('end', () => call.end());
  server.register('/Echo/Say', say, encode, String, 'unary');
  server.register('/Echo/Chat', chat, encode, String, 'bidi');
  const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', grpc.ServerCredentials.createInsecure());
  t.after(() => server.forceShutdown());
  const echo = await service([home, edge], memberAt('one', port), { tls, serviceProtocol: 'h2c' });
  const client = new grpc.Client(
    `ipv4:127.0.0.1:${echo.port(edge)}`,
    grpc.credentials.createSsl(encode(FOR_A.certificate)),
    {
      'grpc.ssl_target_name_override': 'a.example.org',
      'grpc.enable_http_proxy': 0,
    },
  );
  t.after(() => client.close());
  const call = (text: string) =>
    new Promise((resolve, reject) =>
      client.makeUnaryRequest('/Echo/Say', encode, String, text, (error, said) =>
        error ? reject(error) : resolve(said),
      ),
    );
  assert.equal(await call('hello'), 'hello!');
  await assert.rejects(call('fail'), { code: grpc.status.NOT_FOUND, details: 'nobody' });
  const stream = client.makeBidiStreamRequest('/Echo/Chat', encode, String);
  for (const text of ['one', 'two']) {
    stream.write(text);
    assert.deepEqual(await once(stream, 'data'), [`${text}!`]);
  }
  const [{ code }] = (await once(stream.end(), 'status')) as [grpc.StatusObject];
  assert.equal(code, grpc.status.OK);
  await echo.serve(home, []);
  await assert.rejects(call('hello'), { code: grpc.status.UNAVAILABLE, details: /^route-without-member/ });
});

test('a WebSocket passes, and is told when its member leaves', async (t) => {
  const server = new WebSocketServer({ port: 0, host: '127.0.0.1' });
  t.after(() => server.close());
  await once(server, 'listening');
  server.on('connection', (socket) => socket.on('message', (data) => socket.send(`${textOf(data)}!`)));
  const member = memberAt('one', (server.address() as AddressInfo).port);
  const chat = await service([home, edge], member);
  const socket = new WebSocket(`ws://127.0.0.1:${chat.port(edge)}`);
  await once(socket, 'open');
  socket.send('hello');
  assert.equal(String((await once(socket, 'message'))[0]), 'hello!');
  const closed = once(socket, 'close');
  await chat.leave(home, 1);
  await home.driver.drain(chat.name, member.incarnation, 2_000);
  assert.equal((await closed)[0], 1001);
});

test('a stream passes with its half-close and its real client; a refusal of the home resets it', async (t) => {
  const { member } = await startStreamBackend(t, 'one', (socket) => {
    const pieces: Buffer[] = [];
    socket.write('welcome ');
    socket.on('data', (piece: Buffer) => pieces.push(piece));
    socket.on('end', () => {
      const all = Buffer.concat(pieces);
      socket.end(`${all.readUInt16BE(24)} ${all.readUInt16BE(26)} ${all.subarray(28).toString()}`);
    });
  });
  const mail = await service([home, edge], member, { protocol: 'tcp', proxyProtocol: true });
  const client = await wire(mail.port(edge));
  const from = client.socket.localPort;
  client.socket.end('hello');
  assert.equal(await client.ended(), `welcome ${from} ${mail.port(edge)} hello`);
  await mail.serve(home, []);
  await assert.rejects(
    wire(mail.port(edge)).then(({ socket }) => once(socket, 'end')),
    { code: 'ECONNRESET' },
  );
});

test("the home answers an authority's challenges, whichever machine is asked", async () => {
  const name = 'acme.example';
  const { member, seen } = await home.backend('one');
  const web = await service([home, edge], member, async () => ({
    names: [name],
    tls: { certificates: [], acme: true },
    redirect: { host: '127.0.0.1', port: await freePort() },
  }));
  assert.deepEqual(await problemsOf(web.name), ['route-certificate-awaited']);
  const file = acmeFiles(dirname(home.stateFile), name).challenge;
  await mkdir(dirname(file), { recursive: true });
  const order = (pending: PendingChallenge): Promise<void> => writeFile(file, JSON.stringify(pending));
  const get = (token: string) =>
    ask(web.contract(edge).redirect?.port ?? 0, {
      path: `/.well-known/acme-challenge/${token}`,
      headers: { Host: name },
    });
  await order({ type: 'http-01', token: 'token', answer: 'proof' });
  assert.deepEqual([(await get('token')).body, (await get('other')).status], ['proof', 308]);
  await order({ type: 'tls-alpn-01', cert: FOR_B.certificate, key: FOR_B.key });
  const asking = { servername: name, ALPNProtocols: ['acme-tls/1'], rejectUnauthorized: false };
  const socket = connect({ ...web.contract(edge).listen, ...asking });
  await once(socket, 'secureConnect');
  assert.deepEqual([socket.getPeerCertificate().subject.CN, socket.alpnProtocol], ['b.example.org', 'acme-tls/1']);
  socket.destroy();
  assert.deepEqual(seen, []);
});

test('a route that cannot listen or lacks its certificate is reported, and is served once it can be', async () => {
  const { member } = await home.backend('one');
  const listen = { host: '127.0.0.1', port: await freePort() };
  const squatter = createServer().listen(listen);
  await once(squatter, 'listening');
  const barred = await service([home, edge], member, (on) => Promise.resolve(on === edge ? { listen } : {}));
  const files = { certificate: join(edge.directory, 'a.pem'), key: join(edge.directory, 'a.key') };
  const bare = await service([home, edge], member, (on) =>
    Promise.resolve({ tls: on === edge ? { certificates: [files] } : tls }),
  );
  assert.deepEqual(await problemsOf(barred.name), ['route-listener-unavailable']);
  assert.equal((await problemsOf(bare.name)).length, 1);
  assert.equal((await ask((await service([home, edge], member)).port(edge))).body, 'one');
  squatter.close();
  await eventually('the route listens', async () => (await problemsOf(barred.name)).length === 0);
  assert.equal((await ask(listen.port)).body, 'one');
  pairIn(edge.directory);
  value(await edge.driver.reloadCertificates());
  assert.deepEqual(await problemsOf(bare.name), []);
  const session = sessionWith(bare.port(edge));
  assert.equal((await askOn(session)).body, 'one');
  session.destroy();
});

test("routes of the region and of the machine share a listener, and never take each other's names", async () => {
  const [far, near] = [await home.backend('far'), await edge.backend('near')];
  const own = await contractOf({ name: 'own', names: ['own.example'] });
  await edge.serve(own, [near.member], 'own');
  const named = (name: string) =>
    service([home, edge], far.member, (on) =>
      Promise.resolve({ names: [name], ...(on === edge ? { listen: own.listen } : {}) }),
    );
  const [web, rival] = [await named('web.example'), await named('own.example')];
  const get = (Host: string) => ask(own.listen.port, { headers: { Host } });
  assert.deepEqual([(await get('web.example')).body, (await get('own.example')).body], ['far', 'near']);
  assert.deepEqual(await problemsOf(rival.name), ['route-listener-unavailable']);
  const thief = await edge.driver.stage('thief', { ...web.contract(edge), name: 'thief' }, []);
  assert.match(thief.ok ? '' : thief.refusal.reason, /of the region/);
  value(await edge.traffic.removeEdge(web.name));
  assert.deepEqual(refusalOf(await get('web.example')), [421, 'request-misdirected', undefined]);
});

test('a service of the machine keeps its route when one of the region has its name, until it is removed', async () => {
  const web = await service([home, edge], (await home.backend('far')).member);
  const { inRegion: _, ...own } = web.contract(edge);
  await edge.serve(own, [(await edge.backend('near')).member], web.name);
  assert.equal((await ask(web.port(edge))).body, 'near');
  assert.deepEqual(await problemsOf(web.name), ['service-name-taken']);
  value(await edge.driver.remove(web.name));
  await web.point(edge, 1, home);
  assert.equal((await ask(web.port(edge))).body, 'far');
  assert.deepEqual(await problemsOf(web.name), []);
});

test('only a holder of the key is heard at the port of the region, and a public address is refused', async (t) => {
  const backend = await home.backend('one');
  const stranger = await machine(t, 'stranger', 'the key of the routers of another region');
  const web = await service([home, stranger], backend.member);
  assert.deepEqual(refusalOf(await ask(web.port(stranger))), [503, 'request-home-unreachable', '1']);
  assert.equal((await stranger.traffic.ask(home.home.address)).kind, 'unknown');
  await assert.rejects(ask(Number(home.home.address.split(':')[1])));
  assert.deepEqual(backend.seen, []);
  value(await stranger.traffic.rekey('the key of the routers of this region'));
  await eventually('the request passes', async () => (await ask(web.port(stranger))).body === 'one');
  const far = { member: 'far', address: 'localhost:7447' };
  for (const outcome of [
    await stranger.driver.region.call('region-join', { ...far, key: 'k'.repeat(32) }),
    await stranger.traffic.setPeers([far]),
    await stranger.traffic.setEdge({ ...web.edge(2, null), home: far }),
  ]) {
    assert.equal(outcome.ok || outcome.refusal.code, 'router-address-not-private');
  }
});

test('a server that has a certificate and not the key is told nothing, and is not believed', async (t) => {
  const told: Buffer[] = [];
  const server = createTlsServer({ cert: FOR_A.certificate, key: FOR_A.key }, (socket) => {
    socket.on('error', () => undefined).on('data', (piece: Buffer) => told.push(piece));
    socket.write('{"member":"home","run":"boot","services":[]}\n');
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const ended = once(server, 'connection').then(([socket]) => once(socket as Socket, 'close'));
  assert.equal((await edge.traffic.ask(`127.0.0.1:${(server.address() as AddressInfo).port}`)).kind, 'unknown');
  await ended;
  assert.deepEqual(told, []);
});
