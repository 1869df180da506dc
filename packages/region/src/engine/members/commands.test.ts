import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Outcome, ok } from '@idunn/kernel';
import { aClaim } from '../../decisions/testing/peers.ts';
import type { RegionOptions } from '../../ports/region.ts';
import { MembersBench } from '../testing/bench.ts';

const codeOf = (outcome: Outcome<unknown>): string | null => (outcome.ok ? null : outcome.refusal.code);

/** web2 has two services. */
async function region(options: Omit<RegionOptions, 'self'> = {}) {
  const bench = new MembersBench();
  const [web1, web2] = [await bench.join('web1'), await bench.join('web2')];
  bench.claims = ['shop', 'wiki'].map((service) => aClaim(service, 'web2', { needs: { memoryBytes: 200 } }));
  const [one, two] = [await bench.start(web1, options), await bench.start(web2, options)];
  await bench.pass(1_000);
  return { bench, web1, web2, one, two, home: () => two.members.peers()[1]?.member };
}

test('the home reads a drain, and its end, within a second, also after a lost answer', async () => {
  const { bench, one, home } = await region();
  bench.bucket.injectedFaults.set('members/web2', ['lost']);
  const moves = ['shop', 'wiki'].map((service) => ({ service, stamp: 1, from: 'web2', to: 'web1' }));
  assert.deepEqual(await one.drain('web2'), ok(moves));
  await bench.pass(1_000);
  assert.equal(home()?.wanted, 'draining');
  await one.endDrain('web2');
  await bench.pass(1_000);
  assert.equal(home()?.wanted, 'active');
  assert.equal(codeOf(await one.drain('web9')), 'member-unknown');
});

test('a change whose announcement is lost is found by the next listing', async () => {
  const { bench, one, home } = await region();
  bench.bucket.injectedFaults.set('region', ['late']);
  await one.drain('web2');
  await bench.pass(60_000);
  assert.equal(home()?.wanted, 'draining');
});

test('a move is a request until the stamp has passed, it is withdrawn, or it has long had nowhere to go', async () => {
  const { bench, one, home } = await region();
  assert.deepEqual(await one.move('shop', null), ok({ service: 'shop', stamp: 1, from: 'web2', to: 'web1' }));
  await one.move('wiki', 'web1');
  await bench.pass(1_000);
  assert.equal(home()?.moves.length, 2);
  await one.move('wiki', 'web2');
  bench.claims = [aClaim('shop', 'web1', { stamp: 2 }), aClaim('wiki', 'web2')];
  await bench.pass(6_000);
  assert.deepEqual(home()?.moves, []);

  await one.move('wiki', 'web1');
  await one.drain('web1');
  await bench.pass(55_000);
  assert.equal(home()?.moves.length, 1);
  await bench.pass(15_000);
  assert.deepEqual(home()?.moves, []);
});

test('a move that is asked for while a service enters the region passes to the set’s new leader', async () => {
  const { bench, one, home } = await region();
  const needs = { beside: ['network:backend'] };
  const store = aClaim('store', 'web2', { needs });
  bench.claims = [aClaim('shop', 'web2', { needs, source: null, settled: false }), store];
  await one.move('shop', 'web1');
  await bench.pass(1_000);
  assert.deepEqual(home()?.moves, [{ service: 'store', stamp: 1, to: 'web1' }]);
  bench.claims = [aClaim('shop', 'web2', { needs, stamp: 4 }), store];
  await bench.pass(6_000);
  assert.deepEqual(home()?.moves, [{ service: 'shop', stamp: 4, to: 'web1' }]);

  bench.claims = [aClaim('admin', 'web1', { needs }), ...bench.claims];
  await bench.pass(6_000);
  assert.deepEqual(home()?.moves, [], 'the set follows a leader on another member anyway');
});

test('a move to the present home withdraws the requests of the whole set', async () => {
  const { bench, one, home } = await region();
  const needs = { memoryBytes: 100, beside: ['network:backend'] };
  const store = aClaim('store', 'web2', { needs });
  bench.claims = [aClaim('shop', 'web2', { needs, source: null, settled: false }), store];
  await one.move('shop', 'web1');
  bench.claims = [aClaim('shop', 'web2', { needs }), store];
  assert.equal(codeOf(await one.move('shop', 'web2')), null);
  await bench.pass(6_000);
  assert.deepEqual(home()?.moves, []);
});

