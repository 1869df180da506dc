// Tells the region what this machine can offer to a service, and whether its fleet is frozen.

import { totalmem } from 'node:os';
import { createStops, WHOLE_FLEET } from '@idunn/authority';
import { within } from '@idunn/kernel';
import { type Claim, FORMAT_2, FORMAT_4, type ThisMachine } from '@idunn/region';
import { uidOf } from '@idunn/release';
import { isEngineNeed, lacking } from '@idunn/replication/packages';
import { admittedDossier } from '../../deploy/verify/dossier.ts';
import { roomMeter } from './measure.ts';
import type { RegionDeps } from './membership.ts';
import { servicesMemory } from './services-memory.ts';

/** How often the container engine is asked, and how long a beat waits for its answer. */
const ENGINE = { everyMs: 15_000, waitMs: 1_000 };
/** The incidents about data that exists only on this machine. */
const OF_OWN_DATA: readonly string[] = ['data-outside-volumes', 'data-set-aside', 'edits-not-saved'];

/** The needs that the container engine lacks. A slow engine delays no beat: its last answer counts meanwhile. */
function engineLacks({ context, drivers }: RegionDeps): (needs: readonly string[]) => Promise<readonly string[]> {
  const { clock, timers } = context.machine;
  let asked = { needs: '', atMs: 0 };
  let lacked: readonly string[] | null = null;
  return async (needs) => {
    if (needs.length === 0) return [];
    if (asked.needs !== needs.join() || clock.monotonicMs() - asked.atMs >= ENGINE.everyMs) {
      asked = { needs: needs.join(), atMs: clock.monotonicMs() };
      const answering = drivers.hosts.local.region.containers.lacks(needs).then((answer) => (lacked = answer));
      await within(timers, ENGINE.waitMs, answering);
    }
    return lacked ?? needs;
  };
}

export function thisMachine(deps: RegionDeps, claims: () => readonly Claim[], floor: () => number): ThisMachine {
  const { context, engine, usage } = deps;
  const { fleet, store, directories, machine } = context;
  const lackedByEngine = engineLacks(deps);
  const stops = createStops({ state: directories.state, uid: machine.user.uid, uidOf });
  const measure = roomMeter(context);
  const hasOwnData = (service: string): boolean =>
    engine.incidents().some(({ subject, code }) => subject === service && OF_OWN_DATA.includes(code));
  return {
    hasOwnData,
    async offer(needs) {
      let [reservedBytes, ownServices] = [0, 0];
      for (const target of fleet.last.targets) {
        const isRegional = fleet.last.fleet.bindings.get(target)?.binding.region !== undefined;
        if (isRegional && claims().some(({ service, wanted }) => service === target && wanted !== 'removed')) {
          if (hasOwnData(target)) ownServices += 1;
          continue;
        }
        const admitted = await admittedDossier(store, target);
        // A target that is down still has its data here.
        if (!isRegional || admitted !== null) ownServices += 1;
        if (admitted !== null && admitted.plan.region === undefined) {
          reservedBytes += admitted.plan.launch.limits.memoryBytes ?? 0;
        }
      }
      return {
        memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Infinity),
        reservedBytes,
        ownServices,
        // A member of an older format cannot read a beat with these fields.
        ...(floor() >= FORMAT_2 && {
          measured: { ...measure(), ...(floor() >= FORMAT_4 && servicesMemory(usage(), engine.serving(), claims())) },
        }),
        lacks: [...lacking(needs), ...(await lackedByEngine(needs.interpreters.filter(isEngineNeed)))],
      };
    },
    isFrozen: async () => (await stops.read(WHOLE_FLEET, null)).kind !== 'absent',
  };
}
