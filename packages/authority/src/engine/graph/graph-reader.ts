import { nodeOf, type Plan, type PlannedDependency } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import { Neighbours, needText, shortfall } from '@idunn/readiness';
import { bringsRelease, comesBack, mayFollowBoot } from '../../decisions/checks/graph.ts';
import { awaitMachine, unheard } from '../../decisions/machine/silence.ts';
import { isRegional } from '../../decisions/region/home.ts';
import type { GraphEvidence, NeighbourRelease } from '../../model/graph-evidence.ts';
import type { ServiceRelations } from '../../ports/home-port.ts';
import { isStopped, onDuty, servedSite } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineCore } from '../core.ts';
import { inSlices } from '../in-slices.ts';
import type { ReplicaCoordinator } from '../replicas/replica-coordinator.ts';
import { ExternalProbes } from './external-probes.ts';

/** Reads other targets for the gates of a transaction, and wakes it when one of those changes. */
export class GraphReader {
  readonly #core: EngineCore;
  readonly #actors: ReadonlyMap<string, TargetActor>;
  readonly #replicas: ReplicaCoordinator;
  readonly #probes: ExternalProbes;
  readonly #neighbours = new Neighbours();
  #indexing: Promise<void> | null = null;
  /** By target: the targets that have read it, and a fingerprint of its state at that time. */
  readonly #watched = new Map<string, { readonly mark: string; readonly readers: Set<string> }>();

  constructor(core: EngineCore, actors: ReadonlyMap<string, TargetActor>, replicas: ReplicaCoordinator) {
    this.#core = core;
    this.#replicas = replicas;
    this.#actors = actors;
    this.#probes = new ExternalProbes(core.ports);
  }

