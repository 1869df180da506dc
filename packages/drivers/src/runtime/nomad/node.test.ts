import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { tryNomad } from './node.ts';

const SELF = { stats: { client: { node_id: 'n' } } };
const NODE = {
  ID: 'n',
  Name: 'web1',
  NodePool: 'p',
  Status: 'ready',
  SchedulingEligibility: 'eligible',
  Attributes: {},
};

/** Tries a server that answers these paths, and any other as a web server that is not Nomad. */
async function because(t: TestContext, answers: Record<string, unknown>): Promise<string> {
  const server = createServer(({ url = '' }, response) => {
    const answer = answers[url.slice('/v1/'.length, url.indexOf('?'))];
    response.writeHead(answer === undefined ? 404 : 200).end(JSON.stringify(answer ?? 'not here'));
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const trial = await tryNomad({ address, namespace: 'default' });
  return trial.kind === 'usable' ? 'usable' : trial.because;
}

test('the trial says what keeps the node from taking an allocation', async (t) => {
  const withNode = (node: object) => because(t, { 'agent/self': SELF, 'node/n': { ...NODE, ...node }, jobs: [] });
  assert.equal(await withNode({ Attributes: { 'driver.raw_exec': '1' } }), 'usable');
  assert.match(await withNode({}), /web1 has raw_exec turned off/);
  assert.match(await withNode({ Status: 'down' }), /web1 is down/);
  assert.match(await withNode({ SchedulingEligibility: 'ineligible' }), /web1 is ineligible/);
  assert.match(await because(t, { 'agent/self': { stats: {} } }), /is no client/);
});

test('I10: the answers of another program are no evidence', async (t) => {
  assert.match(await because(t, {}), /answers \/v1\/agent\/self with 404/);
  assert.match(await because(t, { 'agent/self': 'welcome' }), /gives no usable answer/);
});
