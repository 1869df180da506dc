import type { GraphPort, HomePort } from '@idunn/authority';
import type { Declaration, Fleet } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type GraphNode, orderAdmitted, type ResolvedOrder, resolveGraph } from '@idunn/readiness';
import { atOnce, type ReleasePort } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { running } from './admitted.ts';

/** Sources that are fetched at once. */
const FETCHES_AT_ONCE = 4;

type RequestedTargets = Parameters<GraphPort['orderUp']>[0];
type Declare = (target: string) => Promise<Outcome<Declaration>>;

/**
 * Returns a function that reads a target's declared dependencies from its source, at most once. It skips the read for a
 * requested target whose binding ties it to no other target.
 */
export function declarations(
  fleet: Fleet,
  release: ReleasePort,
  requested: RequestedTargets,
  signal: AbortSignal,
): Declare {
  const used = new Set([...fleet.bindings.values()].flatMap(({ binding }) => binding.uses ?? []));
  const refs = new Map(requested.map(({ target, ref }) => [target, ref]));
  const cache = new Map<string, ReturnType<Declare>>();
  const declare: Declare = async (target) => {
    const { uses = [], peers = [], capabilities = [], link } = fleet.bindings.get(target)?.binding ?? {};
    const isTied = link !== undefined || uses.length + peers.length > 0 || capabilities.some((name) => used.has(name));
    if (isTied || !refs.has(target)) {
      const ref = refs.get(target) ?? null;
      const declared = await release.declare?.({ target, ...(ref === null ? {} : { ref }) }, signal);
      if (declared !== undefined) return declared;
    }
    return ok({ target, capabilities: [], address: null, dependencies: [], after: [], before: [], conflicts: [] });
  };
  return (target) => {
    const reading = cache.get(target) ?? declare(target);
    cache.set(target, reading);
    return reading;
  };
}

export async function resolveWith(
  declare: Declare,
  requested: readonly string[],
  admitted: ReadonlyMap<string, GraphNode>,
  isDown: (target: string) => Promise<boolean>,
): Promise<Outcome<ResolvedOrder>> {
  await atOnce(FETCHES_AT_ONCE, requested, async (target) => void (await declare(target)));
  const resolving = resolveGraph(requested, admitted);
  let step = resolving.next();
  while (step.done !== true) {
    const target = step.value;
    // An operator may be working on a stopped target's state, so only a command that names the target starts it.
    const staysDown = !requested.includes(target) && (await isDown(target));
    const remedy = `Name it too, as in idunn up ${[target, ...requested].slice(0, 2).join(' ')}.`;
    const down = refusal('dependency-not-ready', 'It was taken down, and stays down until it is named.', { remedy });
    step = resolving.next(staysDown ? refused(down) : await declare(target));
  }
  return step.value;
}

/** The resolver over the fleet's sources and records. */
export function createGraph(
  context: Pick<DaemonContext, 'fleet' | 'store'>,
  release: ReleasePort,
  home?: HomePort,
): GraphPort {
  const { fleet } = context;
  return {
    async mayLackProviders(target) {
      const { uses = [], link } = fleet.last.fleet.bindings.get(target)?.binding ?? {};
      return uses.length > 0 || link !== undefined;
    },
    async orderUp(requested, signal) {
      const declare = declarations((await fleet.read()).fleet, release, requested, signal);
      const targets = requested.map(({ target }) => target);
      const { nodes, isDown } = await running(context, home, targets);
      return resolveWith(declare, targets, nodes, isDown);
    },
    orderAdmitted: async (targets) => orderAdmitted(targets, (await running(context, home, targets)).nodes),
  };
}
