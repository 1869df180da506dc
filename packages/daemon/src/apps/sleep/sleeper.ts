import type { ServingTarget } from '@idunn/authority';
import { type RouteMetrics, type Sleep, WAKE_MS } from '@idunn/drivers';
import { type Clock, type Outcome, ok, RoundLoop, refusal, refused, type Timers, within } from '@idunn/kernel';
import type { Headroom } from '@idunn/system';
import { decideSleep, isOver, neededBy, type ServiceAtLook, type SleepPhase, type SleepRelations } from './decide.ts';

/** The polling intervals. No event reports that a request has ended, or that a restart has stalled. */
const LOOK_MS = { moving: 200, resting: 5_000, shareOfLimit: 1 / 4 } as const;

type Traffic = Pick<RouteMetrics, 'target' | 'sent' | 'sleeps' | 'heldNow' | 'members'>;

export interface SleeperDeps {
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>;
  readonly timers: Timers;
  /** False while no binding asks for sleep, and nothing sleeps. */
  isUsed(): boolean;
  relations(): Promise<ReadonlyMap<string, SleepRelations>>;
  serving(): readonly ServingTarget[];
  /** Whether a command, a job or an operator's hold keeps the service from sleeping. */
  isBusy(target: string): Promise<boolean>;
  /** Whether a job's time has come that wakes the service. */
  isJobDue(target: string): Promise<boolean>;
  /** `null` while the router does not answer. */
  traffic(): Promise<readonly Traffic[] | null>;
  memory(): Promise<Headroom['memory']>;
  stored(): ReadonlyMap<string, Sleep>;
  /** Writes durably, and then tells the router and the engine. */
  store(target: string, sleep: Sleep | undefined): Promise<void>;
  /** Closes Idunn's own connections to the service's state, which would keep its database server awake. */
  closeState(target: string): Promise<void>;
  onFault(fault: unknown): void;
}

/**
 * Puts services to sleep and wakes them, as `decideSleep` says. Only the phases are stored, so a new daemon treats
 * every service as just used.
 */
export class Sleeper {
  readonly #deps: SleeperDeps;
  readonly #pins = new Set<{ readonly target: string }>();
  /** When each service was last used. `mark` changes with each use. */
  readonly #used = new Map<string, { readonly mark: string; readonly atMs: number }>();
  readonly #closed = new Set<string>();
  #relations: ReadonlyMap<string, SleepRelations> = new Map();
  /** Resolves when the next round to start has ended. The value says whether previews are waiting for room. */
  #next = Promise.withResolvers<boolean>();
  readonly #loop: RoundLoop;
  #isRunning = false;

  constructor(deps: SleeperDeps) {
    this.#deps = deps;
    this.#loop = new RoundLoop(deps.timers, () => this.#round());
  }

  /** Call it once the engine knows what is up. */
  start(): void {
    this.#isRunning = true;
    this.look();
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await this.#loop.stop();
    this.#next.resolve(false);
  }

