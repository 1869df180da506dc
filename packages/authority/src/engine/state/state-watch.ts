import { type Plan, traitsOf } from '@idunn/config';
import { whyNotClaimed } from '../../decisions/region/home.ts';
import { isFurther } from '../../model/replica-name.ts';
import { sleepOf } from '../../ports/sleep-port.ts';
import { lastServed, onDuty } from '../../records/target.ts';
import type { TargetActor } from '../actor/actor.ts';
import { type EngineCore, readOn } from '../core.ts';
import type { Causes } from '../incidents/incident-tracker.ts';
import { type StateCheck, whyUnread } from './state-check.ts';
import { checkWriters } from './writer-check.ts';

const LOOK_EVERY_MS = 2_000;
/**
 * The number of targets checked at once. The checks share the lease driver's thread with handovers, so each round is
 * spread out in slices. A round therefore takes longer in a large fleet.
 */
const SLICE = 10;
const SLICE_EVERY_MS = 200;
/** A root must stay unreadable this long to be reported, because a disk may be slow for a moment. */
const UNREADABLE_AFTER_MS = 6_000;
/** How often Idunn checks who can write to a PostgreSQL database. Each status request checks that too. */
const WRITERS_EVERY_MS = 30_000;
const UNSURE = new Set(['state-gone', 'lease-row-unreadable'] as const);

/**
 * Polls each service's state, and opens an incident if it is detached, replaced or mounted over. No event reports such
 * changes.
 */
export class StateWatch {
  readonly #core: EngineCore;
  readonly #check: StateCheck;
  /** The actors whose target has a state and a current replica. */
  readonly #watched = new Set<TargetActor>();
  /** The actors whose check from an earlier round is still running. */
  readonly #busy = new Set<TargetActor>();
  /** The time at which each root became unreadable, in monotonic milliseconds. */
  readonly #unreadSince = new WeakMap<TargetActor, number>();
  readonly #writersDueMs = new WeakMap<TargetActor, number>();
  #cancelTimer: (() => void) | null = null;

  constructor(core: EngineCore, check: StateCheck) {
    this.#core = core;
    this.#check = check;
  }

  /** Checks the target now, and then in every round while it has a current replica. Never rejects. */
  async lookAt(actor: TargetActor | undefined): Promise<void> {
    if (actor === undefined || this.#core.stopped || isFurther(actor.target)) return;
    await this.#look(actor).catch((fault: unknown) => this.#core.fault(fault, actor.target));
    this.#schedule();
  }

  /** Checks now, because a status must not be older than its request. Does not wait for a machine that goes silent. */
  async refresh(actor: TargetActor | undefined): Promise<void> {
    if (actor === undefined || !this.#watched.has(actor)) return;
    this.#writersDueMs.delete(actor);
    await readOn(this.#core, actor.target, () => this.lookAt(actor)).catch(() => undefined);
  }

  stop(): void {
    this.#cancelTimer?.();
  }

  #schedule(): void {
    if (this.#cancelTimer !== null || this.#watched.size === 0 || this.#core.stopped) return;
    const slices = Math.ceil(this.#watched.size / SLICE);
    const restMs = Math.max(SLICE_EVERY_MS, LOOK_EVERY_MS - (slices - 1) * SLICE_EVERY_MS);
    this.#cancelTimer = this.#core.ports.timers.after(restMs, () => this.#round([...this.#watched]));
  }

  #round(due: readonly TargetActor[]): void {
    const rest = due.slice(SLICE);
    const { timers } = this.#core.ports;
    this.#cancelTimer = rest.length === 0 ? null : timers.after(SLICE_EVERY_MS, () => this.#round(rest));
    for (const actor of due.slice(0, SLICE)) {
      if (this.#busy.has(actor) || !this.#watched.has(actor)) continue;
      this.#busy.add(actor);
      void this.lookAt(actor).then(() => this.#busy.delete(actor));
    }
    this.#schedule();
  }

  async #look(actor: TargetActor): Promise<void> {
    const { ports, library, machines, incidents } = this.#core;
    const { target } = actor;
    const last = actor.record && lastServed(actor.record.value);
    const plan = last && (library.currentPlan(last.plan) ?? (await library.plan(last.plan)));
    const isCurrent = (): boolean => actor.record !== null && onDuty(actor.record.value) !== null;
    if (plan?.state && isCurrent()) this.#watched.add(actor);
    else this.#watched.delete(actor);

    // Skip a sleeping service, because the check would wake its database server.
    if (sleepOf(ports.sleep, actor.record?.value) === 'asleep') return;
    const { isFencedByLogin } = traitsOf(plan?.state);
    if (!isFencedByLogin || !isCurrent()) incidents.report(target, new Map(), 'writers');
    // If a service's home is another machine, the region owns the local data and sets it aside.
    if (!plan?.state || whyNotClaimed(target, ports.home?.standing(target), plan) !== null) {
      return incidents.report(target, new Map(), 'state');
    }

    // The check after a `down` still records the stores as the program left them.
    const finding =
      machines?.of(target)?.isResponsive === false ? null : await this.#check.look(target, plan.state, 'watch');
    if (this.#core.stopped) return;
    const unread = isCurrent() ? (finding?.unread ?? null) : null;
    if (unread !== null) return this.#reportUnread(actor, whyUnread(plan.state, unread).reason);
    this.#unreadSince.delete(actor);
    if (!isCurrent()) return incidents.report(target, new Map(), 'state');
    // The target's machine is silent, so its incidents stay as they are.
    if (finding === null) return incidents.report(target, new Map(), 'state', UNSURE);
    incidents.report(target, new Map(finding.gone === null ? [] : [['state-gone', finding.gone.reason]]), 'state');
    if (isFencedByLogin && finding.gone === null) await this.#lookAtWriters(actor, plan);
  }

  async #lookAtWriters(actor: TargetActor, plan: Plan): Promise<void> {
    const nowMs = this.#core.ports.clock.monotonicMs();
    // Skip the check for a dead process, which is locked out before its restart and has its own incident.
    if (nowMs < (this.#writersDueMs.get(actor) ?? 0) || actor.restarts.isGone) return;
    const differences = await checkWriters(this.#core, actor.target, plan);
    if (differences.kind !== 'seen' || this.#core.stopped) return;
    if (differences.value.length === 0) this.#writersDueMs.set(actor, nowMs + WRITERS_EVERY_MS);
    const causes: Causes = new Map(
      differences.value.length === 0 ? [] : [['postgres-writers-differ', `${differences.value.join('; ')}.`]],
    );
    this.#core.incidents.report(actor.target, causes, 'writers');
  }

  #reportUnread(actor: TargetActor, reason: string): void {
    const nowMs = this.#core.ports.clock.monotonicMs();
    const sinceMs = actor.isReplacingState ? nowMs : (this.#unreadSince.get(actor) ?? nowMs);
    this.#unreadSince.set(actor, sinceMs);
    const isLasting = nowMs - sinceMs >= UNREADABLE_AFTER_MS;
    const causes: Causes = new Map(isLasting ? [['lease-row-unreadable', reason]] : []);
    this.#core.incidents.report(actor.target, causes, 'state', UNSURE);
  }
}
