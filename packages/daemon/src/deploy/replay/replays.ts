import { isDeepStrictEqual } from 'node:util';
import type { ConfinedReplay, RehearseWithReplay, ReplayedBuilds, ReplayedStart, ReplayPort } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { ReplayDeps } from './deps.ts';
import { PageMemory } from './memory.ts';
import { ordersOf, scopeOf } from './orders.ts';
import { type RehearsalAnswers, replay } from './replay.ts';
import { notTried } from './verdict.ts';

/**
 * The time limit of a rehearsal with requests, based on how long the last rehearsal took. A build that never gets
 * healthy is rehearsed again without requests, so this limit delays its refusal.
 */
const FIRST_TRY = { leastMs: 3_000, timesLast: 3, assumedMs: 5_000 } as const;

export interface ReplaysDeps {
  /** `null` if the target's binding cannot be read. */
  readonly of: (target: string) => ReplayDeps | null;
  /** The directories that no replay may see. */
  readonly hidden: () => readonly string[];
}

/** Runs the replays of one machine. Its caches only save time, so it is harmless that a restart loses them. */
export class Replays {
  readonly #deps: ReplaysDeps;
  /** What each target's rehearsal observed, kept until the replay judges it. */
  readonly #rehearsed = new Map<string, RehearsalAnswers & { readonly builds: unknown; readonly tookMs: number }>();
  /** By target, how long the last passed rehearsal took. */
  readonly #startMs = new Map<string, number>();
  /** The targets whose last start passed only outside the sandbox of a replay. */
  readonly #unconfined = new Set<string>();
  readonly #memory = new PageMemory();

  constructor(deps: ReplaysDeps) {
    this.#deps = deps;
  }

  /**
   * Rehearses with the replay's requests first. The replay's sandbox hides more, and may itself make the start fail. So
   * a failed start is rehearsed again without requests, and that result counts.
   */
  rehearse: RehearseWithReplay = async (builds, rehearse, signal) => {
    const { target } = builds.candidate.plan;
    this.#rehearsed.delete(target);
    // An exception here must not stop the deployment. It recurs when the replay starts the build, and is reported then.
    const first = await this.#tryWithInspection(builds, rehearse, signal).catch(() => null);
    const isFinal =
      first !== null &&
      (first.passed.ok ||
        !first.hasRequests ||
        signal.aborted ||
        first.passed.refusal.code === 'migration-rehearsal-failed');
    const passed = isFinal ? first.passed : await rehearse();
    if (passed.ok) this.#startMs.set(target, passed.value.programMs ?? 0);
    if (passed.ok && first?.passed.ok === false) this.#unconfined.add(target);
    return passed;
  };

  async #tryWithInspection<T extends ReplayedStart>(
    builds: ReplayedBuilds,
    rehearse: (replay: ConfinedReplay) => Promise<Outcome<T>>,
    signal: AbortSignal,
  ): Promise<{ readonly passed: Outcome<T>; readonly hasRequests: boolean } | null> {
    const { plan } = builds.candidate;
    const deps = this.#deps.of(plan.target);
    if (deps === null || this.#unconfined.has(plan.target)) return null;
    const scope = await scopeOf(deps, builds, signal);
    // A check sends requests of its own.
    const hasRequests = scope.visits.length > 0 || scope.measures.checks !== undefined;
    if (!hasRequests && Object.keys(scope.measures).length === 0) return null;
    const lastMs = this.#startMs.get(plan.target) ?? FIRST_TRY.assumedMs;
    const passed = await rehearse({
      ...ordersOf(scope, plan, 'failing'),
      hidden: this.#deps.hidden(),
      rehearsalMs: Math.ceil(FIRST_TRY.leastMs + FIRST_TRY.timesLast * lastMs),
    });
    const { inspection, inspectionMs: tookMs = 0 } = passed.ok ? passed.value : {};
    if (inspection) this.#rehearsed.set(plan.target, { builds: identityOf(builds), scope, inspection, tookMs });
    return { passed, hasRequests };
  }

  replay: ReplayPort = async (builds, ...rest) => {
    const { target } = builds.candidate.plan;
    const [deps, cached] = [this.#deps.of(target), this.#rehearsed.get(target)];
    this.#rehearsed.delete(target);
    if (deps === null) return ok(notTried('its binding cannot be read'));
    const rehearsed = isDeepStrictEqual(cached?.builds, identityOf(builds)) ? cached : undefined;
    const begunMs = deps.clock.monotonicMs() - (rehearsed?.tookMs ?? 0);
    const verdict = await replay({ ...deps, memory: this.#memory }, builds, ...rest, rehearsed);
    if (!verdict.ok) return verdict;
    if (verdict.value.tried !== undefined) this.#unconfined.delete(target);
    return ok({ ...verdict.value, tookMs: deps.clock.monotonicMs() - begunMs });
  };
}

/**
 * Identifies the builds that cached responses belong to. It leaves out the migrations, because a release command that
 * changed nothing in the rehearsal is dropped before the replay.
 */
const identityOf = ({ candidate, live }: ReplayedBuilds): unknown => [candidate.plan, candidate.release, live.release];
