import type { Fleet } from '../tests/e2e/lib/fleet.ts';
import { NO_RELEASE, runByRelease } from '../tests/e2e/lib/released.ts';
import { addCrowd } from './lib/crowd.ts';
import { type Footprint, footprint } from './lib/memory.ts';
import { claim, type Proof, round } from './lib/proof.ts';
import { addSleepers } from './lib/sleepers.ts';
import { withFleet } from './lib/stage.ts';

const TARGETS = 100;
/** Commands under way at once; the queue of each target is its own. */
const AT_ONCE = 4;

export const proof: Proof = {
  name: 'footprint',
  promise: 'Daemon, router, observer and attendant stay small, with one service of each kind and with 100 targets.',
  skip: NO_RELEASE,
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
        figures: {
          targets,
          admitted,
          rssMbWithOne: one,
          rssMb: many,
          releasedRssMbWithOne: released,
          ratio: round(one.together / released.together),
        },
        claims: [
          claim(`all ${targets} targets were admitted`, admitted === targets),
          claim('the four programs together stay under 600 MiB', whole < 600),
        ],
      };
    }),
};

/** Right after the first deployment of a service that embeds Idunn, and of one that is attended. */
async function smallest(fleet: Fleet, note: (text: string) => void): Promise<Footprint> {
  await fleet.daemon();
  const { outcome } = await fleet.up('ghostlight');
  if (outcome.outcome !== 'admitted') throw new Error(JSON.stringify(outcome));
  await addSleepers(fleet, 1, note);
  return footprint(fleet);
}
