import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Decision, type DeployEvidence, decide, type TransactionRecord } from '@idunn/authority';
import { absent, ok, refusal } from '@idunn/kernel';
import { dice } from '../seed.ts';
import type { Broken } from '../simulation.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import { commitOf } from '../world/sources.ts';
import type { SitePromise } from './testing/disk.ts';
import { ACTIONS, SiteRun, type SiteScenario, type SiteStep, TARGET } from './testing/site-run.ts';

type InjectedFault = NonNullable<SiteScenario['at']>[number];

async function run(steps: readonly SiteStep[], at: SiteScenario['at'] = {}, seed = 1): Promise<SiteRun> {
  const done = await new SiteRun({ seed, steps, at }).run();
  assert.deepEqual(done.disk.violations, [], JSON.stringify({ seed, steps, at }));
  return done;
}

/** The steps once for each point of the last `struck` of them, with the fault there. */
async function* sweep(
  steps: readonly SiteStep[],
  struck: number,
  injectedFault: InjectedFault,
): AsyncGenerator<SiteRun> {
  const [from, to] = [(await run(steps.slice(0, -struck))).points, (await run(steps)).points];
  assert.ok(to - from > 10);
  for (let point = from + 1; point <= to; point += 1) yield run(steps, { [point]: injectedFault });
}

async function statusOf(done: SiteRun) {
  let view: Awaited<ReturnType<NonNullable<SiteRun['engine']>['target']>> | undefined;
  void done.engine?.target(TARGET).then((one) => (view = one));
  await done.time.run(() => view !== undefined, done.time.nowMs + 1_000);
  return view;
}

const LIFECYCLE: readonly SiteStep[] = ['up 1', 'up 2', 'up 2', 'down', 'rollback'];

for (const injectedFault of ['die-before', 'die-after', 'lost', 'reboot'] as const) {
  test(`I6: ${injectedFault} at each point of a site's lifecycle changes no outcome`, async () => {
    for await (const { outcomes, disk } of sweep([...LIFECYCLE, 'remove'], LIFECYCLE.length + 1, injectedFault)) {
      assert.equal(outcomes.join(), 'admitted,admitted,unchanged,done,admitted,done');
      assert.deepEqual([disk.link, disk.directories.size, disk.isRouted], [null, 0, false]);
    }
  });
}

const CUTS = {
  'a reset': { forMs: 100, noticedAfterMs: 0 },
  'a cut that outlasts every deadline': { forMs: 150_000, noticedAfterMs: 8_000 },
  'a cut in which the daemon dies': { forMs: 4_000, noticedAfterMs: 1_000, meanwhile: 'death' },
} as const;
for (const [name, cut] of Object.entries(CUTS)) {
  test(`I10: ${name} at a call to the site's agent changes no outcome`, async () => {
    const lifecycle = { seed: 1, steps: [...LIFECYCLE, 'remove'] } as const;
    const { points } = (await new SiteRun({ ...lifecycle, cuts: [] }).run()).network;
    assert.ok(points.some((point) => point.name === 'after flip'));
    for (const point of pointsTried(1, points.length, EVERY_POINT ? 1 : 7)) {
      const { outcomes, disk } = await new SiteRun({ ...lifecycle, cuts: [{ ...cut, atMs: 0, point }] }).run();
      assert.deepEqual(
        [points[point - 1]?.name, outcomes.join(), disk.violations, disk.link, disk.directories.size, disk.isRouted],
        [points[point - 1]?.name, 'admitted,admitted,unchanged,done,admitted,done', [], null, 0, false],
      );
    }
  });
}

test('I10: the status of a site on a silent machine is unknown, and blames only the machine', async () => {
  const done = await new SiteRun({ seed: 1, steps: ['up 1'], cuts: [] }).run();
  done.network.cut({ forMs: 200_000, noticedAfterMs: 0 });
  await done.time.run(() => false, done.time.nowMs + 150_000);
  assert.deepEqual((await statusOf(done))?.static?.served, { state: 'unknown', directory: null });
  assert.deepEqual([...new Set(done.engine?.incidents().map(({ code }) => code))], ['agent-silent']);
  await done.time.run(() => false, done.time.nowMs + 60_000);
  assert.deepEqual([(await statusOf(done))?.static?.served?.state, done.engine?.incidents()], ['release', []]);
});

test('a site goes down by itself when its machine is destroyed, and can be removed', async () => {
  const steps = ['up 1', 'destroy the machine', 'down', 'remove'] as const;
  const { outcomes, engine } = await new SiteRun({ seed: 1, steps, cuts: [] }).run();
  assert.deepEqual([outcomes, engine?.incidents()], [['admitted', 'unchanged', 'done'], []]);
});