  /** Returns `null` if the decision does not depend on other targets. */
  evidence(tx: TransactionRecord, plan: Plan | null): Promise<GraphEvidence> | null {
    const { phase } = tx.state;
    const stops = phase === 'planned' && (tx.request.kind === 'down' || tx.request.kind === 'remove');
    const deploys = plan !== null && bringsRelease(tx) && (phase === 'planned' || phase === 'activation-issued');
    const isAtGate = comesBack(tx)
      ? phase === 'activation-issued' && (tx.request.kind === 'arrive' || mayFollowBoot(tx, plan))
      : phase === 'activation-issued' || phase === 'warming';
    const needs = isAtGate ? (plan?.graph?.dependencies ?? []) : [];
    if (!stops && !deploys && needs.length === 0) return null;

    const local = this.#gather(tx.target, needs, deploys ? plan : null, stops);
    const isRemoval = stops && tx.request.kind === 'remove';
    const isInRegion = isRemoval
      ? this.#core.ports.home?.standing(tx.target).kind === 'here'
      : deploys && isRegional(plan);
    return isInRegion ? local.then((evidence) => this.#withOthers(evidence, tx.target)) : local;
  }

  /** Adds the releases of the region's other services. The decision picks those that concern its target. */
  async #withOthers(local: GraphEvidence, reader: string): Promise<GraphEvidence> {
    const others = [...((await this.#core.ports.home?.others?.(null)) ?? [])].filter(([target]) => target !== reader);
    return { ...local, neighbours: [...local.neighbours, ...others.flatMap(([, { releases }]) => releases)] };
  }

  async relationsOf(target: string): Promise<ServiceRelations> {
    const releases = await this.#releases(target);
    const record = this.#actors.get(target)?.record?.value;
    const isDown = record !== undefined && isStopped(record) && !record.down?.left && record.queue.length === 0;
    return { releases, commit: record?.admitted?.revision ?? null, isDown, whyNotReady: this.#whyNotServing(target) };
  }

  async #gather(reader: string, needs: readonly PlannedDependency[], coming: Plan | null, ends: boolean) {
    if (ends || coming !== null) await this.#index();
    if (coming !== null) this.#neighbours.add(nodeOf(coming));
    const dependents = ends ? this.#neighbours.dependentsOf(reader) : [];
    const names = coming === null ? dependents : this.#neighbours.of(nodeOf(coming));
    for (const name of [...names, ...needs.flatMap(({ provider }) => provider ?? [])]) this.#watch(name, reader);
    const neighbours = (await Promise.all(names.map((name) => this.#releases(name)))).flat();
    const wake = (): void => this.#actors.get(reader)?.wake();
    const waited = needs.filter(({ kind }) => kind !== 'optional');
    const providers = await Promise.all(
      waited.map(async (need) => [need.capability, await this.whyNotReady(need, wake, new Set([reader]))]),
    );
    return { neighbours, providers: Object.fromEntries(providers) as GraphEvidence['providers'] };
  }

  /**
   * Why a dependency is unmet, starting with the provider's name, or `null` if it is met. A provider is Ready only if
   * its own required providers are Ready too. `seen` lists the targets already visited, which are skipped. If `wake` is
   * given, this does not wait for a probe, and calls `wake` when the probe answers.
   */
  async whyNotReady(need: PlannedDependency, wake?: () => void, seen = new Set<string>()): Promise<string | null> {
    const { provider, probe, address } = need;
    if (probe !== undefined) {
      const why = wake === undefined ? await this.#probes.ask(probe) : this.#probes.peek(probe, wake);
      return why === null ? null : `${address?.host}:${address?.port} is not seen healthy: ${why}`;
    }
    if (provider === null) return 'no service provides it';

    const remote = (await this.#core.ports.home?.others?.(provider))?.get(provider);
    if (remote !== undefined) {
      const lacks = remote.releases.flatMap(({ node, stage }) =>
        stage === 'leaves' ? [] : (shortfall(node, need) ?? []),
      );
      const why = lacks[0] ?? remote.whyNotReady;
      if (why !== null) return `${provider} ${why}`;
      return this.#whyBlocked(provider, remote.releases.at(-1)?.node.dependencies ?? [], wake, seen);
    }

    const releases = await this.#releases(provider);
    const admitted = this.#actors.get(provider)?.record?.value.admitted ?? null;
    const plan = admitted === null ? null : await this.#core.library.plan(admitted.plan);
    const lack = plan === null ? null : shortfall(nodeOf(plan), need);
    if (lack !== null) return `${provider} ${lack}`;
    const next = releases.find(({ node, stage }) => stage !== 'leaves' && shortfall(node, need) !== null);
    if (next !== undefined) return `${provider} is deploying a release that ${shortfall(next.node, need)}`;
    const why = this.#whyNotServing(provider);
    if (why !== null) return `${provider} ${why}`;
    return this.#whyBlocked(provider, plan?.graph?.dependencies ?? [], wake, seen);
  }

  async #whyBlocked(
    provider: string,
    needs: readonly PlannedDependency[],
    wake: (() => void) | undefined,
    seen: Set<string>,
  ): Promise<string | null> {
    seen.add(provider);
    for (const need of needs) {
      if (need.kind === 'optional' || (need.provider !== null && seen.has(need.provider))) continue;
      const below = await this.whyNotReady(need, wake, seen);
      if (below !== null) return `${provider} → needs ${needText(need)} → ${below}`;
    }
    return null;
  }

  #whyNotServing(target: string): string | null {
    const record = this.#actors.get(target)?.record?.value;
    if (record !== undefined && servedSite(record) !== null) return 'is now a static site, which cannot be linked to';
    if (record === undefined || onDuty(record) === null) {
      return record !== undefined && isStopped(record) && record.queue.length === 0 ? 'is down' : 'is not live';
    }
    const machine = unheard({ machine: this.#core.machines?.of(target)?.evidence });
    if (machine !== null) return `is on ${awaitMachine(machine).what}`;
    // The route skips dead replicas, so one Ready replica is enough.
    const whys = this.#replicas.actorsOf(target).map((actor) => this.#whyNotStanding(target, actor));
    return whys.includes(null) ? null : (whys[0] ?? 'is not live');
  }

  #whyNotStanding(target: string, { standing: replica }: TargetActor): string | null {
    if (replica === null) return 'has no live process';
    const correlation = this.#core.ports.observerFor(target).read(replica.incarnation);
    if (correlation.kind === 'unknown') return `is not known to be Ready: ${correlation.because}`;
    const { ready = null, present = null } = correlation.kind === 'seen' ? correlation.value : {};
    const isReady = ready?.activation === replica.document.activation && present?.fresh === true;
    return isReady ? null : 'is not Ready';
  }

  /**
   * Reads the releases of a target from the stored records. A transaction is stored at its gate before it decides
   * anything, so the records show it.
   */
  async #releases(target: string): Promise<readonly NeighbourRelease[]> {
    const { journal, library } = this.#core;
    const before = (await journal.read('target', target))?.value;
    if (before === undefined) return [];

    const plans: (readonly [Digest, NeighbourRelease['stage']])[] = [];
    const activeIds = [...before.queue.slice(0, 1), ...before.draining];
    for (const id of activeIds) {
      const tx = (await journal.read('transaction', id))?.value;
      if (tx !== undefined && !tx.ended) plans.push(...launchedBy(tx));
    }

    // A transaction may have been admitted between the two readings.
    const now = activeIds.length === 0 ? before : (await journal.read('target', target))?.value;
    for (const replica of [now?.stranded, now?.admitted]) if (replica) plans.push([replica.plan, 'runs']);

    const releases: NeighbourRelease[] = [];
    for (const [digest, stage] of plans) {
      const plan = await library.plan(digest);
      if (plan !== null) releases.push({ node: nodeOf(plan), stage });
    }
    return releases;
  }

  /** Builds the index once per engine. After that, each release is added at its own gate. */
  #index(): Promise<void> {
    const read = async (): Promise<void> => {
      const all = await inSlices([...this.#actors.keys()], (target) => this.#releases(target));
      for (const { node } of all.flat()) this.#neighbours.add(node);
    };
    this.#indexing ??= read().catch((fault: unknown) => {
      this.#indexing = null;
      throw fault;
    });
    return this.#indexing;
  }

  #markOf(target: string): string {
    return `${this.#actors.get(target)?.record?.generation} ${this.#whyNotServing(target)}`;
  }

  #watch(target: string, reader: string): void {
    this.turned(target);
    const watch = this.#watched.get(target) ?? { mark: this.#markOf(target), readers: new Set() };
    watch.readers.add(reader);
    this.#watched.set(target, watch);
  }

  /**
   * Wakes the targets that have read this target, but only if it has changed. Two targets that wait for each other
   * therefore do not wake each other endlessly.
   */
  turned(target: string): void {
    const watch = this.#watched.get(target);
    if (watch === undefined || watch.mark === this.#markOf(target)) return;
    this.#watched.delete(target);
    for (const reader of watch.readers) this.#actors.get(reader)?.wake();
  }
}

function launchedBy({ state }: TransactionRecord): readonly (readonly [Digest, NeighbourRelease['stage']])[] {
  if (state.phase === 'activation-issued') return [[state.subject.plan, 'starts']];
  if (state.phase === 'draining') return state.leaving.map(({ plan }) => [plan, 'leaves']);
  if (state.phase === 'returning') return [[state.candidate.subject.plan, 'leaves']];
  if (state.phase === 'aborting') return state.gone || state.subject === null ? [] : [[state.subject.plan, 'leaves']];
  if ('passage' in state) return [[state.passage.successor.subject.plan, 'runs']];
  return 'launch' in state ? [[state.subject.plan, 'runs']] : [];
}
