import type { BatchRequest, Client } from '@idunn/client';

type Target = BatchRequest['targets'][number];
/** Maps each target to the other targets of the same command that must succeed first. */
export type Waits = ReadonlyMap<string, readonly string[]>;

/**
 * Finds what each target waits for. For `up`, the relations come from the commit to deploy, and otherwise from the
 * running release. The machine that runs a target supplies its relations.
 */
export async function waitsOf(client: Client, kind: BatchRequest['kind'], targets: readonly Target[]): Promise<Waits> {
  const pairs: (readonly [first: string, then: string])[] = [];
  for (const { target, ref } of targets) {
    const plan = kind === 'up' ? await client.plan(target, ref) : null;
    const graph = plan?.ok === true ? null : await client.graph(target);
    const running = graph?.ok === true ? graph.value.targets.find((one) => one.target === target) : undefined;
    const { dependencies = [], after = [], before = [] } = (plan?.ok === true ? plan.value.graph : running) ?? {};
    const providers = dependencies.flatMap((need) => (need.kind === 'optional' ? [] : (need.provider ?? [])));
    pairs.push(...[...providers, ...after].map((first) => [first, target] as const));
    pairs.push(...before.map((later) => [target, later] as const));
  }

  const ordered = kind === 'down' ? pairs.map(([first, then]) => [then, first] as const) : pairs;
  const names = targets.map(({ target }) => target);
  const predecessorsOf = (name: string) =>
    names.filter((one) => ordered.some(([first, then]) => first === one && then === name));
  return new Map(names.map((name) => [name, predecessorsOf(name)]));
}

/**
 * Splits a command into batches, each for one machine. A target never comes in an earlier batch than a target that it
 * waits for. Returns `'cycle'` if no such order exists.
 */
export function batchesOf(
  targets: readonly Target[],
  homeOf: (target: string) => string | null,
  waits: Waits,
): readonly (readonly Target[])[] | 'cycle' {
  if (targets.length === 0) return [];
  for (const group of Map.groupBy(targets, ({ target }) => homeOf(target)).values()) {
    let batch = group;
    const waitsOnlyWithinBatch = ({ target }: Target): boolean =>
      targets.every((other) => batch.includes(other) || !waits.get(target)?.includes(other.target));
    // Dropping a target may block others that wait for it, so filter until the batch is stable.
    while (!batch.every(waitsOnlyWithinBatch)) batch = batch.filter(waitsOnlyWithinBatch);
    if (batch.length === 0) continue;
    const rest = batchesOf(
      targets.filter((one) => !batch.includes(one)),
      homeOf,
      waits,
    );
    return rest === 'cycle' ? rest : [batch, ...rest];
  }
  return 'cycle';
}
