// Runs in the benchmark's namespaces, and prints what it measured as one line of JSON.
import { withScope } from '../../proofs/lib/stage.ts';
import { makeFleet } from '../../tests/e2e/lib/fleet.ts';
import { run } from '../router/programs.ts';
import type { Contestant } from './contestant.ts';
import { idunnEntries } from './idunn.ts';
import { managerEntries, managerVersions } from './managers.ts';
import type { Measured, Samples } from './outcome.ts';
import { pairEntries, pairVersions } from './pairs.ts';
import { slowStart } from './slow-start.ts';
import { killedMs, underLoad, upMs } from './trials.ts';

/** Beyond the least, a round begins only if it should end within `untilMs` of the start. */
const FULL = { leastRounds: 10, mostRounds: 100, untilMs: 220_000 };
const QUICK = { leastRounds: 1, mostRounds: 1, untilMs: 0 };
const form = process.argv.includes('--quick') ? QUICK : FULL;

async function playRound(one: Contestant, samples: Samples, round: number): Promise<void> {
  samples.upMs.push(await upMs(one, 2 * round + 2));
  samples.deployments.push(await underLoad(one, 2 * round + 3));
  if (samples.noRestart !== undefined) return;
  samples.killedMs.push(await killedMs(one));
  samples.killedAgainMs.push(await killedMs(one));
}

/** A contestant that fails leaves the contest, and takes no other's figures with it. */
async function asTurnOf(samples: Samples, act: () => Promise<void>): Promise<void> {
  if (samples.failure !== undefined) return;
  await act().catch((error: unknown) => {
    console.error(`${samples.name} failed:`, error);
    samples.failure = String(error).split('\n')[0] ?? '';
  });
}

// The input ends when the caller does, however it ended.
process.stdin.resume().once('end', () => process.kill(process.pid, 'SIGTERM'));
await run(['ip', 'link', 'set', 'lo', 'up']);
const measured = await withScope<Measured>(async (scope) => {
  // Without the daemon's log, which would bury the cause of a rival's failure.
  const fleet = await makeFleet({ ...scope, passed: true });
  await fleet.daemon();
  const entries = [...idunnEntries(fleet), ...pairEntries(fleet.work), ...managerEntries(scope, fleet.work)];
  const entered: { one: Contestant; samples: Samples }[] = [];
  const all: Samples[] = [];
  for (const { enter, ...entry } of entries) {
    const samples: Samples = { ...entry, deployments: [], upMs: [], killedMs: [], killedAgainMs: [] };
    all.push(samples);
    if (entry.missing !== false) continue;
    await asTurnOf(samples, async () => {
      console.error(`setting up ${entry.name}`);
      const one = await enter();
      await one.settled?.();
      // Not counted: a first update reads programs from the disk.
      if (form === FULL) await upMs(one, 1);
      entered.push({ one, samples });
    });
  }
  for (let round = 0, tookMs = 0; round < form.mostRounds; round += 1) {
    const begunMs = performance.now();
    if (round >= form.leastRounds && begunMs + tookMs > form.untilMs) break;
    const first = round % entered.length;
    for (const { one, samples } of [...entered.slice(first), ...entered.slice(0, first)]) {
      await asTurnOf(samples, () => playRound(one, samples, round));
    }
    tookMs = performance.now() - begunMs;
    console.error(`round ${round + 1} took ${Math.round(tookMs / 1_000)} s`);
  }
  const slow = await slowStart(fleet, form === QUICK).catch((error: unknown) => String(error).split('\n')[0] ?? '');
  return { versions: { ...pairVersions(), ...managerVersions() }, all, slow };
});
process.stdout.write(`${JSON.stringify(measured)}\n`, () => process.exit(0));
