import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConfinedReplay, ReplayedBuilds, ReplayedStart } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ReplayDeps } from './deps.ts';
import { Replays } from './replays.ts';

const VISIT = { atMs: 1, client: '', method: 'GET', host: 'a', path: '/shop', status: 200, bytes: 1, durationMs: 1 };
const PAGE = { status: 200, fault: null, location: null, neededNetwork: false, tries: 1, output: [] };
const ANSWERED = ok({ inspection: { pages: [PAGE] }, programMs: 400, inspectionMs: 30 });
const UNHEALTHY = refused(refusal('rehearsal-failed', 'It did not get healthy.'));
const plan = {
  target: 'shop',
  route: { protocol: 'http' },
  health: { kind: 'attended', probe: { kind: 'tcp' } },
  state: {},
  deadlines: {},
};
const buildsOf = (release: string, migrations: number[] = []) =>
  ({ candidate: { plan, release, migrations }, live: { plan, release: 'old' } }) as unknown as ReplayedBuilds;
const { signal } = new AbortController();

function machine(accessLog = async () => ok([[VISIT], 'end'])) {
  const starts: string[] = [];
  const limits: (number | undefined)[] = [];
  const deps = {
    settings: { timeout_ms: 1 },
    explicit: [],
    clock: { wallMs: () => 0, monotonicMs: () => 0 },
    accessLog,
    host: { migration: { replay: async () => (starts.push('replay') > 0 ? ok([PAGE]) : UNHEALTHY) } },
  } as unknown as ReplayDeps;
  const replays = new Replays({ of: () => deps, hidden: () => [] });
  const rehearse = (release: string, confined: Outcome<ReplayedStart>, plain: Outcome<ReplayedStart> = ok({})) => {
    const start = async (replay?: ConfinedReplay) => {
      starts.push(replay ? 'both' : 'rehearsal');
      if (replay) limits.push(replay.rehearsalMs);
      return replay ? confined : plain;
    };
    return replays.rehearse(buildsOf(release, [0]), start, signal);
  };
  const replay = (release: string) => replays.replay(buildsOf(release), signal, () => {});
  return { starts, limits, rehearse, replay };
}

test('one start serves the rehearsal and the replay, and limits the next first try', async () => {
  const { starts, limits, rehearse, replay } = machine();
  await rehearse('a', ANSWERED);
  assert.partialDeepStrictEqual(await replay('a'), ok({ tried: 1, tookMs: 30 }));
  await rehearse('b', ANSWERED);
  assert.deepEqual(starts, ['both', 'both']);
  assert.deepEqual(limits, [18_000, 4_200]);
});

test('the answers of one build never count for another', async () => {
  const { starts, rehearse, replay } = machine();
  await rehearse('a', ANSWERED);
  await replay('b');
  assert.deepEqual(starts, ['both', 'replay']);
});

test('only a rehearsal without requests refuses a build that does not start', async () => {
  const { starts, rehearse } = machine();
  const plain = refused(refusal('rehearsal-failed', 'It ended with 1.'));
  assert.equal(await rehearse('a', UNHEALTHY, plain), plain);
  await rehearse('b', ANSWERED);
  assert.deepEqual(starts, ['both', 'rehearsal', 'both']);
});

test('a failed migration is not run again', async () => {
  const { starts, rehearse } = machine();
  const failed = refused(refusal('migration-rehearsal-failed', 'It ended with 1.'));
  assert.equal(await rehearse('a', failed), failed);
  assert.deepEqual(starts, ['both']);
});

test('an app that starts only in a plain rehearsal gets no first try until a replay has worked', async () => {
  const { starts, rehearse, replay } = machine();
  assert.equal((await rehearse('a', UNHEALTHY)).ok, true);
  await rehearse('b', ANSWERED);
  await replay('b');
  await rehearse('c', ANSWERED);
  assert.deepEqual(starts, ['both', 'rehearsal', 'rehearsal', 'replay', 'both']);
});

test('an access log that cannot be read stops no rehearsal', async () => {
  const { starts, rehearse } = machine(() => Promise.reject(new Error('EIO')));
  assert.equal((await rehearse('a', ANSWERED)).ok, true);
  assert.deepEqual(starts, ['rehearsal']);
});
