import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { Chooser } from './choose.ts';
import { clashOf, Neighbours } from './clash.ts';
import { type Dependency, type GraphNode, hardDependencies, type Need, needText, type OpenNeed } from './node.ts';
import { type Precedence, sortTargets } from './sort.ts';

/** What the source of a target declares now, or why that cannot be deployed. */
export type Declared = Outcome<GraphNode<OpenNeed>>;

/** Yields each target whose declaration it needs, at most once, and resumes with that declaration. */
type Reading<T> = Generator<string, T, Declared>;

export interface ResolvedOrder {
  /** The targets to deploy, in dependency order. */
  readonly targets: readonly {
    readonly target: string;
    readonly after: readonly string[];
    readonly neededBy: readonly string[];
    /** Admitted dependents that this release cannot serve until they are deployed too. Absent means none. */
    readonly movesWith?: readonly string[];
  }[];
  readonly reused: readonly { readonly target: string; readonly neededBy: readonly string[] }[];
}

/**
 * Computes the deployments that bring up the `requested` targets, given what is admitted. The cost is linear in targets
 * and dependencies.
 */
export function resolveGraph(
  requested: readonly string[],
  admitted: ReadonlyMap<string, GraphNode>,
): Reading<Outcome<ResolvedOrder>> {
  return new Resolver(new Set(requested), admitted).resolve();
}

class Resolver {
  readonly #requested: ReadonlySet<string>;
  readonly #admitted: ReadonlyMap<string, GraphNode>;
  readonly #chooser: Chooser;
  readonly #declared = new Map<string, Declared>();
  /** Every target that was reached, with its dependents. The first dependent leads back to a requested target. */
  readonly #reached = new Map<string, Map<string, Need>>();
  /** The releases that will be deployed. */
  readonly #coming = new Map<string, GraphNode>();

  constructor(requested: ReadonlySet<string>, admitted: ReadonlyMap<string, GraphNode>) {
    this.#requested = requested;
    this.#admitted = admitted;
    this.#chooser = new Chooser(admitted);
    for (const target of requested) this.#reached.set(target, new Map());
  }

  *resolve(): Reading<Outcome<ResolvedOrder>> {
    // The loop also reaches the providers that `#visit` adds, because a map's iterator visits new entries.
    for (const target of this.#reached.keys()) {
      const why = yield* this.#visit(target);
      if (why !== null) return this.#refuse(target, why);
    }
    const movesWith = this.#checkClashes();
    return movesWith.ok ? this.#order(movesWith.value) : movesWith;
  }