const ENDS: readonly (readonly [InjectedFault, readonly string[]])[] = [
  ['cancel', ['admitted', 'cancelled: cancelled-by-operator']],
  ['delete the site file', ['aborted: site-carry-unusable', 'admitted']],
  ['freeze for a while', ['admitted']],
  ['stall the route', ['admitted']],
  ['replace the link for a while', ['aborted: site-link-unexpected', 'admitted', 'rejected: site-link-unexpected']],
];
for (const [injectedFault, expected] of ENDS) {
  test(`${injectedFault} at each point of a deployment: it ends whole, or leaves no directory`, async () => {
    const seen = new Set<string>();
    for await (const { outcomes, disk } of sweep(['up 1', 'up 2'], 1, injectedFault)) {
      seen.add(outcomes[1] ?? '');
      assert.equal(disk.directories.size, outcomes[1] === 'admitted' ? 2 : 1);
    }
    assert.deepEqual([...seen].sort(), expected);
  });
}

test('a link that stays replaced ends the flip with an incident, and a rollback is the way on', async () => {
  let givenUp = 0;
  const [from, to] = [(await run(['up 1'])).points, (await run(['up 1', 'up 2'])).points];
  for (let point = from + 1; point <= to; point += 1) {
    const stuck = await run(['up 1', 'up 2'], { [point]: 'replace the link' });
    if (stuck.outcomes[1] !== 'operator-required: site-flip-unfinished') continue;
    givenUp += 1;
    assert.deepEqual(
      stuck.engine?.incidents().map(({ code }) => code),
      ['site-flip-unfinished'],
    );
    assert.equal((await statusOf(stuck))?.static?.linked.state, 'foreign');
    const back = await run(['up 1', 'up 2', 'clear the link', 'rollback'], { [point]: 'replace the link' });
    assert.deepEqual([back.disk.served, back.engine?.incidents()], [[back.disk.named], []]);
  }
  assert.ok(givenUp >= 3, `${givenUp}`);
});

test('I4: a route that stops answering is seen by the status, and becomes an incident', async () => {
  const done = await run(['up 1', 'restart']);
  assert.equal(done.outcomes[1], 'refused: not-a-service');
  done.disk.isRouted = false;
  assert.deepEqual((await statusOf(done))?.static?.served, { state: 'absent', directory: null });
  await done.time.run(() => false, done.time.nowMs + 50_000);
  assert.deepEqual(
    done.engine?.incidents().map(({ code }) => code),
    ['site-route-disagrees'],
  );
});

test('a route that comes back soon after a reboot opens no incident', async () => {
  const done = await run(['up 1']);
  done.disk.isRouted = false;
  ACTIONS.reboot(done);
  await done.time.run(() => false, done.time.nowMs + 10_000);
  assert.deepEqual(done.engine?.incidents(), []);
});

test('down and remove end a route that restored records do not know', async () => {
  for (const step of ['down', 'remove'] as const) {
    const restored = new SiteRun({ seed: 1, steps: [step] });
    restored.disk.isRouted = true;
    assert.deepEqual([(await restored.run()).outcomes, restored.disk.isRouted], [['done'], false]);
  }
});

test('a route that restored records do not know is an incident, until up or down', async () => {
  for (const steps of [[], ['up 1'], ['down']] as const) {
    const restored = new SiteRun({ seed: 1, steps });
    restored.disk.isRouted = true;
    const told = (await restored.run()).engine?.incidents().map(({ code }) => code);
    assert.deepEqual([steps, told], [steps, steps.length === 0 ? ['unrecorded-site'] : []]);
  }
});

test('I13: a site that is revoked at any point of its deployment is not served in the end', async () => {
  const seen = new Set<string>();
  for await (const { outcomes, disk, engine } of sweep(['up 1', 'up 2'], 1, 'revoke the newest build')) {
    const [revoked] = Object.values(engine?.releases.barred ?? {});
    const flips = [...disk.transactions.values()].flatMap(({ state }) => (state.phase === 'complete' ? 1 : []));
    const served = disk.isRouted ? flips.length : 0;
    const isFirst = revoked?.source.commit === commitOf(TARGET, 'good/1');
    seen.add(`${isFirst ? 'first' : 'second'}: ${outcomes[1]}, serves ${served}`);
  }
  assert.deepEqual([...seen].sort(), [
    'first: admitted, serves 2',
    'second: aborted: release-revoked, serves 1',
    'second: admitted, serves 0',
  ]);
});