test('a move that cannot happen is refused with its cause', async () => {
  const { web1, one } = await region();
  await one.drain('web1');
  const answer = await one.move('shop', null);
  assert.equal(!answer.ok && answer.refusal.reason, 'shop cannot move: web1 is drained.');
  assert.equal(codeOf(await one.move('forum', null)), 'service-unclaimed');
  assert.equal(codeOf(await one.move('shop', 'web9')), 'member-unknown');
  web1.isCutOff = true;
  assert.equal(codeOf(await one.move('shop', null)), 'bucket-unreachable');
});

test('a dry run and a frozen rebalance request nothing', async () => {
  const { bench, web1, one, home } = await region();
  web1.isFrozen = true;
  const planned = await one.rebalance({ dryRun: true });
  assert.equal(codeOf(await one.rebalance({ dryRun: false })), 'rebalance-frozen');
  await bench.pass(1_000);
  assert.deepEqual(home()?.moves, []);
  web1.isFrozen = false;
  assert.deepEqual(await one.rebalance({ dryRun: false }), planned);
  await bench.pass(1_000);
  assert.deepEqual(home()?.moves, [{ service: 'shop', stamp: 1, to: 'web1' }]);
});

test('an automatic rebalance waits for 10 calm minutes, and for the end of a freeze', async () => {
  const { bench, web2, home } = await region({ rebalance: 'auto' });
  await bench.pass(590_000);
  web2.isFrozen = true;
  await bench.pass(60_000);
  assert.deepEqual(home()?.moves, []);
  web2.isFrozen = false;
  await bench.pass(6_000);
  assert.deepEqual(home()?.moves, [{ service: 'shop', stamp: 1, to: 'web1' }]);
});

test('an automatic rebalance leaves a service that has data in its containers', async () => {
  const { bench, web2, home } = await region({ rebalance: 'auto' });
  web2.hasOwnData = true;
  await bench.pass(660_000);
  assert.deepEqual(home()?.moves, []);
});

test("a person's word counts only for the facts that were shown", async () => {
  const { bench, web2, one, two } = await region();
  const shown = async () => {
    const facts = await one.endFacts('web2');
    assert.ok(facts.ok);
    return facts.value;
  };
  assert.equal(codeOf(await one.endFacts('web1')), 'machine-alive');
  const early = await shown();
  await bench.pass(5_000);
  assert.equal(codeOf(await one.declareEnded(early, 'ada')), 'machine-alive');
  assert.equal(codeOf(await one.leave('web2')), 'member-has-services');

  two.stop();
  web2.isRouterUp = false;
  const facts = await shown();
  assert.deepEqual([facts.runs, facts.services, facts.routerAnswers], [['web2-1'], ['shop', 'wiki'], false]);
  assert.deepEqual(await one.declareEnded(facts, 'ada'), ok('ended'));
  assert.ok(one.members.proofOf({ member: 'web2', run: 'web2-1' }) !== null);
  assert.deepEqual(await one.leave('web2'), ok('left'));
});

test('an update shows in the own beat at once, and to the others within a second', async () => {
  const { bench, one, two } = await region();
  await two.beginUpdate();
  assert.equal(two.members.peers()[1]?.beat?.offer.updating, true);
  await bench.pass(1_000);
  assert.equal(codeOf(await one.move('shop', null)), 'move-impossible');
});

function scaling(least: number) {
  const calls: string[] = [];
  const call = async (words: string): Promise<Outcome<'asked'>> => (calls.push(words), ok('asked'));
  const driver = { grow: () => call('grow'), shrink: (machine: string) => call(`shrink ${machine}`) };
  return { calls, options: { scale: { driver, least } } };
}

test('the group is asked to grow once, and to take back a machine that was spare for 10 min', async () => {
  const { calls, options } = scaling(3);
  const { bench, one } = await region(options);
  await bench.pass(140_000);
  assert.deepEqual(calls, ['grow']);
  for (const name of ['web3', 'web4']) await bench.start(await bench.join(name));
  await bench.pass(590_000);
  assert.equal(one.members.peers()[3]?.member.wanted, 'active');
  await bench.pass(100_000);
  assert.deepEqual(calls, ['grow', 'shrink web4']);
  assert.equal(one.members.peers()[3]?.member.wanted, 'left');
});

test('a machine that a person drains is never given back, also when scaling began its drain', async () => {
  const { calls, options } = scaling(2);
  const { bench, one } = await region(options);
  await bench.start(await bench.join('web3'));
  const spare = { ...bench.bucket.read('members/web3'), wanted: 'draining', isSpare: true };
  bench.bucket.objects.set('members/web3', { bytes: Buffer.from(JSON.stringify(spare)), version: 'spare' });
  await one.drain('web3');
  await bench.pass(80_000);
  assert.deepEqual([calls, one.members.peers()[2]?.member.wanted], [[], 'draining']);
});
