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

/** Follows `decideSleep`. Only the phases are durable, so a new daemon counts each service as just used. */
export class Sleeper {
  readonly #deps: SleeperDeps;
  readonly #pins = new Set<{ readonly target: string }>();
  /** When each service was last used. `mark` changes with each use. */
  readonly #used = new Map<string, { readonly mark: string; readonly atMs: number }>();
  readonly #closed = new Set<string>();
  #relations: ReadonlyMap<string, SleepRelations> = new Map();
  /** Resolves after the next look that begins, with whether previews wait for room. */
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

  /** Keeps the services awake until the result is disposed. A wake that fails or takes too long keeps them too. */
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
      const looked = within(timers, Math.max(1, untilMs - clock.monotonicMs()), this.#next.promise);
      if (isFirst) this.look();
      const awaitsRoom = await looked;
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
    const looked = this.#next;
    this.#next = Promise.withResolvers();
    const seen = await this.#look().catch((fault: unknown) => this.#deps.onFault(fault));
    looked.resolve(seen?.awaitsRoom === true);
    return seen?.restMs ?? LOOK_MS.resting;
  }

  async #look(): Promise<{ readonly restMs: number; readonly awaitsRoom: boolean } | undefined> {
    const deps = this.#deps;
    if (!deps.isUsed()) return undefined;
    const [relations, traffic, memory] = await Promise.all([deps.relations(), deps.traffic(), deps.memory()]);
    this.#relations = relations;
    const serving = deps.serving().filter(({ replicas }) => replicas.length > 0);
    const up = new Map(serving.map(({ target, replicas }) => [target, replicas.map((one) => one.activation)]));
    // A wake, a deployment and `down` all end a sleep by ending its activations.
    for (const [target, { activations }] of deps.stored()) {
      if (!up.get(target)?.some((one) => activations.includes(one))) await deps.store(target, undefined);
    }
    for (const target of this.#used.keys()) if (!up.has(target)) this.#used.delete(target);
    const services = await Promise.all(serving.map((one) => this.#read(one, traffic)));
    const pinned = [...this.#pins].map(({ target }) => target);
    const { changes, evicted, awaitsRoom } = decideSleep({ services, relations, pinned, memory });
    for (const target of evicted) this.#used.set(target, { mark: this.#used.get(target)?.mark ?? '', atMs: -Infinity });
    for (const [target, phase] of changes) await this.#enter(target, phase, up.get(target) ?? []);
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
    const routes = traffic?.filter((one) => one.target === target && one.members.length > 0) ?? [];
    const isRunning = phase === null || phase === 'drowsy';
    // A router that is silent, or too old to count, does not show that nobody uses the service (I10).
    const isUnseen = traffic === null || routes.some(({ sent }) => sent === undefined);
    const isOpen = routes.some(({ members }) => members.some(({ open }) => open > 0));
    // Sleep would hide the failure of a service. A broken preview must give its room back all the same.
    const isUnwell = replicas.some(({ isWell }) => (isPreview ? isWell === null : isWell !== true));
    const isInUse =
      routes.some(({ heldNow }) => heldNow > 0) ||
      (isRunning && (isUnseen || isOpen || isUnwell)) ||
      (isRunning && sleepAfterMs !== null && (await this.#deps.isBusy(target)));
    // The traffic of a part without visitors is its app's and Idunn's, and does not outlast them.
    const hasVisitors = family.length > 0;
    const mark = [...replicas.map((one) => one.activation), ...routes.map(({ sent }) => hasVisitors && sent)].join();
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
