import { claim, spread } from '../../proofs/lib/proof.ts';
import { withScope } from '../../proofs/lib/stage.ts';
import { type Fleet, makeFleet } from '../../tests/e2e/lib/fleet.ts';
import { NO_RELEASE, RELEASE, runByRelease } from '../../tests/e2e/lib/released.ts';
import type { Benchmark } from '../lib/benchmark.ts';
import { callsOf, countSyscalls, NO_STRACE } from './syscalls.ts';

/** Deployments before the measured ones: a daemon that has just started compiles its own code first. */
const COLD = 4;
const AIM_MS = 300;
/** Deployments after the timed ones, because tracing slows the daemon. */
const TRACED = 3;
/** What the daemon does for one `up` of ghostlight; docs/contributing/benchmarks.md says what they are for. */
const MOST = { forks: 7, syncs: 100 };

export const benchmark: Benchmark = {
  about: 'Idunn’s own share of an up, with its forks and syncs, beside the first release',
  onRequest: true,
  prepare: () => NO_RELEASE || NO_STRACE || undefined,
  run: ({ quick }) =>
    withScope(async (scope) => {
      const deploys = quick ? 10 : 40;
      const [ours, released] = [await makeFleet(scope), await makeFleet(scope)];
      await runByRelease(released);
      const daemon = await ours.daemon();
      await released.daemon();
      const turns: { readonly now: Times; readonly before: Times }[] = [];
      // In turns, so that whatever else the machine does weighs on both.
      for (let turn = 0; turn < COLD + deploys; turn++)
        turns.push({ now: await deploy(ours, turn), before: await deploy(released, turn) });
      const warm = turns.slice(COLD);
      const compared = (name: string, time: keyof Times, some = warm) => [
        { name, of: 'Idunn', unit: 'ms', samples: some.map(({ now }) => now[time]) },
        { name, of: RELEASE, unit: 'ms', samples: some.map(({ before }) => before[time]) },
      ];
      const ownMs = spread(warm.map(({ now }) => now.ownMs));
      const traces = [];
      for (let turn = 0; turn < TRACED; turn++)
        traces.push(await countSyscalls([daemon], () => deploy(ours, COLD + deploys + turn)));
      const forks = spread(traces.map((calls) => callsOf(calls, /^(?:clone|v?fork)$/))).p50;
      const syncs = spread(traces.map((calls) => callsOf(calls, /^(?:f(?:data)?sync|syncfs|sync)$/))).p50;
      return {
        figures: [
          ...compared('own share', 'ownMs'),
          ...compared('own share of a new daemon', 'ownMs', turns.slice(1, COLD)),
          ...compared('deployment', 'durationMs'),
          ...compared('command', 'commandMs'),
          { name: 'forks', of: 'Idunn', unit: 'calls', samples: [forks] },
          { name: 'syncs', of: 'Idunn', unit: 'calls', samples: [syncs] },
        ],
        conditions: [`Both versions deployed ghostlight ${deploys} times, in turns.`],
        claims: [
          claim(`the daemon forks at most ${MOST.forks} times (${forks})`, forks > 0 && forks <= MOST.forks),
          claim(`the daemon syncs at most ${MOST.syncs} times (${syncs})`, syncs > 0 && syncs <= MOST.syncs),
          ...(quick ? [] : [claim(`the median of the own share is under ${AIM_MS} ms`, ownMs.p50 < AIM_MS)]),
        ],
      };
    }),
};

interface Times {
  readonly ownMs: number;
  readonly durationMs: number;
  readonly commandMs: number;
}

/** Throws unless the deployment is admitted. */
async function deploy(fleet: Fleet, change: number): Promise<Times> {
  await fleet.commit({ 'NOTES.md': `change ${change}\n` });
  const begun = performance.now();
  const { outcome } = await fleet.up('ghostlight');
  if (outcome.outcome !== 'admitted') throw new Error(JSON.stringify(outcome));
  return { ownMs: outcome.ownMs, durationMs: outcome.durationMs, commandMs: performance.now() - begun };
}
