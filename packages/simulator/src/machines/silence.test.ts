import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type DeployEvidence, decide, decideContinuity, type FleetPorts, type RecordOf } from '@idunn/authority';
import { absent } from '@idunn/kernel';
import { depending } from '../dependency-scenarios.ts';
import type { NetworkCut, Scenario } from '../scenario.ts';
import type { Broken, Report } from '../simulation.ts';
import { pointsTried } from '../sweep.ts';
import { running } from '../testing/revocations.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import { EPOCH_MS } from './testing/link.ts';
import { apart, COMMAND_MS, cutEverywhere, runApart, scriptOf, THERE } from './testing/script.ts';

const CUTS = {
  'a delay that the link does not notice': { forMs: 4_000, noticedAfterMs: 8_000 },
  'a reset': { forMs: 100, noticedAfterMs: 0 },
  'a long cut': { forMs: 130_000, noticedAfterMs: 8_000 },
  'a cut in which the daemon dies': { forMs: 10_000, noticedAfterMs: 2_000, meanwhile: 'death' },
  'a cut in which the daemon’s machine boots': { forMs: 10_000, noticedAfterMs: 2_000, meanwhile: 'reboot' },
} as const;
const LONG: NetworkCut = { ...CUTS['a long cut'], atMs: 1_500 };
const COMMANDS = ['up', 'restart', 'rollback', 'down', 'remove', 'first', 'death'] as const;
const SHAPES = {
  'with state': THERE,
  'without state': { ...THERE, stores: 0 },
  gated: { ...THERE, attended: true },
  'stop-then-start': { ...THERE, alone: true },
  'with a companion': { ...THERE, worker: 'restart-process' },
} as const;
const LEFT = { up: 'good/2', rollback: 'good/1', restart: 'good/1', first: 'good/1', death: 'good/1' };

const said = ({ violations }: Report): string[] => violations.map(({ of, detail }) => `${of}: ${detail}`);
const streaks = ({ world }: Pick<Report, 'world'>): number[] =>
  world.ledger
    .of('durable')
    .flatMap(({ mutations }) => mutations)
    .flatMap(({ key, next }) => (key.kind === 'continuity' && next !== null ? [Number(next['streak'])] : []));

const jobOutcomes = ({ world }: Pick<Report, 'world'>): string[] => {
  const written = world.ledger.of('durable').flatMap(({ mutations }) => mutations);
  const jobs = written.findLast(({ key }) => key.kind === 'jobs')?.next?.['jobs'] as RecordOf<'jobs'>['jobs'];
  return jobs.flatMap(({ recent }) => recent.map(({ outcome, durationMs }) => `${outcome} in ${durationMs} ms`));
};

for (const [kind, shape] of Object.entries(SHAPES).slice(0, EVERY_POINT ? undefined : 1)) {
  for (const [index, [name, cut]] of Object.entries(CUTS).entries()) {
    // In the narrow form each kind of cut meets one command.
    for (const command of EVERY_POINT ? COMMANDS : COMMANDS.slice(index, index + 1)) {
      test(`I10: ${command} of a target ${kind} comes to its end through ${name} at any call`, async () => {
        const runs = await cutEverywhere(scriptOf(command, shape), cut, { stride: EVERY_POINT ? 1 : 17 });
        assert.ok(runs.length >= 1);
        for (const { at, report } of runs) {
          assert.equal(report.world.ledger.of('link').length, 2, `no cut at ${at}`);
          assert.deepEqual(said(report), [], at);
          assert.deepEqual(running(report), command === 'down' || command === 'remove' ? [] : [LEFT[command]], at);
        }
      });
    }
  }
}

test('I6: a deployment that a cut holds up survives the death of the daemon at any point', async () => {
  const scenario = { ...scriptOf('up'), cuts: [{ atMs: COMMAND_MS, point: 30, forMs: 5_000, noticedAfterMs: 0 }] };
  const faultless = await runApart(scenario);
  for (const crashAt of pointsTried(faultless.begun.at(-1) ?? 1, faultless.points, EVERY_POINT ? 1 : 23)) {
    const report = await runApart({ ...scenario, crashAt });
    assert.deepEqual([said(report), report.crashes, running(report)], [[], 1, ['good/2']], `at ${crashAt}`);
  }
});

test('I9: a deployment whose machine boots at any call leaves one program that serves', async () => {
  const cut = { forMs: 10_000, noticedAfterMs: 2_000, meanwhile: 'reboot-there' } as const;
  for (const { at, report } of await cutEverywhere(scriptOf('up'), cut, { stride: EVERY_POINT ? 1 : 23 })) {
    assert.deepEqual([said(report), running(report)], [[], ['good/2']], at);
  }
});

