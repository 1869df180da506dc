import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { type IncomingMessage, request } from 'node:http';
import { request as tlsRequest } from 'node:https';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { type ConnectionOptions, connect } from 'node:tls';
import type { RouteContract } from '@idunn/config';
import { acmeFiles, type PendingChallenge } from '@idunn/router';
import { bodyOf, contractOf, freePort } from '@idunn/router/testing';
import { EXPIRED, FOR_A, FOR_B } from './lib/certificates.ts';
import { rig, value } from './lib/rig.ts';

const router = await rig({ after });
const state = dirname(router.stateFile);
const { member } = await router.backend('one');
const PLACEHOLDER = 'Idunn has no certificate yet';
const BY_ACME = { certificates: [], acme: true } as const;

async function put(file: string, text: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, text, { mode: 0o600 });
}

const challenge = (name: string, pending: PendingChallenge): Promise<void> =>
  put(acmeFiles(state, name).challenge, JSON.stringify(pending));

async function served(name: string, more: Partial<RouteContract> = {}): Promise<RouteContract> {
  const contract = await contractOf({ name: name.replaceAll('.', '-'), names: [name], tls: BY_ACME, ...more });
  await router.serve(contract, [member]);
  return contract;
}

/** The common name of the certificate that is shown, and the protocol that is chosen. */
async function shown({ listen, names: [servername] }: RouteContract, more: ConnectionOptions = {}): Promise<unknown[]> {
  const socket = connect({ ...listen, servername, rejectUnauthorized: false, ...more });
  await once(socket, 'secureConnect');
  const seen = [socket.getPeerCertificate().subject.CN, socket.alpnProtocol];
  socket.destroy();
  return seen;
}

test('a name without a certificate is served under a placeholder; its file is taken at a reload', async () => {
  const contract = await served('first.example');
  assert.deepEqual(await shown(contract), [PLACEHOLDER, false]);
  assert.equal((await router.driver.observe(contract.name, '/')).kind, 'seen');
  const file = acmeFiles(state, 'first.example').certificate;
  const read = await router.driver.read(contract.name);
  assert.deepEqual(read.kind === 'seen' && read.value.certificates, [
    { file, names: ['first.example'], validFromMs: null, expiresAtMs: null, problem: null },
  ]);
  await put(file, `# {}\n${FOR_B.key}\n${FOR_B.certificate}`);
  value(await router.driver.reloadCertificates());
  assert.deepEqual(await shown(contract, { ALPNProtocols: ['h2'] }), ['b.example.org', 'h2']);
});

test('TLS-ALPN-01 is answered to its own protocol alone, in TLS 1.2 and 1.3', async () => {
  const contract = await served('alpn.example');
  const asking = { ALPNProtocols: ['acme-tls/1'] };
  await assert.rejects(shown(contract, asking), /no application protocol/);
  await challenge('alpn.example', { type: 'tls-alpn-01', cert: FOR_B.certificate, key: FOR_B.key });
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    assert.deepEqual(await shown(contract, { ...asking, maxVersion }), ['b.example.org', 'acme-tls/1'], maxVersion);
  }
  // The key share of its first greeting is not the one that the router prefers.
  const greetsTwice = { ...asking, ecdhCurve: 'P-521:X25519' };
  assert.deepEqual(await shown(contract, greetsTwice), ['b.example.org', 'acme-tls/1']);
  assert.deepEqual(await shown(contract, { ALPNProtocols: ['acme-tls/1', 'h2'] }), [PLACEHOLDER, 'h2']);
});

test('HTTP-01 is answered for its name and token; anything else is redirected or misdirected', async () => {
  const redirect = { host: '127.0.0.1', port: await freePort() };
  await served('http.example', { redirect });
  const get = async (Host: string, token: string): Promise<unknown> => {
    const asked = request({
      ...redirect,
      path: `/.well-known/acme-challenge/${token}`,
      headers: { Host },
      agent: false,
    });
    const [answer] = (await once(asked.end(), 'response')) as [IncomingMessage];
    const body = await bodyOf(answer);
    return answer.statusCode === 200 ? body : answer.statusCode;
  };
  assert.equal(await get('http.example', 'token'), 308);
  for (const name of ['http.example', 'unasked.example']) {
    await challenge(name, { type: 'http-01', token: 'token', answer: 'token.thumbprint' });
  }
  assert.equal(await get('HTTP.example:80', 'token'), 'token.thumbprint');
  assert.equal(await get('http.example', 'other'), 308);
  assert.equal(await get('unasked.example', 'token'), 421);
  await put(acmeFiles(state, 'http.example').challenge, '{');
  assert.equal(await get('http.example', 'token'), 308);
});

test('HTTP-01 is answered over HTTPS too, where a CDN has redirected the authority', async () => {
  const { listen } = await served('cdn.example');
  await challenge('cdn.example', { type: 'http-01', token: 'token', answer: 'token.thumbprint' });
  const get = async (token: string): Promise<string> => {
    const path = `/.well-known/acme-challenge/${token}`;
    const options = { ...listen, path, headers: { Host: 'cdn.example' }, agent: false, rejectUnauthorized: false };
    const [answer] = (await once(tlsRequest(options).end(), 'response')) as [IncomingMessage];
    return bodyOf(answer);
  };
  assert.equal(await get('token'), 'token.thumbprint');
  assert.match(await get('other'), /one/);
});

test('I7: a route that moves from files to ACME keeps its certificate until one is issued', async () => {
  const files = { certificate: join(state, 'own/a.pem'), key: join(state, 'own/a.key') };
  await put(files.certificate, FOR_A.certificate);
  await put(files.key, FOR_A.key);
  const contract = await served('a.example.org', { tls: { certificates: [files] } });
  await router.serve({ ...contract, tls: BY_ACME }, [member]);
  value(await router.driver.reloadCertificates());
  assert.deepEqual(await shown(contract), ['a.example.org', false]);
  // What an earlier time with ACME has left.
  await put(acmeFiles(state, 'a.example.org').certificate, `${EXPIRED.key}${EXPIRED.certificate}`);
  value(await router.driver.reloadCertificates());
  const trusting = { ca: FOR_A.certificate, rejectUnauthorized: true };
  assert.deepEqual(await shown(contract, trusting), ['a.example.org', false]);
  await put(acmeFiles(state, 'a.example.org').certificate, `${FOR_B.key}${FOR_B.certificate}`);
  value(await router.driver.reloadCertificates());
  assert.deepEqual(await shown(contract), ['b.example.org', false]);
});