test('seeded runs keep every promise', async () => {
  const actions = Object.keys(ACTIONS) as (keyof typeof ACTIONS)[];
  const commands: readonly SiteStep[] = ['up 1', 'up 2', 'up 3', 'up 4', 'rollback', 'rollback', 'down', 'remove'];
  const mends: readonly SiteStep[] = ['edit the site file', 'clear the link'];
  const injectedFaults: readonly InjectedFault[] = ['die-before', 'die-after', 'lost', 'doubled', 'late', ...actions];
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= Number(process.env['IDUNN_SITE_SEEDS'] ?? 60); seed += 1) {
    const roll = dice(seed);
    const steps = Array.from({ length: 10 }, () => roll.pick(roll.hits(0.8) ? commands : mends));
    const at = Object.fromEntries(Array.from({ length: 10 }, () => [roll.between(1, 180), roll.pick(injectedFaults)]));
    for (const one of (await run(steps, at, seed)).outcomes) outcomes.add(one.split(':')[0] ?? '');
  }
  assert.equal(
    [...outcomes].sort().join(),
    'aborted,admitted,cancelled,done,operator-required,refused,rejected,unchanged',
  );
});

const changing = (change: (next: Decision, tx: TransactionRecord, e: DeployEvidence) => Decision): Broken => ({
  decide: (tx, e) => change(decide(tx, e), tx, e),
});
const assuming = (kind: string, answer: (tx: TransactionRecord) => unknown): Broken => ({
  decide: (tx, e) => {
    const next = decide(tx, e);
    if (next.kind !== 'act' || next.effect.kind !== kind) return next;
    const { effect } = next;
    const key = 'site' in effect ? `${kind} ${effect.site.directory} 0` : `${kind} ${'plan' in effect && effect.plan}`;
    return decide(tx, {
      ...e,
      answers: { ...e.answers, [key]: { effect, outcome: ok(answer(tx)), atMs: 0, attempts: 1 } },
    });
  },
});
const nothing = { subject: null, launch: null, gone: true, withdraw: null };
const why = refusal('phase-deadline', 'late');

const MUTANTS: readonly (readonly [SitePromise, string, Broken, SiteStep?])[] = [
  ['sealed', 'flips without a check', assuming('check-site', () => ({ carry: null }))],
  ['true-outcome', 'does not ask the route', assuming('serve-site', () => ({ served: null }))],
  ['freeze', 'reads no freeze', { decide: (tx, e) => decide(tx, { ...e, freeze: absent }) }, 'freeze for a while'],
  [
    'intent',
    'renames before its intent',
    changing((next, { state }, e) =>
      next.kind === 'persist' && state.phase === 'sealing' && state.site !== null && !('flip-site' in e.answers)
        ? { kind: 'act', effect: { kind: 'flip-site', site: state.site } }
        : next,
    ),
  ],
  [
    'no-abort',
    'aborts when the route is slow',
    changing((next, { state }) =>
      next.kind === 'wait' && state.phase === 'flipping'
        ? { kind: 'persist', entered: [], state: { phase: 'aborting', outcome: 'aborted', why, ...nothing } }
        : next,
    ),
    'stall the route',
  ],
  [
    'kept',
    'prunes all but the newest directory',
    changing((next) =>
      next.kind === 'act' && next.effect.kind === 'prune-site'
        ? { ...next, effect: { ...next.effect, keep: [] } }
        : next,
    ),
  ],
  [
    'way-back',
    'orders flips by the wall clock',
    {
      decide: (tx, e) => {
        const flips = (e.target.flips ?? []).toSorted((a, b) => b.flippedAt.wallMs - a.flippedAt.wallMs);
        const site = e.site && {
          site: {
            ...e.site,
            link: { kind: 'seen', value: { kind: 'release', id: flips[0]?.directory ?? '' } },
          } as const,
        };
        return decide(
          tx,
          tx.request.kind === 'rollback' && tx.state.phase === 'planned'
            ? { ...e, ...site, target: { ...e.target, flips } }
            : e,
        );
      },
    },
    'set the clock back',
  ],
  [
    'ends',
    'waits on the route for ever',
    changing((next, { state }) =>
      state.phase === 'flipping' && state.step === 'renamed'
        ? { kind: 'wait', what: 'the route', remedy: 'none', untilMs: null, wakeAtMs: null }
        : next,
    ),
  ],
];
for (const [promise, name, broken, action = 'edit the site file'] of MUTANTS) {
  test(`${promise}: a variant that ${name} is caught by that checker, whole decisions pass`, async () => {
    const steps: readonly SiteStep[] = ['up 1', action, 'up 2', 'rollback'];
    await run(steps);
    const { disk } = await new SiteRun({ seed: 1, steps }, broken).run();
    assert.equal(disk.violations[0]?.of, promise, JSON.stringify(disk.violations));
  });
}
