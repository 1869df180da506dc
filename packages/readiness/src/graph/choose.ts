import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type GraphNode, hardDependencies, type Need, needText, type OpenNeed, offers, shortfall } from './node.ts';

type Offering = GraphNode<Need>;

/** Chooses providers, and tracks each provider's dependents. */
export class Chooser {
  readonly #admitted: ReadonlyMap<string, GraphNode>;
  /** By provider and capability: each dependent, and whether its dependency is private. */
  readonly #users = new Map<string, Map<string, boolean>>();
  readonly #private = new Set<string>();

  constructor(admitted: ReadonlyMap<string, GraphNode>) {
    this.#admitted = admitted;
    for (const node of admitted.values()) {
      for (const need of hardDependencies(node)) this.take(node.target, need, need.provider);
    }
  }

  /** Records that `target` uses `provider` for this need. */
  take(target: string, { kind, capability }: Need, provider: string): void {
    const key = `${provider} ${capability}`;
    this.#users.set(key, (this.#users.get(key) ?? new Map()).set(target, kind === 'private'));
    if (kind === 'private') this.#private.add(key);
  }

  /** The `nodes` that could meet the need. The target's current provider wins over all others. */
  fitting(target: string, need: Need, nodes: readonly Offering[]): readonly string[] {
    const fit = nodes.filter((node) => offers(node, need)).map((node) => node.target);
    const currentProvider = this.#admitted
      .get(target)
      ?.dependencies.find((dependency) => dependency.capability === need.capability)?.provider;
    if (typeof currentProvider === 'string' && fit.includes(currentProvider)) return [currentProvider];
    return fit.filter((provider) => this.#rival(target, need, provider) === null);
  }

  /** Returns the single entry of `fit`, or refuses. `nodes` are all the candidates that were considered. */
  only(target: string, need: Need, fit: readonly string[], nodes: readonly Offering[]): Outcome<string> {
    const reasonPrefix = `${target} → needs ${needText(need)}`;
    const [first] = fit;
    if (fit.length > 1) return refused(refusal('provider-ambiguous', `${reasonPrefix} → ${fit.join(' or ')}.`));
    if (first !== undefined) return ok(first);

    const taken = nodes.find((node) => offers(node, need))?.target;
    if (taken !== undefined) {
      const why = `which ${this.#rival(target, need, taken)} uses too, and the dependency is private`;
      return refused(refusal('provider-taken', `${reasonPrefix} → ${taken}, ${why}.`));
    }
    if (nodes.length === 0) return refused(refusal('provider-missing', `${reasonPrefix}, which no service provides.`));
    const shortfalls = nodes.map((node) => `${node.target}, which ${shortfall(node, need)}`).join('; or ');
    const running = nodes.find((node) => this.#admitted.get(node.target) === node)?.target;
    const remedy = `If ${running} serves it with a newer commit or binding, run idunn up ${running} ${target}.`;
    return refused(
      refusal('provider-incompatible', `${reasonPrefix} → ${shortfalls}.`, running === undefined ? {} : { remedy }),
    );
  }

  /**
   * Returns another dependent that keeps `target` from using the provider, because one of the two needs is private.
   * Returns `null` if there is none.
   */
  #rival(target: string, { kind, capability }: Need, provider: string): string | null {
    const key = `${provider} ${capability}`;
    if (kind === 'optional' || (kind !== 'private' && !this.#private.has(key))) return null;
    for (const [user, isPrivate] of this.#users.get(key) ?? []) {
      if (user !== target && (isPrivate || kind === 'private')) return user;
    }
    return null;
  }
}

/**
 * The provider that a plan binds, based only on what is admitted. A sole candidate is bound without checks, because its
 * deployment may be in progress. The transaction waits for it.
 */
export function bindProvider(
  target: string,
  need: OpenNeed,
  admitted: ReadonlyMap<string, GraphNode>,
): Outcome<string | null> {
  const nodes = need.candidates.flatMap((name) => admitted.get(name) ?? []);
  const [sole] = need.candidates.length === 1 ? need.candidates : [];
  if (sole !== undefined && (need.kind !== 'optional' || need.link || nodes.length === 0)) return ok(sole);

  const chooser = new Chooser(admitted);
  const fit = chooser.fitting(target, need, nodes);
  if (fit.length === 0 && need.kind === 'optional') return ok(null);
  if (fit.length > 0 || nodes.length === need.candidates.length) return chooser.only(target, need, fit, nodes);
  const reason = `${target} → needs ${needText(need)}, and none of ${need.candidates.join(', ')} runs with it for it.`;
  return refused(refusal('provider-missing', reason, { remedy: `Run idunn up ${target}, which deploys one first.` }));
}
