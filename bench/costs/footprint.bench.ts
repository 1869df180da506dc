import { type Footprint, footprint } from '../../proofs/lib/memory.ts';
import { claim } from '../../proofs/lib/proof.ts';
import { addSleepers } from '../../proofs/lib/sleepers.ts';
import { withFleet } from '../../proofs/lib/stage.ts';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';
import { NO_RELEASE, RELEASE, runByRelease } from '../../tests/e2e/lib/released.ts';
import type { Benchmark, Figure } from '../lib/benchmark.ts';
import { addCrowd } from './crowd.ts';

const TARGETS = 100;
/** Commands under way at once; the queue of each target is its own. */
const AT_ONCE = 4;

export const benchmark: Benchmark = {
  about: 'memory of daemon, router, observer and attendant, with 2 targets and with 100',
  onRequest: true,
  prepare: () => NO_RELEASE || undefined,
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const targets = quick ? 20 : TARGETS;
      const released = await withFleet(async (old) => smallest(await runByRelease(old), note));
      const one = await smallest(fleet, note);
      note(`with one of each kind: ${JSON.stringify(one)} MiB`);
      const waiting = [...(await addCrowd(fleet, targets - 2))];
      let admitted = 2;
      const deploy = async (): Promise<void> => {
        for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
          const { outcome } = await fleet.up(name);
          if (outcome.outcome === 'admitted') admitted += 1;
          else note(`${name}: ${outcome.outcome} ${JSON.stringify(outcome.refusal)}`);
        }
      };
      await Promise.all(Array.from({ length: AT_ONCE }, deploy));
      const many = footprint(fleet);
      note(`with ${targets} targets: ${JSON.stringify(many)} MiB`);
      const whole = Object.values(many).reduce((sum, each) => sum + each, -many.together);
      return {
        figures: [
          ...figuresOf('Idunn', 2, one),
          ...figuresOf(RELEASE, 2, released),
          ...figuresOf('Idunn', targets, many),
        ],
        axis: 'targets',
        conditions: ['Each figure is a resident size. `together` counts the shared pages of Node once.'],
        claims: [
          claim(`all ${targets} targets were admitted`, admitted === targets),
          claim('the four programs together stay under 600 MiB', whole < 600),
        ],
      };
    }),
};

const figuresOf = (of: string, size: number, memory: Footprint): readonly Figure[] =>
  Object.entries(memory).map(([name, used]) => ({ name, of, unit: 'MiB', size, samples: [used] }));

/** Right after the first deployment of a service that embeds Idunn, and of one that is attended. */
async function smallest(fleet: Fleet, note: (text: string) => void): Promise<Footprint> {
  await fleet.daemon();
  const { outcome } = await fleet.up('ghostlight');
  if (outcome.outcome !== 'admitted') throw new Error(JSON.stringify(outcome));
  await addSleepers(fleet, 1, note);
  return footprint(fleet);
}
