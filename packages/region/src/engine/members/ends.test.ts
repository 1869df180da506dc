import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Evidence, seen, unknown } from '@idunn/kernel';
import { aClaim } from '../../decisions/testing/peers.ts';
import type { MachineEnd } from '../../ports/machine-end.ts';
import { MembersBench } from '../testing/bench.ts';

const WEB3 = { member: 'web3', run: 'web3-1' };

/** web1 and web2 have a driver. web3 has a service, and its daemon has just died. */
async function silence(answer: () => Evidence<'off'> = () => seen('off')) {
  const bench = new MembersBench();
  const [web1, web2, web3] = [await bench.join('web1'), await bench.join('web2'), await bench.join('web3')];
  bench.claims = [aClaim('shop', 'web3')];
  const calls: string[] = [];
  const end = (by: string) => {
    const prove: MachineEnd['prove'] = async ({ name }) => {
      calls.push(`${by} ${name}`);
      return answer();
    };
    return { end: { afterMs: 30_000, driver: { how: 'program', prove } } } as const;
  };
  const [one, two, three] = [
    await bench.start(web1, end('web1')),
    await bench.start(web2, end('web2')),
    await bench.start(web3),
  ];
  await bench.pass(1_000);
  three.stop();
  web3.isRouterUp = false;
  return { bench, web1, web2, web3, one, two, calls, end };
}

test('after the silence one member calls the driver once, and all read the proof', async () => {
  const { bench, one, two, calls } = await silence();
  await bench.pass(29_000);
  assert.deepEqual(calls, []);
  await bench.pass(3_000);
  assert.equal(calls.length, 1);
  assert.ok(one.members.proofOf(WEB3) !== null && two.members.proofOf(WEB3) !== null);
  assert.deepEqual(
    one.events.map(({ event }) => event),
    ['machine-silent', 'end-asked', 'machine-ended'],
  );
  await bench.pass(60_000);
  assert.equal(calls.length, 1);
});

test('the proof covers every run that the claims name', async () => {
  const { bench, one } = await silence();
  bench.claims = [...bench.claims, aClaim('wiki', 'web3', { home: { member: 'web3', run: 'web3-0' } })];
  await bench.pass(32_000);
  assert.ok(one.members.proofOf({ member: 'web3', run: 'web3-0' }) !== null);
});

test('while the router answers nobody is asked, and then it must be quiet for 10 s', async () => {
  const { bench, web3, one, calls } = await silence();
  web3.isRouterUp = true;
  await bench.pass(120_000);
  assert.equal(one.ends.routerAnswers().get('web3'), true);
  web3.isRouterUp = false;
  await bench.pass(10_000);
  assert.deepEqual(calls, []);
  await bench.pass(2_000);
  assert.equal(calls.length, 1);
});

test('a member whose own beats had a gap waits for a whole silence after it', async () => {
  const { bench, web1, web2, calls } = await silence();
  web1.isCutOff = web2.isCutOff = true;
  await bench.pass(60_000);
  web1.isCutOff = web2.isCutOff = false;
  await bench.pass(29_000);
  assert.deepEqual(calls, []);
  await bench.pass(4_000);
  assert.equal(calls.length, 1);
});

test('a router that answers between the question and the call stops the call', async () => {
  const { bench, web3, calls } = await silence();
  const put = bench.bucket.put.bind(bench.bucket);
  bench.bucket.put = (key, ...rest) => {
    web3.isRouterUp ||= key.startsWith('ended/');
    return put(key, ...rest);
  };
  await bench.pass(60_000);
  assert.ok(bench.bucket.objects.has('ended/web3/web3-1'));
  assert.deepEqual(calls, []);
});

test('a driver that proves nothing is called again, and after 5 min by another member', async () => {
  const { bench, one, calls } = await silence(() => unknown('no answer from the switch'));
  await bench.pass(320_000);
  assert.deepEqual(new Set(calls), new Set(['web1 web3']));
  assert.equal(one.ends.failures.get('web3')?.because, 'no answer from the switch');
  await bench.pass(15_000);
  assert.equal(calls.at(-1), 'web2 web3');
  assert.equal(one.members.proofOf(WEB3), null);
});

test('of two silent machines the second is ended 10 min after the first', async () => {
  const { bench, web2, two, calls } = await silence();
  bench.claims = [...bench.claims, aClaim('wiki', 'web2')];
  two.stop();
  web2.isRouterUp = false;
  await bench.pass(625_000);
  assert.equal(calls.length, 1);
  await bench.pass(10_000);
  assert.deepEqual(calls.toSorted(), ['web1 web2', 'web1 web3']);
});

test('the driver’s end proof is written once the bucket is back', async () => {
  const region = await silence(() => {
    region.web1.isCutOff = true;
    return seen('off');
  });
  await region.bench.pass(40_000);
  assert.equal(region.two.members.proofOf(WEB3), null);
  region.web1.isCutOff = false;
  await region.bench.pass(3_000);
  assert.ok(region.two.members.proofOf(WEB3) !== null);
  assert.equal(region.calls.length, 1);
});

test('an asker that died after its question goes on in its next daemon', async () => {
  let isOff = false;
  const { bench, web1, one, two, end } = await silence(() => (isOff ? seen('off') : unknown('not yet')));
  await bench.pass(32_000);
  one.stop();
  isOff = true;
  await bench.start(web1, end('web1'));
  await bench.pass(33_000);
  assert.ok(two.members.proofOf(WEB3) !== null);
});

test('a run that has an end proof is displaced; the next boot is an ordinary member', async () => {
  const { bench, web3, one } = await silence();
  await bench.pass(32_000);
  const wrong = await bench.start(web3);
  assert.equal(wrong.members.standing(), 'displaced');
  wrong.stop();
  web3.run = 'web3-2';
  assert.equal((await bench.start(web3)).members.standing(), 'present');
  await bench.pass(1_000);
  assert.deepEqual([one.members.peers()[2]?.ended, one.events.at(-1)?.event], [false, 'machine-back']);
});

test('a beat that this version cannot read is no silence, and stops no command', async () => {
  const { bench, one, calls } = await silence();
  bench.bucket.objects.set('beats/web3', { bytes: Buffer.from('{"schema":"idunn.beat/v2"}'), version: 'newer' });
  await bench.pass(60_000);
  assert.deepEqual([calls, one.members.reader.unreadable()], [[], ['beats/web3']]);
  assert.ok((await one.drain('web2')).ok);
});

test('a router is not quiet for a member whose own router cannot ask', async () => {
  const { bench, web1, web2, web3, one, calls } = await silence();
  web3.isRouterUp = true;
  web1.isRouterUp = web2.isRouterUp = false;
  await bench.pass(45_000);
  assert.deepEqual([calls, one.ends.routerAnswers().get('web3')], [[], undefined]);
});

test('a machine that has left the region turns none off', async () => {
  const { bench, one, two, calls } = await silence();
  two.stop();
  assert.ok((await one.leave('web1')).ok);
  await bench.pass(45_000);
  assert.deepEqual(calls, []);
});

test('a machine counts as ended only once every run that a claim names has its proof', async () => {
  const { bench, one } = await silence();
  bench.claims = [aClaim('shop', 'web3', { home: { member: 'web3', run: 'web3-0' } })];
  bench.bucket.injectedFaults.set('ended/web3/web3-0', Array(100).fill('late'));
  await bench.pass(32_000);
  await one.members.refresh();
  assert.equal(one.members.peers()[2]?.ended, false);
});
