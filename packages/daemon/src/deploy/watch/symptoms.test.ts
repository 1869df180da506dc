import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerStatus } from '@idunn/schemas';
import { trialOfProcesses } from './old-version.ts';
import type { ProcessFacts } from './process-facts.ts';
import { containerFacts } from './projects/containers.ts';
import { bench } from './testing/bench.ts';

const bot = (exits: number, more: Partial<ProcessFacts> = {}): ProcessFacts[] => [
  {
    id: 'bot',
    name: 'bot',
    noun: 'container',
    isRunning: true,
    exits,
    hasFailed: exits > 0,
    how: null,
    sinceMs: Infinity,
    ...more,
  },
];
/** What the watch reads from the status of a project with one container. */
function inProject(more: Partial<ContainerStatus>, restarted = 0): readonly ProcessFacts[] | null {
  const names = { name: 'bot', service: 'bot', image: null, imageId: null, isOneOff: false, isWebsite: false };
  const run = { since: '2100-01-01T00:00:00Z', restarts: 0, exitCode: null, health: null, trouble: null, ports: [] };
  const containers = [{ ...names, ...run, state: 'running' as const, ...more }];
  return containerFacts({ project: { containers, unprotected: [] }, transaction: null }, restarted);
}
const diesEvery = (ms: number, more?: Partial<ProcessFacts>) => (liveMs: number, isOld: boolean) =>
  isOld ? bot(0) : bot(Math.floor(liveMs / ms), more);
const ran = (runMs: number, hasExited = false) => [{ name: 'bot', runMs, hasExited }];

/** A service without a website, whose old version ran for a short time. */
const BOT = { before: 0, watchMs: 300_000, comparison: { hasWebsite: false }, ranBefore: ran(6_000) } as const;

test('a bot that keeps crashing is taken back once, wherever the daemon dies', async () => {
  for (let diesAt = 0; diesAt <= 6; diesAt++) {
    const { seen, pass, because } = bench({ ...BOT, processes: diesEvery(4_000) });
    seen.diesAt = diesAt;
    assert.equal(await pass(90), 'rolled-back', `at step ${diesAt}`);
    assert.deepEqual([seen.operations.size, seen.rolledBackTo], [1, 'sha256:old']);
    assert.match(
      because(),
      /^its container bot keeps crashing: .*last lines were "no such module"\. Idunn rolled back/,
    );
  }
});

test('two crashes are enough only if they come after the same time', async () => {
  assert.equal(await bench({ ...BOT, processes: diesEvery(40_000) }).pass(85), 'rolled-back');
  const killedTwice = (liveMs: number) => bot(Number(liveMs > 10_000) + Number(liveMs > 100_000));
  assert.equal(await bench({ ...BOT, processes: killedTwice }).pass(301), 'passed');
});

test('a worker that stays down is taken back, although the website answers well', async () => {
  const down = bot(1, { isRunning: false, how: 'exited with code 1' });
  const { pass, because } = bench({ ranBefore: ran(6_000), processes: (_, isOld) => (isOld ? bot(0) : down) });
  assert.equal(await pass(35, 5), 'rolled-back');
  assert.match(because(), /^its container bot exited with code 1, and stays down/);
});

for (const [what, changes] of Object.entries({
  'crashes until its database is up': { processes: (liveMs: number) => bot(Math.min(8, Math.floor(liveMs / 2_500))) },
  'crashed as often before': { ranBefore: ran(3_000, true), processes: diesEvery(4_000) },
  'was down before': { ranBefore: ran(0, true), processes: () => bot(1, { isRunning: false }) },
  'exits with 0 by design': { ranBefore: ran(20_000), processes: diesEvery(60_000, { hasFailed: false }) },
  'exits with 0 after a number of jobs, as before': {
    ranBefore: ran(3_600_000, true),
    processes: diesEvery(20_000, { hasFailed: false }),
  },
  'is stopped by hand again and again': {
    processes: (liveMs: number) => {
      const stops = Math.floor(liveMs / 20_000);
      return inProject({ isWebsite: true, restarts: stops, stops }, stops);
    },
  },
  'is kept down by hand': { processes: () => inProject({ state: 'exited', exitCode: 143, trouble: 'down', stops: 1 }) },
  'has become a one-off': {
    ranBefore: ran(86_400_000),
    processes: () => inProject({ isOneOff: true, state: 'completed', exitCode: 0 }),
  },
  'completes a job that the old version began': {
    ranBefore: ran(3_600_000),
    processes: (liveMs: number) =>
      bot(Number(liveMs > 9_000), { isRunning: liveMs <= 9_000, hasFailed: false, sinceMs: 0 }),
  },
  'takes long to come back after a reboot': {
    processes: (liveMs: number) => bot(1, { isRunning: liveMs > 90_000, isRestarting: true }),
  },
  'is restarted by commands': {
    processes: (liveMs: number) => (liveMs % 20_000 < 4_000 ? null : bot(Math.floor(liveMs / 20_000))),
  },
})) {
  test(`a container that ${what} is no fault of the version`, async () => {
    assert.equal(await bench({ ...BOT, ...changes }).pass(301), 'passed');
  });
}

