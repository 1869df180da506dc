import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ServingReplica } from '@idunn/authority';
import { causesOf, firstJudgement, type HealthCauses, type HealthReading, judge } from './judge.ts';

type Look = Partial<
  Pick<HealthReading, 'ended' | 'errors' | 'plan' | 'trouble' | 'availability' | 'refusing'> &
    Pick<ServingReplica, 'isWell' | 'ends'>
>;

/** Judges a look every ten seconds. `changes` lists each opening and closing with its second. */
function watch(seconds: number, at: (second: number) => Look, open: HealthCauses = {}) {
  let judgement = firstJudgement(0, 'sha256:one', open);
  const changes: string[] = [];
  for (let second = 10; second <= seconds; second += 10) {
    const { isWell = true, ends = [], ...look } = at(second);
    const before = causesOf(judgement);
    const replicas = [{ replica: 1, activation: 'act-1', isWell, ends }];
    judgement = judge(judgement, { atMs: second * 1_000, plan: 'sha256:one', ended: 0, errors: 0, replicas, ...look });
    for (const code of ['many-errors', 'unhealthy', 'writes-refused'] as const) {
      const now = causesOf(judgement)[code];
      if (!before[code] !== !now) changes.push(`${code} ${now ? 'opens' : 'closes'} ${second}`);
    }
  }
  return { changes, symptom: judgement.symptom };
}

test('a busy service that fails is called unhealthy at once, and has one incident until it is calm', () => {
  const traffic = (second: number): Look => ({ ended: 100, errors: second > 600 && second <= 900 ? 100 : 0 });
  assert.deepEqual(watch(610, traffic), {
    changes: [],
    symptom: { health: 'unhealthy', detail: '100 of its last 100 requests got a server error' },
  });
  assert.deepEqual(watch(2_000, traffic), {
    changes: ['many-errors opens 640', 'many-errors closes 1080'],
    symptom: undefined,
  });
});

test('a service with a request every ten minutes is judged too, and silence closes nothing', () => {
  const { changes } = watch(20_000, (second) =>
    second % 600 === 0 ? { ended: 1, errors: Number(second > 6_000 && second <= 12_000) } : {},
  );
  assert.deepEqual(changes, ['many-errors opens 9000', 'many-errors closes 15000']);
});

test('stray errors, one short burst and a steady trickle open nothing', () => {
  const quiet = { changes: [], symptom: undefined };
  assert.deepEqual(
    watch(3_600, (second) => (second === 10 ? { ended: 1, errors: 1 } : {})),
    quiet,
  );
  assert.deepEqual(
    watch(3_600, (second) => ({ ended: 20, errors: second === 600 ? 20 : 0 })),
    quiet,
  );
  assert.deepEqual(
    watch(3_600, () => ({ ended: 1_000, errors: 30 })),
    quiet,
  );
});

test('errors that come and go keep one incident', () => {
  const everyFourth = watch(36_000, (second) => (second % 60 ? {} : { ended: 1, errors: Number(second % 240 === 0) }));
  const waves = watch(3_600, (second) => ({ ended: 50, errors: second % 180 < 60 ? 50 : 0 }));
  assert.deepEqual([everyFourth.changes.length, waves.changes.length], [1, 1]);
});

test('a new release closes the incident without traffic, unless it fails too', () => {
  const deployed =
    (errors: number) =>
    (second: number): Look =>
      second <= 60 ? { ended: 5, errors: 5 } : { plan: 'sha256:two', ended: errors, errors };
  assert.deepEqual(watch(900, deployed(0)).changes, ['many-errors opens 40', 'many-errors closes 240']);
  assert.deepEqual(watch(900, deployed(1)).changes, ['many-errors opens 40']);
});

test('a check that fails for a minute opens an incident, which a good moment or a restart does not close', () => {
  assert.deepEqual(watch(600, (second) => ({ isWell: second % 300 > 30 })).changes, []);
  const hung = (second: number): Look => ({
    isWell: second > 200 && second <= 400 ? null : second === 150 || second > 400,
  });
  assert.deepEqual(watch(900, hung).changes, ['unhealthy opens 70', 'unhealthy closes 460']);
  assert.equal(watch(70, hung).symptom?.health, 'unhealthy');
});

