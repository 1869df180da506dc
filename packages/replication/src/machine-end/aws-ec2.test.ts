import assert from 'node:assert/strict';
import { createHash, createHmac, createPublicKey, generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { seen } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { awsEc2End } from './aws-ec2.ts';
import { ec2Identity } from './ec2-identity.ts';
import { EC2_KEYS } from './ec2-keys.ts';

const [ACCOUNT, INSTANCE] = ['123456789012', 'i-0123456789abcdef0'];
const MEMBER = { name: 'web3', identity: `aws-ec2:${ACCOUNT}:eu-central-1:${INSTANCE} hardware:0123456789abcdef` };
const DOCUMENT = JSON.stringify({ accountId: ACCOUNT, instanceId: INSTANCE, region: 'eu-central-1' }, null, 2);
const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 1024 });
const keys = [{ regions: 'eu-central-1', key: publicKey.export({ type: 'pkcs1', format: 'der' }).toString('base64') }];

const described = (state: string, instance = INSTANCE, account = ACCOUNT): string => `<DescribeInstancesResponse>
  <reservationSet><item><reservationId>r-1</reservationId><ownerId>${account}</ownerId><instancesSet><item>
    <instanceId>${instance}</instanceId>
    <instanceState>\n<code>48</code>\n<name>${state}</name>\n</instanceState>
    <tagSet><item><key>note</key><value>&lt;name&gt;terminated&lt;/name&gt;</value></item></tagSet>
  </item></instancesSet></item></reservationSet></DescribeInstancesResponse>`;

/** Signature Version 4, as the server computes it. */
function isSigned({ headers }: IncomingMessage, body: string): boolean {
  const [, scope = '', names = '', signature] =
    /Credential=AKID\/(\S+), SignedHeaders=(\S+), Signature=(\w+)/.exec(headers.authorization ?? '') ?? [];
  const hash = (what: string): string => createHash('sha256').update(what).digest('hex');
  const lines = names.split(';').map((name) => `${name}:${String(headers[name])}\n`);
  const canonical = `POST\n/\n\n${lines.join('')}\n${names}\n${hash(body)}`;
  const steps = [
    ...scope.split('/'),
    `AWS4-HMAC-SHA256\n${String(headers['x-amz-date'])}\n${scope}\n${hash(canonical)}`,
  ];
  const expected = steps.reduce(
    (key, step) => createHmac('sha256', key).update(step).digest(),
    Buffer.from('AWS4secret'),
  );
  const isScoped = scope.endsWith('/eu-central-1/ec2/aws4_request') && headers['x-amz-security-token'] === 'session';
  return isScoped && expected.toString('hex') === signature;
}

/** A metadata service and an EC2 endpoint on loopback. */
async function mock(t: TestContext) {
  const state = { document: DOCUMENT, status: 200, xml: '', sessions: 0 };
  async function answer(request: IncomingMessage): Promise<readonly [number, string]> {
    const body = await text(request);
    state.sessions += Number(request.method === 'PUT');
    if (request.method === 'PUT') return [200, 'token'];
    if (request.method === 'POST') {
      const isAsked = body === `Action=DescribeInstances&Version=2016-11-15&InstanceId.1=${INSTANCE}`;
      return isAsked && isSigned(request, body) ? [state.status, state.xml] : [401, '<Code>AuthFailure</Code>'];
    }
    const found = {
      '/latest/dynamic/instance-identity/document': state.document,
      '/latest/dynamic/instance-identity/signature': sign('sha256', Buffer.from(DOCUMENT), privateKey).toString(
        'base64',
      ),
      '/latest/meta-data/iam/security-credentials/': 'role',
      '/latest/meta-data/iam/security-credentials/role':
        '{"AccessKeyId":"AKID","SecretAccessKey":"secret","Token":"session"}',
    }[request.url ?? ''];
    return found !== undefined && request.headers['x-aws-ec2-metadata-token'] === 'token' ? [200, found] : [404, ''];
  }
  const server = createServer((request, response) => {
    void answer(request).then(([status, body]) => response.writeHead(status).end(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { state, url, driver: awsEc2End({ metadataUrl: url, endpoint: url, autoScalingEndpoint: url }) };
}

test('an identity comes only from a document that the key of its region has signed', async (t) => {
  const { state, url: metadataUrl } = await mock(t);
  const identity = await ec2Identity({ metadataUrl, keys });
  assert.equal(identity.ok && identity.value.split(' ')[0], MEMBER.identity.split(' ')[0]);
  for (const [document, pinned, reason] of [
    [DOCUMENT, EC2_KEYS, /not signed by AWS/],
    [DOCUMENT.replace('def0', 'def1'), keys, /not signed by AWS/],
    [DOCUMENT.replace('eu-central-1', 'eu-moon-1'), keys, /eu-moon-1, whose key/],
    ['<html>', keys, /names no instance/],
  ] as const) {
    state.document = document;
    const answer = await ec2Identity({ metadataUrl, keys: pinned });
    assert.match(answer.ok ? answer.value : answer.refusal.reason, reason);
  }
});

test('every pinned key can be read', () => {
  for (const { key } of EC2_KEYS) {
    const read = createPublicKey({ key: Buffer.from(key, 'base64'), format: 'der', type: 'pkcs1' });
    assert.equal(read.asymmetricKeyDetails?.modulusLength, 1024);
  }
});

test('only terminated, of that instance in that account, is a proof', async (t) => {
  const { state, driver } = await mock(t);
  state.xml = described('terminated');
  assert.deepEqual(await driver.prove(MEMBER), seen('off'));
  assert.equal((await driver.prove({ name: 'web3', identity: 'hardware:0123456789abcdef' })).kind, 'unknown');
  for (const [status, xml, because] of [
    [200, described('stopped'), /is stopped, not terminated/],
    [200, described('shutting-down'), /is shutting-down/],
    [200, described('terminated', 'i-0123456789abcdef1'), /does not show/],
    [200, described('terminated', INSTANCE, '210987654321'), /does not show/],
    [200, '<DescribeInstancesResponse><reservationSet/></DescribeInstancesResponse>', /does not show/],
    [400, '<Errors><Error><Code>InvalidInstanceID.NotFound</Code></Error></Errors>', /does not show/],
    [200, '<html>a proxy</html>', /answered 200/],
    [503, described('terminated'), /answered 503/],
  ] as const) {
    Object.assign(state, { status, xml });
    const answer = await driver.prove(MEMBER);
    assert.match(answer.kind === 'unknown' ? answer.because : answer.kind, because);
  }
});

test("the role's key is read once a minute", async (t) => {
  const [{ state, url }, time] = [await mock(t), new FakeTime()];
  const driver = awsEc2End({ clock: time.clock, metadataUrl: url, endpoint: url, autoScalingEndpoint: url });
  for (const sessions of [1, 1, 2]) {
    await driver.prove(MEMBER);
    assert.equal(state.sessions, sessions);
    time.pass(40_000);
  }
});
