import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ok, refusal, refused } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { fastify } from 'fastify';
import { Forwarder } from './forward.ts';

/** The API of web1, while shop runs on web2. `receipts` says for which service a member has the operation id. */
function web1(receipts: Record<string, string>, silent = '') {
  const time = new FakeTime();
  const context = {
    machine: { clock: time.clock, timers: time },
    fleet: { last: { fleet: { bindings: new Map() } } },
    store: { get: async () => ({ value: { target: receipts['web1'] } }) },
  };
  const region = {
    watch: () => undefined,
    claims: () => [{ service: 'shop', needs: {} }],
    home: { standing: () => ({ kind: 'elsewhere', machine: 'web2' }) },
    view: () => ({ machine: 'web1', machines: ['web1', 'web2', 'web3'].map((name) => ({ name })) }),
  };
  const peers = {
    async call(member: string) {
      if (member !== silent) return ok({ subject: receipts[member] ?? null });
      await setImmediate();
      time.pass(3_000);
      return Promise.withResolvers().promise;
    },
    async open(member: string) {
      if (member === silent) return refused(refusal('member-unreachable', `${member} is off.`));
      const answer = JSON.stringify({ member, ahead: [{ transaction: 'tx-other' }], transaction: 'tx-own' });
      return ok(Object.assign(Readable.from(answer.split('')), { statusCode: 200, headers: {} }));
    },
  };
  const deps = { context, requester: async () => 'user:ada' };
  const forwarder = new Forwarder(
    deps as never,
    { settings: { machine: 'web1' }, region, peers, view: region.view } as never,
  );
  const api = fastify();
  for (const path of ['/v1/commands', '/v1/transactions/:id', '/v1/status', '/v1/machines/:name/usage']) {
    api.all(path, async (request, reply) => ((await forwarder.answer(request, reply)) ? reply : { member: 'web1' }));
  }
  async function answerer(url: string, body?: object): Promise<string> {
    const answer = (await api.inject(body ? { method: 'POST', url, body } : { url })).json();
    return answer.member ?? answer.refusal.code;
  }
  return { answerer, down: (target = 'shop') => answerer('/v1/commands', { kind: 'down', target, operationId: 'op' }) };
}

test('I12: a repeat goes to the member that took the command, and any other command to the home', async () => {
  assert.equal(await web1({ web1: 'shop' }).down(), 'web1');
  assert.equal(await web1({ web3: 'shop' }).down(), 'web3');
  assert.equal(await web1({ web1: 'wiki', web3: 'wiki' }).down(), 'web2');
  assert.equal(await web1({ web3: 'wiki' }).down('wiki'), 'web1');
});

test('a silent member blocks no command, and a silent home no status', async () => {
  assert.equal(await web1({}, 'web3').down(), 'web2');
  assert.equal(await web1({}, 'web2').down(), 'member-unreachable');
  assert.equal(await web1({}, 'web2').answerer('/v1/status?target=shop'), 'web1');
});

test('a transaction is followed on the member whose receipt names it', async () => {
  const { down, answerer } = web1({});
  await down();
  assert.equal(await answerer('/v1/transactions/tx-own'), 'web2');
  assert.equal(await answerer('/v1/transactions/tx-other'), 'web1');
});

test('each member answers for its own machine, and no other in its place', async () => {
  const { answerer } = web1({}, 'web2');
  const answers = ['web1', 'web2', 'web3', 'local'].map((name) => answerer(`/v1/machines/${name}/usage`));
  assert.deepEqual(await Promise.all(answers), ['web1', 'member-unreachable', 'web3', 'web1']);
});