test('a boot of the daemon’s machine touches nothing there, and a boot there is charged to nobody', async () => {
  const here = await runApart({ ...scriptOf('none'), reboots: [{ atMs: COMMAND_MS }] });
  assert.deepEqual([said(here), here.world.processes.size, here.world.ledger.of('minted').length], [[], 1, 2]);
  const there = await runApart({ ...scriptOf('none'), cuts: [{ ...LONG, forMs: 9_000, meanwhile: 'reboot-there' }] });
  assert.deepEqual([said(there), there.world.processes.size, running(there)], [[], 2, ['good/1']]);
  assert.equal(Math.max(...streaks(there)), 0);
});

/** Runs a script, and asks for the target's view on the way. */
async function viewedAt(scenario: Scenario, atMs: number) {
  const { sim, network } = apart(scenario);
  const seen = new Promise<Awaited<ReturnType<typeof look>>>((resolve) => sim.time.after(atMs, () => resolve(look())));
  async function look() {
    const view = await sim.engine?.target('app');
    return { view, tookMs: sim.time.nowMs - EPOCH_MS - atMs };
  }
  const report = await sim.run();
  return { ...(await seen), report, network };
}

test('the status of a target says that its machine is silent, before the link has noticed', async () => {
  const { view, tookMs, network } = await viewedAt({ ...scriptOf('none'), cuts: [LONG] }, LONG.atMs + 100);
  assert.ok(tookMs <= 1_500, `${tookMs} ms`);
  assert.deepEqual(
    view?.incidents.map(({ code }) => code),
    ['agent-silent'],
  );
  assert.deepEqual([view?.admitted?.processes, view?.lease, view?.incarnations[0]?.ready], [[], null, null]);
  assert.equal(network.inVain, 0);
});

test('a command says what it waits for, can be cancelled, and holds up no other target', async () => {
  const up = scriptOf('up');
  const { view, report } = await viewedAt(
    {
      ...up,
      shapes: { ...up.shapes, other: { stores: 1, routed: false } },
      deploys: [...up.deploys, { target: 'other', atMs: 20_000, behaviour: 'good', revision: 1 }],
      orders: [{ kind: 'cancel', target: 'app', atMs: 30_000 }],
      cuts: [LONG],
    },
    25_000,
  );
  assert.equal(view?.transaction?.waitingOn?.what, 'raven, which is silent');
  assert.deepEqual(said(report), []);
  const [, cancelled, other] = report.results;
  assert.deepEqual([cancelled?.outcome, other?.outcome], ['cancelled', 'admitted']);
  assert.ok((cancelled?.durationMs ?? 0) < 28_100 && (other?.durationMs ?? 0) < 500);
  assert.ok(report.world.collected.length > 0);
});