  look(): void {
    if (this.#isRunning) void this.#loop.run();
  }

  /** Wakes the services, and keeps them awake until the result is disposed, even if the wake fails or times out. */
  async pin(targets: readonly string[], withinMs = WAKE_MS): Promise<Disposable & { readonly woken: Outcome<null> }> {
    const { clock, timers } = this.#deps;
    const pins = targets.map((target) => ({ target }));
    for (const pin of pins) this.#pins.add(pin);
    const untilMs = clock.monotonicMs() + withinMs;

    const unwoken = (): (readonly [string, Sleep])[] => {
      const needed = neededBy(this.#relations, targets);
      return [...this.#deps.stored()].filter(([target]) => needed.has(target));
    };
    let isDone = !this.#deps.isUsed();
    for (let isFirst = true; !isDone; isFirst = false) {
      const nextRound = within(timers, Math.max(1, untilMs - clock.monotonicMs()), this.#next.promise);
      if (isFirst) this.look();
      const awaitsRoom = await nextRound;
      const isCrowded = awaitsRoom && targets.some((target) => this.#relations.get(target)?.isPreview);
      const isAwake = !isCrowded && unwoken().every(([, { phase }]) => isOver(phase));
      isDone = isAwake || awaitsRoom === 'late' || !this.#isRunning;
    }

    const [name] = unwoken()[0] ?? [];
    const remedy = `idunn status ${name} and idunn logs ${name} show why.`;
    return {
      woken: name ? refused(refusal('wake-failed', `${name} was asleep, and has not woken.`, { remedy })) : ok(null),
      [Symbol.dispose]: () => {
        for (const pin of pins) this.#pins.delete(pin);
      },
    };
  }

  async #round(): Promise<number> {
    const thisRound = this.#next;
    this.#next = Promise.withResolvers();
    const result = await this.#look().catch((fault: unknown) => this.#deps.onFault(fault));
    thisRound.resolve(result?.awaitsRoom === true);
    return result?.restMs ?? LOOK_MS.resting;
  }

  async #look(): Promise<{ readonly restMs: number; readonly awaitsRoom: boolean } | undefined> {
    const deps = this.#deps;
    if (!deps.isUsed()) return undefined;
    const [relations, traffic, memory] = await Promise.all([deps.relations(), deps.traffic(), deps.memory()]);
    this.#relations = relations;
    const serving = deps.serving().filter(({ replicas }) => replicas.length > 0);
    const liveActivations = new Map(
      serving.map(({ target, replicas }) => [target, replicas.map((replica) => replica.activation)]),
    );

    // Clear a sleep whose activations are all gone. That is how a wake, a deployment and `down` end it.
    for (const [target, { activations }] of deps.stored()) {
      if (!liveActivations.get(target)?.some((activation) => activations.includes(activation)))
        await deps.store(target, undefined);
    }
    for (const { target, replicas } of serving) {
      const isNew = replicas.some(({ hasArrivedAsleep }) => hasArrivedAsleep) && !deps.stored().has(target);
      if (isNew) await this.#enter(target, 'asleep', liveActivations.get(target) ?? []);
    }
    for (const target of this.#used.keys()) if (!liveActivations.has(target)) this.#used.delete(target);

    const services = await Promise.all(serving.map((service) => this.#read(service, traffic)));
    const pinned = [...this.#pins].map(({ target }) => target);
    const { changes, evicted, awaitsRoom } = decideSleep({ services, relations, pinned, memory });
    // An evicted service counts as idle for ever, until its next use.
    for (const target of evicted) this.#used.set(target, { mark: this.#used.get(target)?.mark ?? '', atMs: -Infinity });
    for (const [target, phase] of changes) await this.#enter(target, phase, liveActivations.get(target) ?? []);
    for (const { target, isStopped } of services) {
      if (isStopped && !this.#closed.has(target)) await deps.closeState(target);
      this.#closed[isStopped ? 'add' : 'delete'](target);
    }

    if (changes.length + evicted.length > 0) this.look();
    const isMoving = services.some(({ phase, isStopped, isStalled }) => !isOver(phase) && !isStopped && !isStalled);
    const limitsMs = services.flatMap(({ target, phase }) =>
      phase ? [] : (relations.get(target)?.sleepAfterMs ?? []),
    );
    const restMs = Math.min(LOOK_MS.resting, Math.min(...limitsMs) * LOOK_MS.shareOfLimit);
    return { restMs: isMoving ? LOOK_MS.moving : restMs, awaitsRoom };
  }

  async #read({ target, replicas }: ServingTarget, traffic: readonly Traffic[] | null): Promise<ServiceAtLook> {
    const { clock } = this.#deps;
    const { family = [], sleepAfterMs = null, isPreview } = this.#relations.get(target) ?? {};
    const sleep = this.#deps.stored().get(target);
    const phase = sleep?.phase ?? null;
    const routes = traffic?.filter((one) => one.target === target && (one.members.length > 0 || one.sleeps)) ?? [];

    const isRunning = phase === null || phase === 'drowsy';
    // If the router is silent or too old to count requests, assume that the service is in use (I10).
    const isTrafficUnknown = traffic === null || routes.some(({ sent }) => sent === undefined);
    const isOpen = routes.some(({ members }) => members.some(({ open }) => open > 0));
    // An unhealthy service stays awake, because sleep would hide its failure. A broken preview may sleep all the same,
    // to give its room back.
    const isUnwell = replicas.some(({ isWell }) => (isPreview ? isWell === null : isWell !== true));
    const isInUse =
      routes.some(({ heldNow }) => heldNow > 0) ||
      (phase === 'asleep' && (await this.#deps.isJobDue(target))) ||
      (isRunning && (isTrafficUnknown || isOpen || isUnwell)) ||
      (isRunning && sleepAfterMs !== null && (await this.#deps.isBusy(target)));

    // Only the app and Idunn call a part without visitors, so that traffic does not restart the part's idle time.
    const hasVisitors = family.length > 0;
    const mark = [
      ...replicas.map((replica) => replica.activation),
      ...routes.map(({ sent }) => hasVisitors && sent),
    ].join();
    const nowMs = clock.monotonicMs();
    if (this.#used.get(target)?.mark !== mark || (hasVisitors && isInUse))
      this.#used.set(target, { mark, atMs: nowMs });

    const isOverdue = sleep !== undefined && clock.wallMs() - Date.parse(sleep.since) > WAKE_MS;
    return {
      target,
      phase,
      idleMs: nowMs - (this.#used.get(target)?.atMs ?? nowMs),
      isInUse,
      isHeld: routes.every(({ sleeps }) => sleeps),
      isStopped: phase === 'asleep' && replicas.every(({ gone }) => gone !== undefined),
      isStalled: isOverdue || replicas.every(({ gone }) => gone === 'stalled'),
    };
  }

  /**
   * Stores a new sleep phase. It keeps the activations that were first named, so that their successors are not stopped.
   */
  #enter(target: string, phase: SleepPhase | null, current: readonly string[]): Promise<void> {
    const since = new Date(this.#deps.clock.wallMs()).toISOString();
    const activations = this.#deps.stored().get(target)?.activations ?? [...current];
    return this.#deps.store(target, phase === null ? undefined : { phase, activations, since });
  }
}
