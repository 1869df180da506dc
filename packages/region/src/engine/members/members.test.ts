import assert from 'node:assert/strict';
import { test } from 'node:test';
import { foundRegion, joinRegion } from '../join.ts';
import { MembersBench } from '../testing/bench.ts';

async function two() {
  const bench = new MembersBench();
  const [web1, web2] = [await bench.join('web1'), await bench.join('web2')];
  const [one, other] = [await bench.start(web1), await bench.start(web2)];
  await bench.pass(1_000);
  return { bench, web1, web2, one, other };
}

test('a machine that joins is known to the others, and to their routers, within a second', async () => {
  const { bench, one } = await two();
  await bench.join('web3');
  await bench.pass(1_000);
  assert.equal(one.members.standing(), 'present');
  assert.deepEqual(one.routerPeers(), ['web2:7447', 'web3:7447']);
});

test('at rest, a member writes every 5 s, reads two records a second, and lists once a minute', async () => {
  const { bench, other } = await two();
  other.stop();
  await other.members.refresh();
  const [from, counts] = [bench.bucket.requests.length, new Map<string, number>()];
  await bench.pass(10_000);
  for (const request of bench.bucket.requests.slice(from)) counts.set(request, (counts.get(request) ?? 0) + 1);
  assert.deepEqual(Object.fromEntries(counts), { 'get region': 10, 'get beats/web2': 10, 'put beats/web1': 2 });
});

test('founding and joining can be repeated, and refuse another region and a name that is taken', async () => {
  const { bench, web1 } = await two();
  const [ports, self] = [bench.portsOf(web1), { ...web1, key: 'key-web1' }];
  assert.ok((await joinRegion(ports, self)).ok);
  const answers = [await foundRegion(ports, 'fra', self), await joinRegion(ports, { ...self, identity: 'another' })];
  assert.deepEqual(
    answers.map((answer) => !answer.ok && answer.refusal.code),
    ['region-exists', 'member-exists'],
  );
});

test('without the bucket the standing is unknown, until it answers', async () => {
  const bench = new MembersBench();
  const web1 = await bench.join('web1');
  web1.isCutOff = true;
  const { members } = await bench.start(web1);
  await bench.pass(5_000);
  assert.deepEqual([members.standing(), members.isBucketQuick()], ['unknown', false]);
  web1.isCutOff = false;
  await bench.pass(1_000);
  assert.deepEqual([members.standing(), members.isBucketQuick()], ['present', true]);
});

test('beats whose answers are lost, or which land late, displace nobody', async () => {
  const { bench, one } = await two();
  bench.bucket.injectedFaults.set('beats/web1', ['lost', 'late', 'late', 'lost', 'late']);
  for (let round = 0; round < 20; round += 1) {
    await bench.pass(1_250);
    bench.bucket.landLate();
  }
  assert.deepEqual(bench.bucket.injectedFaults.get('beats/web1'), []);
  assert.equal(one.members.standing(), 'present');
});

test("a restarted daemon goes on, also when its predecessor's last beat lands after it has read", async () => {
  const { bench, web1, one } = await two();
  bench.bucket.injectedFaults.set('beats/web1', ['late', 'late']);
  await one.members.beatNow();
  one.stop();
  const again = await bench.start(web1);
  bench.bucket.landLate();
  await bench.pass(12_000);
  assert.equal(again.members.standing(), 'present');
});

test('a reboot puts the new run into the member record', async () => {
  const { bench, web1, one, other } = await two();
  one.stop();
  web1.run = 'web1-2';
  const again = await bench.start(web1);
  await bench.pass(1_000);
  assert.equal(again.members.standing(), 'present');
  assert.deepEqual(other.members.peers().map(({ member, beat }) => [member.run, beat?.run])[0], ['web1-2', 'web1-2']);
});

test('a copy of the disk is refused by its identity, or by the original that still answers', async () => {
  for (const identity of ['another', 'id-web1']) {
    const { bench, web1, one } = await two();
    const records = new Map(web1.records);
    const copy = await bench.start(bench.machine('web1', { run: 'copy-1', address: 'copy:7447', identity, records }));
    web1.isRouterUp = identity === 'id-web1';
    await bench.pass(10_000);
    assert.deepEqual([copy.members.standing(), copy.members.refusal()?.code], ['unknown', 'copied-machine']);
    assert.equal(one.members.standing(), 'present');
    assert.equal(bench.bucket.read('members/web1')?.['run'], 'web1-1');
  }
});