  #willDeploy(target: string): boolean {
    return this.#requested.has(target) || !this.#admitted.has(target);
  }

  /** The release that a target will have after the command. */
  *#release(target: string): Reading<Declared | Outcome<GraphNode>> {
    const admitted = this.#admitted.get(target);
    if (admitted !== undefined && !this.#requested.has(target)) return ok(admitted);
    const declared = this.#declared.get(target) ?? (yield target);
    this.#declared.set(target, declared);
    return declared;
  }

  *#visit(target: string): Reading<Refusal | null> {
    const release = yield* this.#release(target);
    // Leave the error to this target's own transaction. Nothing depends on the target, because a dependent would
    // already have been refused.
    if (!release.ok) return null;
    const dependencies: Dependency[] = [];
    for (const need of release.value.dependencies) {
      const candidates = 'candidates' in need ? need.candidates : need.provider === null ? null : [need.provider];
      if (need.kind === 'optional' || candidates === null) continue;
      const provider = yield* this.#provider(target, { ...need, candidates });
      if (!provider.ok) return provider.refusal;
      this.#chooser.take(target, need, provider.value);
      this.#reached.set(provider.value, (this.#reached.get(provider.value) ?? new Map()).set(target, need));
      dependencies.push({ ...need, provider: provider.value });
    }
    if (this.#willDeploy(target)) this.#coming.set(target, { ...release.value, dependencies });
    return null;
  }

  /** Reuses a provider that runs or is being deployed anyway. Reads the other candidates' sources only if none fits. */
  *#provider(target: string, need: OpenNeed): Reading<Outcome<string>> {
    const isAdmittedOrReached = (name: string): boolean => this.#admitted.has(name) || this.#reached.has(name);
    const nodes: GraphNode<Need>[] = [];
    for (const names of [
      need.candidates.filter(isAdmittedOrReached),
      need.candidates.filter((name) => !isAdmittedOrReached(name)),
    ]) {
      for (const name of names) {
        const release = yield* this.#release(name);
        if (release.ok) nodes.push(release.value);
        else {
          const reason = `${target} → needs ${needText(need)} → ${name}: ${release.refusal.reason}`;
          return refused({ ...release.refusal, reason });
        }
      }
      const fit = this.#chooser.fitting(target, need, nodes);
      if (fit.length > 0) return this.#chooser.only(target, need, fit, nodes);
    }
    return this.#chooser.only(target, need, [], nodes);
  }

  /** Returns, for each provider, the admitted dependents that must be deployed with it. */
  #checkClashes(): Outcome<ReadonlyMap<string, readonly string[]>> {
    const neighbours = new Neighbours();
    for (const node of [...this.#admitted.values(), ...this.#coming.values()]) neighbours.add(node);
    const movesWith = new Map<string, string[]>();
    for (const [target, node] of this.#coming) {
      for (const name of neighbours.of(node)) {
        const [before, next] = [this.#admitted.get(name), this.#coming.get(name)];
        const other = next ?? before;
        const why = other === undefined ? null : clashOf(node, other);
        // The other one does not run yet, so the usual advice to take it down would not help.
        if (why?.code === 'target-conflict' && before === undefined)
          return this.#refuse(target, { ...why, remedy: `Deploy only one of ${target} and ${name}.` });
        if (why !== null) return this.#refuse(target, why);
        // If the neighbour's admitted release needs something that this release drops, the two must deploy together.
        if (before === undefined || next === undefined || clashOf(node, before)?.code !== 'provider-in-use') continue;
        push(movesWith, target, name);
      }
    }
    return ok(movesWith);
  }

  #order(movesWith: ReadonlyMap<string, readonly string[]>): Outcome<ResolvedOrder> {
    const edges = new Map<string, Precedence[]>();
    const isDeployed = (target: string): boolean => this.#reached.has(target) && this.#willDeploy(target);
    for (const target of this.#reached.keys()) {
      const coming = this.#coming.get(target);
      const node = this.#willDeploy(target) ? coming : this.#admitted.get(target);
      for (const edge of node === undefined ? [] : needEdges(node)) push(edges, target, edge);
      if (coming !== undefined) addOrdering(edges, coming, isDeployed);
    }

    const { sorted, cycle } = sortTargets(this.#reached.keys(), (target) => edges.get(target) ?? []);
    if (cycle !== null) return refused(refusal('dependency-cycle', `${cycle}.`));

    const neededBy = (target: string) =>
      this.#requested.has(target) ? [] : [...(this.#reached.get(target)?.keys() ?? [])];
    const targets = sorted.filter(isDeployed).map((target) => {
      const after = [...new Set(edges.get(target)?.map(({ to }) => to))].filter(isDeployed);
      const moving = movesWith.get(target);
      return { target, after, neededBy: neededBy(target), ...(moving === undefined ? {} : { movesWith: moving }) };
    });
    const reused = sorted
      .filter((target) => !isDeployed(target))
      .map((target) => ({ target, neededBy: neededBy(target) }));
    return ok({ targets, reused });
  }

  /**
   * Refuses with `why`, whose reason begins with `target`. The chain of dependencies that leads there from a requested
   * target is put before the reason.
   */
  #refuse(target: string, why: Refusal): Outcome<never> {
    const steps: string[] = [];
    for (let at = target; !this.#requested.has(at);) {
      const [first] = this.#reached.get(at) ?? [];
      if (first === undefined) throw new Error(`nobody needs ${at}`);
      steps.push(`${first[0]} → needs ${needText(first[1])} → `);
      [at] = first;
    }
    return refused({ ...why, reason: steps.toReversed().join('') + why.reason });
  }
}

function push<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

const needEdges = (node: GraphNode): readonly Precedence[] =>
  hardDependencies(node).map((need) => ({ to: need.provider, label: `needs ${needText(need)}` }));

/** `[ordering]` holds only between targets of one command. */
function addOrdering(
  edges: Map<string, Precedence[]>,
  node: GraphNode,
  isInCommand: (target: string) => boolean,
): void {
  for (const to of node.after.filter(isInCommand)) push(edges, node.target, { to, label: 'comes after' });
  for (const later of node.before.filter(isInCommand)) push(edges, later, { to: node.target, label: 'comes after' });
}

/** Orders exactly these targets, providers first. It never refuses: a cycle is broken by dropping one edge. */
export function orderAdmitted(targets: readonly string[], admitted: ReadonlyMap<string, GraphNode>): ResolvedOrder {
  const requested = new Set(targets);
  const edges = new Map<string, Precedence[]>();
  for (const node of [...requested].flatMap((target) => admitted.get(target) ?? [])) {
    for (const edge of needEdges(node)) if (requested.has(edge.to)) push(edges, node.target, edge);
    addOrdering(edges, node, (target) => requested.has(target));
  }
  const earlier = new Set<string>();
  const ordered = sortTargets(requested, (target) => edges.get(target) ?? []).sorted.map((target) => {
    const after = [...new Set(edges.get(target)?.map(({ to }) => to))].filter((to) => earlier.has(to));
    earlier.add(target);
    return { target, after, neededBy: [] };
  });
  return { targets: ordered, reused: [] };
}
