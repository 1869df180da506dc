import type { EngineApi } from '@idunn/authority';
import type { Host, LocalHost } from '@idunn/host';
import { type Outcome, ok, refused, within } from '@idunn/kernel';
import type { DaemonContext } from '../core/context.ts';
import type { Hosts } from '../hosts/machines/hosts.ts';
import { asRefused, notAttached } from '../hosts/machines/refusals.ts';

/** How long a status waits for an agent. The pings would take longer to notice that the connection is lost. */
const ROUND_TRIP_MS = 3_000;

/** The containers of every Compose project, each read on its own machine. */
export function fleetContainers(
  { fleet, machine }: DaemonContext,
  hosts: Hosts,
  engine: Pick<EngineApi, 'machineOf'>,
): LocalHost['containers'] {
  async function read<T>(
    target: string,
    call: (containers: NonNullable<Host['containers']>) => Promise<T>,
  ): Promise<Outcome<T>> {
    const name = engine.machineOf(target);
    const { containers, link } = hosts.on(name);
    try {
      const isLate = link !== undefined && (await within(machine.timers, ROUND_TRIP_MS, link.roundTrip())) === 'late';
      return isLate || containers === undefined ? refused(notAttached(name)) : ok(await call(containers));
    } catch (fault) {
      return asRefused(fault);
    }
  }

  async function readOutcome<T>(...request: Parameters<typeof read<Outcome<T>>>): Promise<Outcome<T>> {
    const result = await read(...request);
    return result.ok ? result.value : result;
  }

  return {
    has(target) {
      const host = hosts.on(engine.machineOf(target));
      if (host === hosts.local) return hosts.local.containers.has(target);
      // Skip a machine that does not answer. It has a status and an incident of its own.
      if (host.containers === undefined || host.link?.standing().kind !== 'attached') return false;
      // A binding with a fault is missing here, but its project keeps running, so assume that it has containers.
      const bound = fleet.last.fleet.bindings.get(target);
      return bound === undefined || bound.binding.compose !== undefined;
    },
    async status(target, { plan, withImages, ...rest }) {
      const request = { ...rest, plan: plan && { launch: plan.launch, state: plan.state } };
      const ask = (more = {}) => read(target, (containers) => containers.status(target, { ...request, ...more }));
      const first = await ask(withImages ? { withImages } : {});
      // An older agent refuses the whole request for one unknown field.
      const result = withImages && !first.ok && first.refusal.code === 'agent-too-old' ? await ask() : first;
      const unprotected = [...(plan?.state?.project?.unprotected ?? [])];
      return result.ok ? result.value : { containers: [], unknownBecause: result.refusal.reason, unprotected };
    },
    newerImages: (target, ...rest) => readOutcome(target, (containers) => containers.newerImages(target, ...rest)),
    probe: (target, ...rest) => readOutcome(target, (containers) => containers.probe(target, ...rest)),
    database: (target, ...rest) => readOutcome(target, (containers) => containers.database(target, ...rest)),
    stopRestarted: (target, ...rest) => readOutcome(target, (containers) => containers.stopRestarted(target, ...rest)),
    ownData: (target) => readOutcome(target, (containers) => containers.ownData(target)),
    tidyKept: (target, ...rest) => readOutcome(target, (containers) => containers.tidyKept(target, ...rest)),
    saveEdits: (target) => readOutcome(target, (containers) => containers.saveEdits(target)),
    usage: (target) => read(target, (containers) => containers.usage(target)).then(orNone),
    writes: (target) => read(target, (containers) => containers.writes(target)).then(orNone),
  };
}

const orNone = <T>(result: Outcome<T[]>): T[] => (result.ok ? result.value : []);