test('a foreign beat displaces a run until a reboot, also in its next daemon without the bucket', async () => {
  const { bench, web1, one } = await two();
  const twin = await bench.start(bench.machine('web1', { records: new Map(web1.records) }));
  await bench.pass(5_000);
  assert.deepEqual([one.members.standing(), twin.members.standing()], ['displaced', 'present']);
  assert.deepEqual(one.events, [{ event: 'displaced', machine: 'web1' }]);
  for (const daemon of [one, twin]) daemon.stop();
  web1.isCutOff = true;
  const again = await bench.start(web1);
  assert.equal(again.members.standing(), 'displaced');
  again.stop();
  bench.machines.pop();
  Object.assign(web1, { isCutOff: false, run: 'web1-2' });
  assert.equal((await bench.start(web1)).members.standing(), 'present');
});

test('a daemon that comes back to a member which has gone on in another run is displaced', async () => {
  const { bench, web1, one } = await two();
  one.stop();
  web1.isRouterUp = false;
  await bench.start(bench.machine('web1', { run: 'web1-2' }));
  assert.equal((await bench.start(web1)).members.standing(), 'displaced');
  assert.equal(bench.bucket.read('beats/web1')?.['run'], 'web1-2');
});

test('a daemon does not act in a region of another format', async () => {
  const { bench, one } = await two();
  const region = { ...bench.bucket.read('region'), format: 99 };
  bench.bucket.objects.set('region', { bytes: Buffer.from(JSON.stringify(region)), version: 'newer' });
  await bench.pass(1_000);
  const beat = bench.bucket.read('beats/web1');
  await bench.pass(10_000);
  assert.deepEqual([one.members.standing(), one.members.refusal()?.code], ['unknown', 'region-format']);
  assert.deepEqual(bench.bucket.read('beats/web1'), beat);
});

test('a machine that died long ago does not look fresh to a daemon that has just started', async () => {
  const { bench, web1, one, other } = await two();
  for (const daemon of [one, other]) daemon.stop();
  await bench.pass(60_000);
  assert.ok(((await bench.start(web1)).members.peers()[1]?.silentMs ?? 0) >= 60_000);
});

test('when the bucket is back, the others have time to beat before they count as silent', async () => {
  const { bench, web1, web2, one } = await two();
  web1.isCutOff = web2.isCutOff = true;
  await bench.pass(60_000);
  web1.isCutOff = false;
  await bench.pass(3_000);
  assert.deepEqual(one.events, []);
  await bench.pass(5_000);
  assert.deepEqual(one.events, [{ event: 'machine-silent', machine: 'web2' }]);
});

test('a daemon replaces an own beat that it cannot read', async () => {
  const { bench, web1, one } = await two();
  one.stop();
  bench.bucket.objects.set('beats/web1', { bytes: Buffer.from('{"schema":"idunn.beat/v2"}'), version: 'newer' });
  assert.equal((await bench.start(web1)).members.standing(), 'present');
});

test('after R2 has refused a beat, urgent ones keep to one write a second, and the pace returns', async () => {
  const { bench, one } = await two();
  await bench.pass(2_000);
  const [written, refused]: [number[], number[]] = [[], []];
  bench.bucket.throttles = (key) => {
    if (key !== 'beats/web1') return false;
    const nowMs = bench.time.clock.monotonicMs();
    const isEarly = nowMs - (written.at(-1) ?? Number.NEGATIVE_INFINITY) < 1_000;
    (isEarly ? refused : written).push(nowMs);
    return isEarly;
  };
  const hurryTwice = async (): Promise<number[]> => {
    void one.members.beatNow();
    await bench.pass(300);
    void one.members.beatNow();
    await bench.pass(60_000);
    return [written.splice(0).length, refused.splice(0).length];
  };
  assert.deepEqual(await hurryTwice(), [14, 1]);
  await bench.pass(4_000);
  assert.equal((await hurryTwice())[1], 0);
});