test('I9: a restart that is due without an agent is charged, pages, and is made on its return', async () => {
  const kills = [1_500, 2_200, 3_000].map((atMs) => ({ target: 'app', atMs }));
  const cut = { atMs: 4_000, forMs: 330_000, noticedAfterMs: 0 };
  const report = await runApart({ ...scriptOf('none'), kills, cuts: [cut] });
  const { ledger } = report.world;
  assert.deepEqual([...new Set(streaks(report))], [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  assert.ok(ledger.of('told-incident').some(({ code, open }) => code === 'restarted-too-often' && open));
  const lateMs = (ledger.of('started').at(-1)?.atMs ?? 0) - (ledger.of('link').at(-1)?.atMs ?? 0);
  assert.ok(lateMs > 0 && lateMs < 200, `${lateMs} ms`);
  assert.deepEqual(running(report), ['good/1']);
});

test('I13: a revocation on a silent machine is answered at once, and ends the build later', async () => {
  const revocationOrders = [{ atMs: 20_000, kind: 'stop', target: 'app', ref: 'good/1' }] as const;
  const { view, report } = await viewedAt({ ...scriptOf('none'), revocationOrders, cuts: [LONG] }, 25_000);
  const { ledger } = report.world;
  const [answer] = ledger.of('build-status');
  assert.deepEqual([answer?.said, answer?.unseen], ['revoked', ['app']]);
  assert.ok((answer?.atMs ?? 0) < EPOCH_MS + 20_100);
  assert.match(view?.incidents.find(({ code }) => code === 'release-revoked')?.detail ?? '', /may still run on raven/);
  const lateMs = (ledger.of('ended').at(-1)?.atMs ?? 0) - (ledger.of('link').at(-1)?.atMs ?? 0);
  assert.ok(lateMs > 0 && lateMs < 200, `${lateMs} ms`);
  assert.deepEqual(said(report), []);
});

test('a job that is due in a silence runs once afterwards, and one that runs through it is not run again', async () => {
  const job = { cron: '4 0 * * * *', takesMs: 1_000, overlap: 'skip', timeoutMs: 5_000 } as const;
  for (const atMs of [1_500, 3_500]) {
    const cuts = [{ atMs, forMs: 20_000, noticedAfterMs: atMs === 1_500 ? 0 : 2_000 }];
    const report = await runApart({ ...scriptOf('none', { ...THERE, job }), cuts });
    assert.deepEqual([said(report), report.world.jobRuns.map(({ end }) => end?.exit?.code)], [[], [0]], `${atMs}`);
    assert.match(jobOutcomes(report).join(), atMs === 1_500 ? /^succeeded in \d+ ms$/ : /^succeeded in null ms$/);
  }
});

test('a job that ran on a destroyed machine is cut off', async () => {
  const job = { cron: '4 0 * * * *', takesMs: 100_000, overlap: 'skip', timeoutMs: 200_000 } as const;
  const { sim, network } = apart(scriptOf('none', { ...THERE, job }));
  const seen = new Promise((resolve) => sim.time.after(8_000, () => resolve(jobOutcomes(sim))));
  sim.time.after(5_000, () => network.remove(true));
  await sim.run();
  assert.deepEqual(await seen, ['cut-off in null ms']);
});

test('a candidate that never warms fails in time on a machine that stands still again and again', async () => {
  const cuts = Array.from({ length: 20 }, (_, at) => ({ atMs: 2_100 + at * 3_000, forMs: 1_800, noticedAfterMs: 1e6 }));
  const deploys = [{ target: 'app', atMs: COMMAND_MS, behaviour: 'never-warms', revision: 1 }] as const;
  const report = await runApart({ ...scriptOf('first'), deploys, cuts });
  const [result] = report.results;
  assert.deepEqual([said(report), result?.refusal?.code], [[], 'candidate-never-warming']);
  assert.ok((result?.durationMs ?? 0) < 10_000, `${result?.durationMs} ms`);
});

test('I10: a provider on a silent machine is not said to be gone', async () => {
  const both = depending('bootstrap', { db: 10, app: 3_000 });
  const shapes = { ...both.shapes, db: { ...THERE, provides: true } } as const;
  const { results } = await runApart({ ...both, shapes, cuts: [{ ...LONG, forMs: 9_000, noticedAfterMs: 0 }] });
  assert.match(results[1]?.refusal?.reason ?? '', /db is on raven, which is silent/);
});

test('the engine stops while a call waits for a machine that is cut off', async () => {
  const { sim, network } = apart(scriptOf('none'));
  await sim.run();
  network.cut({ forMs: 60_000, noticedAfterMs: 30_000 });
  const by = { actor: 'ada', tenant: 'local', operationId: 'last' };
  await sim.ask((engine) => engine.submit({ ...by, kind: 'restart', target: 'app' }));
  await sim.pass(100);
  const askedMs = sim.time.nowMs;
  await sim.ask((engine) => engine.stop());
  assert.ok(sim.time.nowMs - askedMs < 100);
});

const forgetful = (e: DeployEvidence) => (e.machine ? { ...e, machine: { ...e.machine, silences: [] } } : e);
const BROKEN: Readonly<Record<string, readonly [Scenario, Omit<NetworkCut, 'atMs'>, Broken]>> = {
  'lets deadlines run in a silence': [scriptOf('up'), LONG, { decide: (tx, e) => decide(tx, forgetful(e)) }],
  'takes silence for death': [
    scriptOf('restart'),
    LONG,
    { decideContinuity: (e) => decideContinuity(e.machine?.standing === 'silent' ? { ...e, process: absent } : e) },
  ],
  'waits for the link to notice a cut': [
    scriptOf('up'),
    { forMs: 7_000, noticedAfterMs: 8_000 },
    {
      ports(ports) {
        const { link } = (ports as unknown as FleetPorts).on('raven');
        Object.assign(link ?? {}, { roundTrip: () => Promise.resolve() });
        return ports;
      },
    },
  ],
};

for (const [name, [scenario, cut, broken]] of Object.entries(BROKEN)) {
  test(`the checker of silence sees an engine that ${name}`, async () => {
    const runs = await cutEverywhere(scenario, cut, { stride: 29, broken });
    assert.ok(runs.some(({ report }) => report.violations.some(({ of }) => of === 'I10')));
  });
}
