import { type Refusal, refusal } from '@idunn/kernel';
import { type GraphNode, hardDependencies, needText, offers, shortfall } from './node.ts';

/** Why a release must not be deployed while another target's release runs. Returns `null` if it may. */
export function clashOf(coming: GraphNode, other: GraphNode, movesWith: readonly string[] = []): Refusal | null {
  const { target } = coming;
  if (coming.conflicts.includes(other.target) || other.conflicts.includes(target)) {
    const [one, named] = coming.conflicts.includes(other.target) ? [target, other.target] : [other.target, target];
    const remedy = `Run idunn down ${other.target} first, or remove "${named}" from conflicts in the recipe of ${one}.`;
    return refusal('target-conflict', `${target} → conflicts with ${other.target}.`, { remedy });
  }
  const own = new Map(hardDependencies(coming).map((need) => [need.capability, need]));
  for (const theirs of hardDependencies(other)) {
    const needed = needText(theirs);
    const mine = own.get(theirs.capability);
    if (mine?.provider === theirs.provider && (mine.kind === 'private' || theirs.kind === 'private')) {
      const why = `which ${other.target} uses too, and the dependency is private`;
      return refusal('provider-taken', `${target} → needs ${needText(mine)} → ${mine.provider}, ${why}.`);
    }
    const lack = theirs.provider === target ? shortfall(coming, theirs) : null;
    if (lack !== null && !movesWith.includes(other.target)) {
      const remedy =
        `Keep serving it, deploy both with idunn up ${target} ${other.target}, ` +
        `or run idunn down ${other.target} first.`;
      const reason = `${target} → is needed for ${needed} by ${other.target}, and this release ${lack}.`;
      return refusal('provider-in-use', reason, { remedy });
    }
    if (theirs.kind === 'shared-infrastructure' && theirs.provider !== target && offers(coming, theirs)) {
      const why = `which ${other.target} gets from ${theirs.provider} as shared infrastructure`;
      return refusal('provider-duplicate', `${target} → would provide ${needed}, ${why}.`);
    }
  }
  return null;
}

/** An index of the targets that a release may clash with, to avoid checking all of them. Entries are never removed. */
export class Neighbours {
  readonly #byKey = new Map<string, Set<string>>();

  add(node: GraphNode): void {
    const keys = hardDependencies(node).flatMap(({ kind, provider, capability }) => [
      `needs ${provider}`,
      ...(kind === 'private' ? [`owns ${provider}`] : []),
      ...(kind === 'shared-infrastructure' ? [`shares ${capability}`] : []),
    ]);
    for (const key of [...keys, ...node.conflicts.map((target) => `shuns ${target}`)]) {
      this.#byKey.set(key, (this.#byKey.get(key) ?? new Set()).add(node.target));
    }
  }

  /** The targets that have ever depended on this target. */
  dependentsOf(target: string): readonly string[] {
    return [...(this.#byKey.get(`needs ${target}`) ?? [])];
  }

  of(node: GraphNode): readonly string[] {
    const keys = [
      `shuns ${node.target}`,
      `needs ${node.target}`,
      ...node.capabilities.map(({ name }) => `shares ${name}`),
      ...hardDependencies(node).map(({ kind, provider }) => `${kind === 'private' ? 'needs' : 'owns'} ${provider}`),
    ];
    const found = new Set([...node.conflicts, ...keys.flatMap((key) => [...(this.#byKey.get(key) ?? [])])]);
    return [...found].filter((target) => target !== node.target);
  }
}