test('a website that crashes is taken back, although somebody has also stopped it once', async () => {
  const processes = (liveMs: number) => {
    const restarts = 1 + Math.floor(liveMs / 20_000);
    return inProject({ isWebsite: true, restarts, stops: 1 }, restarts);
  };
  assert.equal(await bench({ ...BOT, processes }).pass(65), 'rolled-back');
});

test('the old version is proven on migrated data only by all its processes, and an exit blames no data', () => {
  const [db, worker] = [
    { name: 'db', ranMs: 10_000 },
    { name: 'worker', ranMs: 10_000 },
  ];
  const exited = { ...worker, exit: { how: 'exited with code 1', isRepeated: false, lastLines: ['cannot log in'] } };
  assert.deepEqual(
    [[db, worker], [db], [db, exited]].map((seen) => trialOfProcesses(['db', 'worker'], seen)),
    [
      { kind: 'passed' },
      { kind: 'not-tried', because: 'worker did not run on a copy' },
      { kind: 'not-tried', because: 'worker exited with code 1 on a copy' },
    ],
  );
});

test('a container that ran for days and now exits with 0 again and again is taken back', async () => {
  const processes = diesEvery(4_000, { hasFailed: false });
  assert.equal(await bench({ ...BOT, ranBefore: ran(86_400_000), processes }).pass(60), 'rolled-back');
});

for (const [changes, why] of [
  [{ comparison: { mode: 'warn' } }, /needs compare = "stop" under \[rehearsal\]/],
  [{ comparison: { isForced: true } }, /--deploy-anyway/],
  [{ wayBack: { isAllowed: false } }, /rollback is off/],
  [{ wayBack: { hasState: true } }, /old version is unproven/],
] as const) {
  test(`a crash without a rollback is reported until it ends: ${why.source}`, async () => {
    const processes = (liveMs: number) => bot(Math.floor(Math.min(liveMs, 100_000) / 4_000));
    const { seen, pass, because } = bench({ ...BOT, ...changes, processes });
    assert.equal(await pass(390), 'errors');
    assert.match(because(), why);
    assert.deepEqual([await pass(20), seen.operations.size], ['recovered', 0]);
  });
}

test('a service that has not asked for the comparison gets its verdict at once, as before', async () => {
  assert.equal(await bench({ ...BOT, comparison: { mode: 'warn' }, processes: () => bot(0) }).pass(1), 'not-judged');
});

test('crashes are not judged after going back, with the comparison off, or in an outage', async () => {
  for (const changes of [{ record: { isRollback: true } }, { comparison: { mode: 'off' } }] as const)
    assert.equal(await bench({ ...BOT, ...changes, processes: diesEvery(4_000) }).pass(90), 'not-judged');
  const { seen, pass } = bench({ ...BOT, processes: diesEvery(4_000) });
  Object.assign(seen.circumstances, { storeDown: 'refused' });
  assert.deepEqual([await pass(90), seen.operations.size], ['not-judged', 0]);
});

test('the blame is withdrawn if the old version crashes too', async () => {
  const { seen, pass } = bench({ ...BOT, processes: (liveMs) => diesEvery(4_000)(liveMs, false) });
  assert.deepEqual([await pass(120), seen.record.blame?.isWithdrawn], ['not-judged', true]);
});

const PAGES = ['/', '/about', '/blog/one', '/shop/7'];

/** Each second, two clients ask for each path. The old version has answered `PAGES`, and all that is in `known`. */
async function visitFor(
  answers: Readonly<Record<string, number>>,
  known = Object.keys(answers),
  { client, limitsAddresses = false }: { client?: string; limitsAddresses?: boolean } = {},
) {
  const { pass, visit, because } = bench({
    comparison: { limitsAddresses },
    between: [Object.fromEntries([...PAGES, ...known].map((one) => [one, 200]))],
  });
  let state = '';
  for (let second = 0; second < 20 && state !== 'rolled-back'; second++) {
    for (const [path, status] of Object.entries(answers)) visit(2, status, client, path);
    state = await pass(1);
  }
  return { state, because: because() };
}
const all = (paths: readonly string[], status: number) => Object.fromEntries(paths.map((path) => [path, status]));

test('a version in which most pages have vanished is taken back', async () => {
  for (const answers of [{ ...all(PAGES, 404), '/': 200 }, all(PAGES, 403), all(PAGES, 400)]) {
    const { state, because } = await visitFor(answers);
    assert.equal(state, 'rolled-back');
    assert.match(because, /^pages that worked before have vanished: .*GET \/about answers 40\d/);
  }
});

test('no pages vanish by a scanner, one client, barred addresses, logins, old assets or one section', async () => {
  const harmless = [
    await visitFor(all(['/wp-admin', '/phpmyadmin', '/backup', '/old'], 404), []),
    await visitFor(all(PAGES, 404), [], { client: 'one' }),
    await visitFor(all(PAGES, 403), [], { limitsAddresses: true }),
    await visitFor(all(PAGES, 401)),
    await visitFor(all(['/inbox', '/settings', '/orders'], 403)),
    await visitFor(all(['/app-1a.js', '/css/main-2b.css', '/_next/data/3c', '/api/v1/me'], 404)),
    await visitFor(all(['/blog/one', '/blog/two', '/blog/three'], 404)),
    await visitFor({ ...all(PAGES, 200), ...all(['/a', '/b', '/c'], 404) }),
  ];
  assert.deepEqual(new Set(harmless.map(({ state }) => state)), new Set(['watching']));
});
