import { ok } from '@idunn/kernel';
import {
  floorCommand,
  generationsOf,
  type Observation,
  observation,
  type ReleaseOperations,
  rank,
  type Slot,
  topology,
} from '@idunn/ladder';
import type { Environment } from '../edge/environment.ts';
import { table } from '../render/table.ts';
import { type LadderOptions, withLadder } from './context.ts';
import { graphLines } from './render.ts';

/** `idunn ladder check`: reads the ladder's files and summarizes them. */
export const check = (environment: Environment, options: LadderOptions): Promise<number> =>
  withLadder(environment, options, async ({ open, style }) => {
    const { ladder, demotions } = open.registry;
    const guarded = ladder.slots.filter((slot) => slot.guarded).map(({ name }) => name);
    const lines = [
      `${ladder.slots.length} slots; guarded: ${guarded.join(', ') || 'none'}.`,
      open.hasBaseline
        ? 'The baseline enforces the guard: the ladder file cannot lower it.'
        : 'There is no baseline to enforce the guard, so guarded slots cannot be changed.',
      ...(open.floorless === null ? [] : [`To make one: ${floorCommand(open.floorless)}`]),
      ...demotions.map(({ because }) => style.bad(`The ladder file tried to lower the guard: ${because}`)),
    ];
    const value = { schema: 'idunn.ladder-check/v1', slots: ladder.slots.length, guarded, demotions };
    return ok({ lines, value: { ...value, baseline: open.hasBaseline } });
  });

/** `idunn ladder show`: lists every slot with its settings from the file. */
export const show = (environment: Environment, options: LadderOptions): Promise<number> =>
  withLadder(environment, options, async ({ open }) => {
    const { ladder } = open.registry;
    const ranks = rank(ladder);
    const slots = ladder.slots.map((slot) => ({ ...slot, rank: ranks.get(slot.name) ?? 0 }));
    const rows = slots.map(({ name, role, guarded, namespace, hosts, promotes_to, rank: depth }) => [
      String(depth),
      name,
      role,
      guarded ? 'guarded' : '-',
      namespace,
      hosts.join(' ') || '-',
      promotes_to.join(' ') || '-',
    ]);
    const head = ['rank', 'slot', 'role', 'guard', 'namespace', 'hosts', 'promotes to'];
    const shown = slots.map(({ declaredAt, ...slot }) => ({ ...slot, line: declaredAt?.line ?? null }));
    return ok({ lines: table([head, ...rows]), value: { schema: 'idunn.ladder-show/v1', slots: shown } });
  });

export interface GraphOptions extends LadderOptions {
  readonly observe?: boolean;
}

/** `idunn ladder graph`: prints the ladder as a viewer receives it. With `--observe`, also checks each slot. */
export const graph = (environment: Environment, options: GraphOptions): Promise<number> =>
  withLadder(environment, options, async (context) => {
    const { registry } = context.open;
    const observations = new Map<string, Observation>();
    for (const slot of registry.ladder.slots) {
      const operations = options.observe === true ? await context.operations(slot) : null;
      if (operations === null) observations.set(slot.name, observation.unknown('not-looked-at'));
      else if (operations.ok)
        observations.set(slot.name, await observeSlot(operations.value, slot, environment.nowMs()));
      else {
        const { code, reason, remedy } = operations.refusal;
        observations.set(slot.name, observation.unknown(code, { detail: `${reason} ${remedy}` }));
      }
    }
    const drawn = topology(registry, observations);
    return ok({ lines: graphLines(drawn, context.style), value: drawn });
  });

/** A slot is green when all of its workloads are rolled out. An empty slot does not count as healthy (I10). */
async function observeSlot(operations: ReleaseOperations, slot: Slot, observedAtMs: number): Promise<Observation> {
  const workloads = await operations.workloads({ namespace: slot.namespace });
  if (!workloads.ok)
    return observation.unknown(workloads.refusal.code, { observedAtMs, detail: workloads.refusal.reason });
  if (workloads.value.length === 0) return observation.neverRun;

  const revision = [...new Set(workloads.value.map(({ release }) => release))].join(', ');
  for (const { name } of workloads.value) {
    const query = { namespace: slot.namespace, workload: name, deadlineMs: OBSERVE_MS };
    const end = await operations.awaitRollout(query, () => {});
    if (end.kind === 'failed')
      return observation.failed('rollout-failed', { observedAtMs, revision, detail: end.because });
    if (end.kind === 'ready') continue;
    const detail = `${name} waits on ${end.last?.waitingOn ?? 'its first status'}`;
    return observation.unknown('rolling-out', { observedAtMs, revision, detail });
  }
  return observation.green({ observedAtMs, revision });
}

/** How long to observe one workload. */
const OBSERVE_MS = 2_000;

/** `idunn ladder generations SLOT`: lists its namespaces, newest first, and where its hosts point. */
export const generations = (environment: Environment, name: string, options: LadderOptions): Promise<number> =>
  withLadder(environment, options, async (context) => {
    const slot = context.guard.look({ slot: name });
    if (!slot.ok) return slot;
    const operations = await context.operations(slot.value);
    if (!operations.ok) return operations;
    const namespaces = await operations.value.namespaces();
    if (!namespaces.ok) return namespaces;

    const slotGenerations = generationsOf(slot.value, namespaces.value);
    const hosts = await Promise.all(
      slot.value.hosts.map(async (host) => ({ host, leadsTo: await operations.value.hostOwner(host) })),
    );
    const rows = slotGenerations.map(({ namespace, madeAtMs }) => [
      namespace,
      new Date(madeAtMs).toISOString(),
      hosts
        .flatMap(({ host, leadsTo }) => (leadsTo.kind === 'seen' && leadsTo.value === namespace ? [host] : []))
        .join(' ') || '-',
    ]);
    const lines =
      slotGenerations.length === 0 ? [`${name} has no generations.`] : table([['namespace', 'made', 'hosts'], ...rows]);
    return ok({
      lines,
      value: { schema: 'idunn.ladder-generations/v1', slot: name, generations: slotGenerations, hosts },
    });
  });
