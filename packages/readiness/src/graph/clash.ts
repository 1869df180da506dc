import { type Refusal, refusal } from '@idunn/kernel';
import { type GraphNode, hardDependencies, needText, offers, shortfall } from './node.ts';

/** Why a release must not be deployed while another target's release runs. Returns `null` if it may. */
export function clashOf(coming: GraphNode, other: GraphNode, movesWith: readonly string[] = []): Refusal | null {
  const { target } = coming;
  if (coming.conflicts.includes(other.target) || other.conflicts.includes(target)) {
    const [declarer, excluded] = coming.conflicts.includes(other.target)
      ? [target, other.target]
      : [other.target, target];
    const edit = `remove "${excluded}" from conflicts in the recipe of ${declarer}, or in its [compose]`;
    const remedy = `Run idunn down ${other.target} first, or ${edit}.`;
    return refusal('target-conflict', `${target} → conflicts with ${other.target}.`, { remedy });
  }

  const comingNeeds = new Map(hardDependencies(coming).map((need) => [need.capability, need]));
  for (const otherNeed of hardDependencies(other)) {
    const needed = needText(otherNeed);
    const comingNeed = comingNeeds.get(otherNeed.capability);
    if (
      comingNeed?.provider === otherNeed.provider &&
      (comingNeed.kind === 'private' || otherNeed.kind === 'private')
    ) {
      const why = `which ${other.target} uses too, and the dependency is private`;
      return refusal('provider-taken', `${target} → needs ${needText(comingNeed)} → ${comingNeed.provider}, ${why}.`);
    }

    const lack = otherNeed.provider === target ? shortfall(coming, otherNeed) : null;
    if (lack !== null && !movesWith.includes(other.target)) {
      const remedy =
        `Keep serving it, deploy both with idunn up ${target} ${other.target}, ` +
        `or run idunn down ${other.target} first.`;
      const reason = `${target} → is needed for ${needed} by ${other.target}, and this release ${lack}.`;
      return refusal('provider-in-use', reason, { remedy });
    }

    if (otherNeed.kind === 'shared-infrastructure' && otherNeed.provider !== target && offers(coming, otherNeed)) {
      const why = `which ${other.target} gets from ${otherNeed.provider} as shared infrastructure`;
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
      // A private need can clash with any user of its provider. Other needs can clash only with a private user.
      ...hardDependencies(node).map(({ kind, provider }) => `${kind === 'private' ? 'needs' : 'owns'} ${provider}`),
    ];
    const targets = new Set([...node.conflicts, ...keys.flatMap((key) => [...(this.#byKey.get(key) ?? [])])]);
    return [...targets].filter((target) => target !== node.target);
  }
}
