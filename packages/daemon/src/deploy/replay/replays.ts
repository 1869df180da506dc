import { isDeepStrictEqual } from 'node:util';
import type { ConfinedReplay, RehearseWithReplay, ReplayedBuilds, ReplayedStart, ReplayPort } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import { type RehearsalAnswers, type ReplayDeps, replay, requestOf, sampleFor } from './replay.ts';
import { notTried } from './verdict.ts';

/** The time for a first try, from that of the last start. A build that never gets healthy is refused so much later. */
const FIRST_TRY = { leastMs: 3_000, timesLast: 3, assumedMs: 5_000 } as const;

export interface ReplaysDeps {
  /** `null` if the target's binding cannot be read. */
  readonly of: (target: string) => ReplayDeps | null;
  /** The directories that no replay may see. */
  readonly hidden: () => readonly string[];
}

/** The replays of one machine. What it remembers only saves time, so a restart of the daemon may lose it. */
export class Replays {
  readonly #deps: ReplaysDeps;
  /** By target, from a rehearsal until its replay. */
  readonly #rehearsed = new Map<string, RehearsalAnswers & { readonly builds: unknown; readonly tookMs: number }>();
  /** By target, how long the last passed rehearsal took. */
  readonly #startMs = new Map<string, number>();
  /** The targets whose last start passed only outside the sandbox of a replay. */
  readonly #unconfined = new Set<string>();

  constructor(deps: ReplaysDeps) {
    this.#deps = deps;
  }

  /** The sandbox of a replay hides more than that of a rehearsal. So only a rehearsal without requests may refuse. */
  rehearse: RehearseWithReplay = async (builds, rehearse, signal) => {
    const { target } = builds.candidate.plan;
    this.#rehearsed.delete(target);
    // A fault of the replay stops no deployment. It recurs in the replay's own start, which reports it.
    const first = await this.#tryWithRequests(builds, rehearse, signal).catch(() => null);
    const isFinal =
      first !== null && (first.ok || signal.aborted || first.refusal.code === 'migration-rehearsal-failed');
    const passed = isFinal ? first : await rehearse();
    if (passed.ok) this.#startMs.set(target, passed.value.programMs ?? 0);
    if (passed.ok && first?.ok === false) this.#unconfined.add(target);
    return passed;
  };

  async #tryWithRequests<T extends ReplayedStart>(
    builds: ReplayedBuilds,
    rehearse: (replay: ConfinedReplay) => Promise<Outcome<T>>,
    signal: AbortSignal,
  ): Promise<Outcome<T> | null> {
    const { plan } = builds.candidate;
    const deps = this.#deps.of(plan.target);
    if (deps === null || this.#unconfined.has(plan.target)) return null;
    const sample = await sampleFor(deps, builds, signal);
    if (typeof sample === 'string') return null;
    const lastMs = this.#startMs.get(plan.target) ?? FIRST_TRY.assumedMs;
    const passed = await rehearse({
      requests: sample.map((visit) => requestOf(visit, plan)),
      repeated: 'failing',
      hidden: this.#deps.hidden(),
      rehearsalMs: Math.ceil(FIRST_TRY.leastMs + FIRST_TRY.timesLast * lastMs),
    });
    const { pages, requestsMs: tookMs = 0 } = passed.ok ? passed.value : {};
    if (pages !== undefined) this.#rehearsed.set(plan.target, { builds: identityOf(builds), sample, pages, tookMs });
    return passed;
  }

  replay: ReplayPort = async (builds, ...rest) => {
    const { target } = builds.candidate.plan;
    const [deps, kept] = [this.#deps.of(target), this.#rehearsed.get(target)];
    this.#rehearsed.delete(target);
    if (deps === null) return ok(notTried('its binding cannot be read'));
    const rehearsed = isDeepStrictEqual(kept?.builds, identityOf(builds)) ? kept : undefined;
    const begunMs = deps.clock.monotonicMs() - (rehearsed?.tookMs ?? 0);
    const verdict = await replay(deps, builds, ...rest, rehearsed);
    if (!verdict.ok) return verdict;
    if (verdict.value.tried !== undefined) this.#unconfined.delete(target);
    return ok({ ...verdict.value, tookMs: deps.clock.monotonicMs() - begunMs });
  };
}

/** Without the migrations: a release command that changed nothing in the rehearsal is dropped before the replay. */
const identityOf = ({ candidate, live }: ReplayedBuilds): unknown => [candidate.plan, candidate.release, live.release];
