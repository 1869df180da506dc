import type { BatchRequest, Client } from '@idunn/client';

type Target = BatchRequest['targets'][number];
/** By target: the targets of the same command that must succeed first. */
export type Waits = ReadonlyMap<string, readonly string[]>;

/**
 * Finds what each target waits for. For `up`, the relations come from the commit to deploy, and otherwise from the
 * running release. Each target's home machine answers for it.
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
  const waits = (name: string) =>
    names.filter((one) => ordered.some(([first, then]) => first === one && then === name));
  return new Map(names.map((name) => [name, waits(name)]));
}

/** Splits a command into batches of one home each. No target comes in an earlier batch than one that it waits for. */
export function batchesOf(
  targets: readonly Target[],
  homeOf: (target: string) => string | null,
  waits: Waits,
): readonly (readonly Target[])[] | 'cycle' {
  if (targets.length === 0) return [];
  for (const group of Map.groupBy(targets, ({ target }) => homeOf(target)).values()) {
    let batch = group;
    const isFree = ({ target }: Target): boolean =>
      targets.every((other) => batch.includes(other) || !waits.get(target)?.includes(other.target));
    while (!batch.every(isFree)) batch = batch.filter(isFree);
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
