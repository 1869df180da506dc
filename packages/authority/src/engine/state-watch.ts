import { whyNotClaimed } from '../decisions/region/home.ts';
import { lastServed, onDuty } from '../records/target.ts';
import type { TargetActor } from './actor.ts';
import { type EngineCore, readOn } from './core.ts';
import type { StateCheck } from './state-check.ts';

const LOOK_EVERY_MS = 2_000;
/** In a large fleet the rounds come less often, so that they stay cheap. */
const MS_PER_STATE = 20;
const UNSURE = new Set(['state-gone'] as const);

/** Opens an incident when the state of a service is detached, replaced or mounted over. No event tells of that. */
export class StateWatch {
  readonly #core: EngineCore;
  readonly #check: StateCheck;
  /** Those with a state and a replica on duty. */
  readonly #watched = new Set<TargetActor>();
  /** Those whose look of an earlier round has not ended. */
  readonly #busy = new Set<TargetActor>();
  #cancelTimer: (() => void) | null = null;

  constructor(core: EngineCore, check: StateCheck) {
    this.#core = core;
    this.#check = check;
  }

  /** Looks now, and from then on in every round while the target is on duty. It never rejects. */
  async lookAt(actor: TargetActor | undefined): Promise<void> {
    if (actor === undefined || this.#core.stopped) return;
    await this.#look(actor).catch((fault: unknown) => this.#core.fault(fault, actor.target));
    if (this.#cancelTimer !== null || this.#watched.size === 0 || this.#core.stopped) return;
    const everyMs = Math.max(LOOK_EVERY_MS, this.#watched.size * MS_PER_STATE);
    this.#cancelTimer = this.#core.ports.timers.after(everyMs, () => this.#round());
  }

  /** For a status, which must not be older than its question. It does not wait for a machine that falls silent. */
  async refresh(actor: TargetActor | undefined): Promise<void> {
    if (actor === undefined || !this.#watched.has(actor)) return;
    await readOn(this.#core, actor.target, () => this.lookAt(actor)).catch(() => undefined);
  }

  stop(): void {
    this.#cancelTimer?.();
  }

  #round(): void {
    this.#cancelTimer = null;
    for (const actor of this.#watched) {
      if (this.#busy.has(actor)) continue;
      this.#busy.add(actor);
      void this.lookAt(actor).then(() => this.#busy.delete(actor));
    }
  }

  async #look(actor: TargetActor): Promise<void> {
    const { ports, library, machines, incidents } = this.#core;
    const { target } = actor;
    const last = actor.record && lastServed(actor.record.value);
    const plan = last && (library.planAtHand(last.plan) ?? (await library.plan(last.plan)));
    const isOnDuty = (): boolean => actor.record !== null && onDuty(actor.record.value) !== null;
    if (plan?.state && isOnDuty()) this.#watched.add(actor);
    else this.#watched.delete(actor);
    // The data of a service whose home is elsewhere is the region's, which sets it aside.
    if (!plan?.state || whyNotClaimed(target, ports.home?.standing(target), plan) !== null) {
      return incidents.report(target, new Map(), 'state');
    }
    // The look after a `down` still notes the stores as the program has left them.
    const found = machines?.of(target)?.isHeard === false ? null : await this.#check.look(target, plan.state, 'watch');
    if (this.#core.stopped) return;
    const gone = isOnDuty() ? (found?.gone ?? null) : null;
    const causes = new Map(gone === null ? [] : [['state-gone', gone.reason] as const]);
    incidents.report(target, causes, 'state', isOnDuty() && found?.unread !== null ? UNSURE : undefined);
  }
}
