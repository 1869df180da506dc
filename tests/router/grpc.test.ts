import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import * as grpc from '@grpc/grpc-js';
import { contractOf, freePort, memberAt } from '@idunn/router/testing';
import { FOR_A, pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { eventually, rig, value } from './lib/rig.ts';

const router = await rig({ after });
const tls = { certificates: [pairIn(router.directory)] };
const encode = (text: string): Buffer => Buffer.from(text);

async function service(t: TestContext, name: string) {
  const server = new grpc.Server();
  const say: grpc.handleUnaryCall<string, string> = ({ request }, answer) =>
    request === 'fail' ? answer({ code: grpc.status.NOT_FOUND, details: 'nobody' }) : answer(null, name + request);
  const chat: grpc.handleBidiStreamingCall<string, string> = (call) =>
    void call.on('data', (text: string) => call.write(name + text)).on('end', () => call.end());
  server.register('/Echo/Say', say, encode, String, 'unary');
  server.register('/Echo/Chat', chat, encode, String, 'bidi');
  const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', grpc.ServerCredentials.createInsecure());
  t.after(() => server.forceShutdown());
  return { server, member: memberAt(name, port) };
}

let routes = 0;
async function served(t: TestContext, limits = {}) {
  const contract = await contractOf({ name: `route-${++routes}`, tls, limits, serviceProtocol: 'h2c' });
  const one = await service(t, 'one');
  await router.serve(contract, [one.member]);
  const trust = grpc.credentials.createSsl(encode(FOR_A.certificate));
  const client = new grpc.Client(`ipv4:127.0.0.1:${contract.listen.port}`, trust, {
    'grpc.ssl_target_name_override': 'a.example.org',
    'grpc.enable_http_proxy': 0,
  });
  t.after(() => client.close());
  const say = (text: string) =>
    new Promise((resolve, reject) =>
      client.makeUnaryRequest('/Echo/Say', encode, String, text, (error, said) =>
        error === null ? resolve(said) : reject(error),
      ),
    );
  const chat = async () => {
    const call = client.makeBidiStreamRequest('/Echo/Chat', encode, String);
    call.write('?');
    assert.deepEqual(await once(call, 'data'), ['one?']);
    return call;
  };
  return { contract, one, say, chat };
}

test('gRPC: calls, large ones and failed ones pass, and the route is seen to serve', async (t) => {
  const { say, contract } = await served(t);
  assert.equal(await say('!'), 'one!');
  assert.ok((await say('a'.repeat(3_000_000))) === `one${'a'.repeat(3_000_000)}`);
  await assert.rejects(say('fail'), { code: grpc.status.NOT_FOUND, details: 'nobody' });
  assert.equal((await router.driver.observe(contract.name, '/')).kind, 'seen');
});

test('gRPC: a switch holds new calls, and a stream stays with its member to its end', async (t) => {
  const { say, chat, contract } = await served(t);
  const call = await chat();
  value(await router.driver.hold(contract.name, 10_000));
  const held = say('!');
  await eventually('it is held', async () => (await router.counted(contract.name)).heldNow === 1);
  await router.serve(contract, [(await service(t, 'two')).member]);
  assert.equal(await held, 'two!');
  const ended = once(call, 'status');
  call.end('.');
  assert.deepEqual(await once(call, 'data'), ['one.']);
  assert.equal((await ended)[0].code, grpc.status.OK);
  await router.event((event) => event.kind === 'drained' && event.route === contract.name);
});

test('gRPC: a cancelled call frees its member, and a service that dies fails its calls', async (t) => {
  const { say, chat, contract, one } = await served(t);
  (await chat()).on('error', () => undefined).cancel();
  await eventually('nothing is open', async () => (await router.counted(contract.name)).members[0]?.open === 0);
  const call = await chat();
  one.server.forceShutdown();
  assert.equal((await once(call, 'error'))[0].code, grpc.status.UNAVAILABLE);
  await assert.rejects(say('!'), { code: grpc.status.UNAVAILABLE });
  assert.equal((await router.counted(contract.name)).faulted, 0);
});

test('gRPC: the router says why it ends a call, by a status that clients know', async (t) => {
  const { say, chat, contract, one } = await served(t, { bodyBytes: 100 });
  for (const bytes of [200, 2_000_000]) {
    await assert.rejects(say('a'.repeat(bytes)), { code: grpc.status.RESOURCE_EXHAUSTED, details: /body_bytes/ });
  }
  const failed = once(await chat(), 'error');
  await router.serve(contract, [(await service(t, 'two')).member]);
  await router.driver.drain(contract.name, one.member.incarnation, 0);
  assert.match(String(await failed), /UNAVAILABLE: request-cut-at-drain/);
});

test('a service that is not there, or speaks no HTTP/2, is told as that', async (t) => {
  const { contract } = await served(t);
  const session = sessionWith(contract.listen.port);
  t.after(() => session.destroy());
  await router.serve(contract, [memberAt('nobody', await freePort())]);
  assert.match((await askOn(session)).body, /backend-unreachable/);
  await router.serve(contract, [(await router.backend('plain')).member]);
  assert.match((await askOn(session)).body, /backend-answer-lost/);
});
