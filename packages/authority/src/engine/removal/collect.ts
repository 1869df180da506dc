// Deletes the releases that no target needs any more, and keeps that from overlapping with a build.

import type { SealedRelease } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import { isRevoked } from '../../decisions/checks/permit.ts';
import { isCluster } from '../../ports/capabilities.ts';
import { type MachinePorts, machineFor } from '../../ports/engine-ports.ts';
import { flipsOf } from '../../records/target.ts';
import { WHOLE_FLEET } from '../../stops/record.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineCore } from '../core.ts';

/**
 * Every release that something may still need: admitted, stranded, waiting for a look, named by an open transaction, or
 * retained (F4).
 */
export async function releasesToKeep(core: EngineCore): Promise<readonly Digest[]> {
  const keep = new Set<Digest>();
  for (const { value: target } of await core.journal.all('target')) {
    for (const body of [target.admitted, target.stranded]) if (body !== null) keep.add(body.release);
    if (target.waiting !== undefined) keep.add(target.waiting.subject.release);
    const plan = target.admitted === null ? null : await core.library.plan(target.admitted.plan);
    const retained = target.retained.slice(0, plan?.retainReleases ?? target.retained.length);
    for (const release of retained) keep.add(release);
    for (const { release } of [...(target.admissions ?? []), ...flipsOf(target)]) keep.add(release);
    for (const id of [...target.queue, ...target.draining]) {
      const tx = await core.journal.read('transaction', id);
      for (const release of releasesIn(tx?.value.state)) keep.add(release);
    }
  }
  return [...keep].sort();
}

/** Records a release in the history before it is deleted (I6). `sealed` is `null` for an unfinished installation. */
export async function recordCollected(
  core: EngineCore,
  release: Digest,
  sealed: SealedRelease | null,
): Promise<boolean> {
  // Keep the files of a revoked build as evidence.
  if (sealed !== null && isRevoked({ barred: core.releases?.registry.barred }, sealed.build)) return false;
  const body = { release, build: sealed?.build ?? null, commit: sealed?.revision ?? null };
  const about = { kind: 'release.collected', subject: sealed?.target ?? WHOLE_FLEET, actor: 'idunn', tenant: 'local' };
  const result = await core.journal.commit([], [{ ...about, atMs: core.ports.clock.wallMs(), body }]);
  return result.kind === 'committed';
}

function releasesIn(value: unknown): readonly Digest[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, item]) =>
    name === 'release' && typeof item === 'string' ? [item as Digest] : releasesIn(item),
  );
}

/**
 * A collection reads every target, so a large fleet collects less often: between two collections, one transaction must
 * finish for every this many targets.
 */
const TARGETS_FOR_A_CONCLUSION = 100;

/** Keeps builds and collections from overlapping, because a release being sealed has no record yet to protect it. */
export class BuildGate {
  #builds = 0;
  #conclusions = Number.POSITIVE_INFINITY;
  #collecting: Promise<void> | null = null;

  async build<T>(work: () => Promise<T>): Promise<T> {
    while (this.#collecting !== null) await this.#collecting;
    this.#builds += 1;
    try {
      return await work();
    } finally {
      this.#builds -= 1;
    }
  }

  /**
   * Collects if a collection is due and no build is in progress. The next finished transaction retries, also after a
   * fault.
   */
  collectWhenIdle(
    targets: number,
    mayCollect: () => boolean,
    collect: () => Promise<void>,
    onFault: (fault: unknown) => void,
  ): void {
    this.#conclusions += 1;
    if (this.#conclusions < targets / TARGETS_FOR_A_CONCLUSION) return;
    if (this.#collecting !== null || this.#builds > 0 || !mayCollect()) return;
    this.#collecting = (async () => {
      try {
        await collect();
        this.#conclusions = 0;
      } catch (fault) {
        onFault(fault);
      } finally {
        this.#collecting = null;
      }
    })();
  }
}

/** Each machine builds and collects independently, so that a silent machine blocks no other. */
export class Collections {
  readonly #core: EngineCore;
  readonly #actors: ReadonlyMap<string, TargetActor>;
  readonly #gates = new Map<MachinePorts, BuildGate>();

  constructor(core: EngineCore, actors: ReadonlyMap<string, TargetActor>) {
    this.#core = core;
    this.#actors = actors;
  }

  build<T>(target: string, work: () => Promise<T>, machine?: string): Promise<T> {
    return this.#gateOf(machine === undefined ? this.#builderOf(target) : this.#core.ports.on(machine)).build(work);
  }

  collectOn(machine: MachinePorts, onFault: (fault: unknown) => void): void {
    const core = this.#core;
    if (core.stopped || isCluster(machine) || (machine.link?.standing().kind ?? 'attached') !== 'attached') return;
    const buildsThere = (actor: TargetActor): boolean => builds(actor) && this.#builderOf(actor.target) === machine;
    this.#gateOf(machine).collectWhenIdle(
      this.#actors.size,
      () => ![...this.#actors.values()].some(buildsThere),
      async () => machine.release.collect(await releasesToKeep(core), (...one) => recordCollected(core, ...one)),
      onFault,
    );
  }

  /** The machine that builds the target. A cluster's releases are built and kept on the daemon's machine. */
  #builderOf(target: string): MachinePorts {
    const { ports, reader } = this.#core;
    const machine = machineFor(ports, target);
    return isCluster(machine) ? ports.on(reader.options.machine) : machine;
  }

  #gateOf(machine: MachinePorts): BuildGate {
    const gate = this.#gates.get(machine) ?? new BuildGate();
    this.#gates.set(machine, gate);
    return gate;
  }
}

const builds = (actor: TargetActor): boolean =>
  [...actor.runs.values()].some(({ tx }) => ['materialized', 'sealed', 'sealing'].includes(tx.state.phase));