test('what an earlier daemon found stands until it is disproved', () => {
  const open = { 'many-errors': 'many', unhealthy: 'hangs' };
  assert.deepEqual(watch(900, () => ({ isWell: null }), open).changes, []);
  assert.deepEqual(watch(900, () => ({ ended: 1 }), open).changes, ['unhealthy closes 60', 'many-errors closes 180']);
});

test('a worker that crashes every two minutes keeps dying; one that exits on purpose does not', () => {
  const worker =
    (how: string, streak = 1) =>
    (second: number): Look => {
      const run = Math.min(10, Math.floor(second / 120));
      return { ends: run === 0 ? [] : [{ name: 'mail', run, how, streak }] };
    };
  assert.deepEqual(watch(3_600, worker('was ended by SIGKILL')).changes, [
    'unhealthy opens 360',
    'unhealthy closes 1560',
  ]);
  assert.equal(watch(400, worker('exited with code 1')).symptom?.health, 'degraded');
  assert.deepEqual(watch(3_600, worker('exited with code 0')).changes, []);
  assert.deepEqual(watch(3_600, worker('exited with code 1', 2)).changes, [], 'that is process-down');
});

test('a project whose website answers has one incident while a container is in trouble', () => {
  const trouble = 'its container worker keeps crashing';
  const { changes } = watch(600, (second) => (second > 100 && second <= 300 ? { trouble } : {}));
  assert.deepEqual(changes, ['unhealthy opens 170', 'unhealthy closes 360']);
  assert.deepEqual(watch(600, (second) => (second === 100 ? { trouble } : {})).changes, []);
});

test('a worker’s loop is one incident at any period, and a new daemon keeps it', () => {
  for (const period of [70, 610, 2_400]) {
    const worker =
      (earlierRuns: number) =>
      (second: number): Look => {
        const run = earlierRuns + Math.min(10, Math.floor(second / period));
        return { ends: run === 0 ? [] : [{ name: 'mail', run, how: 'exited with code 1', streak: 1 }] };
      };
    const closing = `unhealthy closes ${13 * period}`;
    assert.deepEqual(watch(20 * period, worker(0)).changes, [`unhealthy opens ${3 * period}`, closing]);
    assert.deepEqual(watch(20 * period, worker(5), { unhealthy: 'it crashes' }).changes, [closing]);
  }
});

test('the errors of an outage end with it, also without a further request', () => {
  const outage = (second: number): Look => ({
    availability: { isOut: second > 110 && second <= 200, launches: 'one' },
    ...(second > 100 && second <= 210 && { ended: 50, errors: 50 }),
  });
  assert.equal(watch(200, outage).symptom?.health, 'unhealthy');
  assert.deepEqual(watch(210, outage), {
    changes: ['many-errors opens 140', 'many-errors closes 210'],
    symptom: undefined,
  });
  const betweenTwoLooks = (second: number): Look => ({
    availability: { isOut: false, launches: second < 100 ? 'one' : 'two' },
    ...(second === 100 && { ended: 50, errors: 50 }),
  });
  assert.deepEqual(watch(200, betweenTwoLooks), { changes: [], symptom: undefined });
});

test('an outage does not excuse the errors before it or after it', () => {
  const failingFrom =
    (first: number) =>
    (second: number): Look => ({
      availability: { isOut: second === 300, launches: 'one' },
      ended: 50,
      errors: second >= first ? 50 : 0,
    });
  assert.deepEqual(watch(900, failingFrom(10)).changes, ['many-errors opens 40']);
  assert.deepEqual(watch(900, failingFrom(300)).changes, ['many-errors opens 350']);
});

test('a few good answers end the symptom of a burst whose cause Idunn does not know', () => {
  const burst = (second: number): Look => (second === 10 ? { ended: 500, errors: 500 } : { ended: 1 });
  assert.deepEqual([watch(30, burst).symptom?.health, watch(40, burst).symptom], ['unhealthy', undefined]);
});

test('a server that refuses writes is unhealthy until it is seen to take one, also for the next daemon', () => {
  const takesAt = (second: number): Look => (second === 100 ? { refusing: null } : {});
  assert.deepEqual(watch(10, () => ({ refusing: 'full' })).changes, ['writes-refused opens 10']);
  assert.deepEqual(watch(90, takesAt, { 'writes-refused': 'full' }).symptom, { health: 'unhealthy', detail: 'full' });
  assert.deepEqual(watch(100, takesAt, { 'writes-refused': 'full' }), {
    changes: ['writes-refused closes 100'],
    symptom: undefined,
  });
});
