import { decideDisclosure, judgedActivation, verdictOf, verdictUntilMs } from '../../decisions/checks/disclosure.ts';
import type { VerdictStatus } from '../../decisions/steps/evidence.ts';
import type { IncidentCode } from '../../model/incident-code.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineCore } from '../core.ts';

/** Poll interval for overdue verdicts while no event arrives. */
const LOOK_AGAIN_MS = 1_000;

/**
 * Tracks which admitted replicas the observer has judged since its link came up. Changes to the graph wait for these
 * verdicts or their timeout. A missing verdict opens an incident on its target.
 */
export class VerdictWatch {
  readonly #core: EngineCore;
  readonly #actors: () => Iterable<TargetActor>;
  /** Monotonic milliseconds. `null` while the link is down, when only the lost link is reported. */
  #linkedAtMs: number | null;
  /** Targets for which the observer has sent a verdict on this connection. */
  readonly #judged = new Set<string>();
  /** Targets currently reported as `verdict-missing`. */
  #missing: ReadonlySet<string> = new Set();
  #isDue = false;
  #looking: Promise<void> | null = null;
  #cancelTimer: (() => void) | null = null;

  constructor(core: EngineCore, actors: () => Iterable<TargetActor>) {
    this.#core = core;
    this.#actors = actors;
    this.#linkedAtMs = this.#sinceWhen();
  }

  /** Checks once at startup, because neither a link that is already up nor a silent target raises an event. */
  start(): void {
    this.#linkedAtMs = this.#sinceWhen(this.#linkedAtMs);
    this.look();
  }

  /** The known time at which the link came up, or `null` if it is down. */
  #sinceWhen(knownMs: number | null = null): number | null {
    const { links, clock } = this.#core.ports;
    const linkState = links?.observer?.standing().kind ?? 'up';
    return linkState === 'up' ? (knownMs ?? clock.monotonicMs()) : null;
  }

  link(state: 'up' | 'down'): void {
    this.#judged.clear();
    this.#linkedAtMs = state === 'up' ? this.#core.ports.clock.monotonicMs() : null;
    this.look();
  }

  /** Called when the observer reports on a target. */
  heard(target: string): void {
    if (!this.#judged.has(target)) this.look();
  }

  /**
   * The admitted replicas that have no verdict yet. Excludes the observer's own target, which has no other judge and
   * waits for no verdict.
   */
  async standing(): Promise<readonly VerdictStatus[]> {
    const unjudged = await this.#unjudged();
    return unjudged.map(({ standing }) => standing);
  }

  look(): void {
    this.#isDue = true;
    if (this.#core.stopped || this.#looking !== null) return;
    this.#looking = this.#look()
      .catch((fault: unknown) => this.#core.fault(fault, 'observer'))
      .finally(() => {
        this.#looking = null;
        if (this.#isDue) this.look();
      });
  }

  stop(): void {
    this.#cancelTimer?.();
  }

  async #look(): Promise<void> {
    this.#isDue = false;
    const unjudged = await this.#unjudged();
    if (this.#core.stopped) return;
    const nowMs = this.#core.ports.clock.monotonicMs();
    const { awaited, missing } = decideDisclosure(
      nowMs,
      unjudged.map(({ standing }) => standing),
    );
    this.#show(
      new Map(unjudged.filter(({ standing }) => missing.includes(standing)).map((entry) => [entry.target, entry])),
    );
    // Every verdict has arrived or timed out, so wake the actors that were waiting.
    if (awaited.length === 0) for (const actor of this.#actors()) if (actor.isReadyToLaunch) actor.wake();

    const dueMs = awaited.map(({ untilMs }) => untilMs);
    if (missing.length > 0) dueMs.push(nowMs + LOOK_AGAIN_MS);
    this.#cancelTimer?.();
    this.#cancelTimer =
      dueMs.length === 0
        ? null
        : this.#core.ports.timers.after(Math.max(1, Math.min(...dueMs) - nowMs), () => this.look());
  }

  async #unjudged(): Promise<readonly { readonly target: string; readonly standing: VerdictStatus }[]> {
    const { ports, library, reader } = this.#core;
    const linkedAtMs = this.#linkedAtMs;
    const unjudged: { target: string; standing: VerdictStatus }[] = [];
    if (linkedAtMs === null) return unjudged;
    for (const actor of this.#actors()) {
      const { target } = actor;
      if (this.#judged.has(target) || target === reader.options.observerTarget) continue;
      const replica = actor.standing;
      if (replica === null) continue;
      const { activation } = replica.document;
      const report = ports.observerFor(target).read(replica.incarnation);
      const verdict = verdictOf(report, judgedActivation(report, activation, actor.firstInQueue));
      // A replica admitted during this connection was already seen Ready on it.
      const { bootId, monotonicMs } = replica.admittedAt;
      const isNew = bootId === ports.clock.bootId && monotonicMs >= linkedAtMs;
      if (isNew || verdict.kind === 'seen') this.#judged.add(target);
      else {
        const plan = library.currentPlan(replica.plan) ?? (await library.plan(replica.plan));
        // The link changed while the plan was loading, so the results so far are stale.
        if (this.#linkedAtMs !== linkedAtMs) return this.#unjudged();
        if (plan === null) continue;
        const heardAtMs = this.#core.machines?.of(target)?.evidence.sinceMs ?? linkedAtMs;
        const untilMs = verdictUntilMs(Math.max(linkedAtMs, heardAtMs), plan.health);
        unjudged.push({ target, standing: { incarnation: replica.incarnation, activation, verdict, untilMs } });
      }
    }
    return unjudged;
  }

  #show(missing: ReadonlyMap<string, { readonly standing: VerdictStatus }>): void {
    for (const target of new Set([...this.#missing, ...missing.keys()])) {
      const status = missing.get(target)?.standing;
      const because = status?.verdict.kind === 'unknown' ? status.verdict.because : '';
      const causes: readonly [IncidentCode, string][] =
        status === undefined ? [] : [['verdict-missing', `${status.incarnation}: ${because}`]];
      this.#core.incidents.report(target, new Map(causes), 'verdicts');
    }
    this.#missing = new Set(missing.keys());
  }
}
