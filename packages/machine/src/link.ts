import { MachineSilent, type MachineStanding } from '@idunn/authority';
import { type Clock, catalogue, digestJson, type Ids, type Json } from '@idunn/kernel';
import { type ClockOffset, measured, offsetAt } from './clock-offset.ts';
import type { Caller, Greeting, MachineRegistry, Welcome } from './connection.ts';
import { BEGIN_WITHIN_MS, GRACE_MS, HUB_PATIENCE_MS, PING_MS } from './limits.ts';
import { type AgentArrival, type AgentMessage, type DismissalCode, messageOf } from './messages.ts';
import { OpenCalls } from './open-calls.ts';
import { judgeArrival, withKnownCards } from './second-agent.ts';
import type { HubSession } from './session.ts';

export interface LinkDeps {
  readonly clock: Clock;
  readonly ids: Ids;
  readonly book: MachineRegistry;
  readonly welcome: () => Welcome;
  readonly log: (line: string) => void;
  /** A monotonic clock that excludes the time during which the daemon was stalled. */
  readonly listenedMs: () => number;
  /** The sum of those stalls. */
  readonly stalledMs: () => number;
}

/** An agent that has signed its greeting. */
export interface ArrivedAgent {
  readonly session: HubSession;
  readonly publicKey: string;
  readonly arrival: AgentArrival;
  /** When the hub sent its challenge. */
  readonly challengedAtMs: number;
  /** Tells the agent why its session is over. */
  readonly dismiss: (code: DismissalCode) => void;
}

/**
 * The hub's connection state for one machine. `lost` is the grace period between a session and silence. Times are on
 * the `listenedMs` clock.
 */
type LinkState =
  | { readonly kind: 'attached'; readonly agent: ArrivedAgent; heardMs: number; pingedMs: number; owesPong: boolean }
  | { readonly kind: 'lost'; readonly agent: ArrivedAgent; readonly heardMs: number; readonly lostMs: number }
  | { readonly kind: 'silent'; readonly heardMs: number };

export class AgentLink {
  readonly #machine: string;
  readonly #deps: LinkDeps;
  readonly #calls: OpenCalls;
  readonly #onStanding: (() => void)[] = [];
  readonly #onEvent: ((event: Json) => void)[] = [];
  #state: LinkState;
  /** The latest greeting. The registry has it only after a commit. */
  #greeted: Greeting | null = null;
  #offset: ClockOffset | null = null;
  #refused: DismissalCode | null = null;
  heardAtMs: number | null = null;

  constructor(machine: string, deps: LinkDeps, silentSinceMs: number) {
    this.#machine = machine;
    this.#deps = deps;
    this.#state = { kind: 'silent', heardMs: silentSinceMs };
    this.#calls = new OpenCalls({
      machine,
      ids: deps.ids,
      session: () => (this.#state.kind === 'attached' ? this.#state.agent.session : null),
      expiresAtMs: () => deps.clock.monotonicMs() + BEGIN_WITHIN_MS - (this.#offsetNow()?.mostMs ?? 0),
    });
  }

  readonly caller: Caller = {
    standing: () => this.#standing(),
    onStanding: (listener) => void this.#onStanding.push(listener),
    subscribe: (listener) => void this.#onEvent.push(listener),
    greeting: () => this.#greeting(),
    call: (call, deps = {}) =>
      this.#standing().kind === 'attached'
        ? this.#calls.call(call, deps)
        : Promise.reject(new MachineSilent(this.#machine)),
    // Use the earliest possible time, so that nothing looks fresher than it is.
    toOwnMs: (agentMs) => agentMs + (this.#offsetNow()?.leastMs ?? -agentMs),
  };

  /** Begins a session with the agent, or dismisses it. */
  arrive(agent: ArrivedAgent): void {
    const { book, clock, log } = this.#deps;
    const before = this.#state;
    const entry = book.entry(this.#machine);
    const { atMs, startedAtMs } = agent.arrival;
    const known = this.#greeting();
    const first = before.kind === 'attached' ? before.agent : null;
    const code = judgeArrival(entry && { ...entry, greeting: known }, first?.arrival ?? null, agent);
    if (code !== null) {
      if (code !== this.#refused) log(`An agent was refused as ${this.#machine}. ${catalogue[code].reason}`);
      this.#refused = code;
      // The agent may have rebooted, which leaves its old connection dead. A ping on that connection reveals it.
      if (code === 'agent-twin') this.#ping();
      return agent.dismiss(code);
    }
    first?.dismiss('agent-replaced');
    const greeting = withKnownCards(agent.arrival.greeting, known);
    // Abandon the pending calls if the agent process changed. Only the old process knows what it started, and a new one
    // could run a job twice.
    const isSame = before.kind !== 'silent' && before.agent.arrival.startedAtMs === startedAtMs;
    if (!isSame || known?.bootId !== greeting.bootId) this.#calls.giveUp();
    this.#greeted = greeting;
    const nowMs = this.#deps.listenedMs();
    this.#state = { kind: 'attached', agent, heardMs: nowMs, pingedMs: nowMs, owesPong: false };
    this.#refused = null;
    this.heardAtMs = clock.monotonicMs();
    this.#offset = measured(null, agent.challengedAtMs, atMs, this.heardAtMs);
    if (digestJson(entry?.greeting ?? null) !== digestJson(greeting)) {
      book.greeted(this.#machine, greeting).catch((error: unknown) => this.#complain(error));
    }
    agent.session.send({ kind: 'welcome', welcome: this.#deps.welcome() });
    this.#ping();
    this.#calls.askAgain();
    log(`${this.#machine} is attached.`);
    this.#tell(this.#onStanding, undefined);
  }

  take(session: HubSession, message: Exclude<AgentMessage, AgentArrival>): void {
    const state = this.#state;
    if (state.kind !== 'attached' || state.agent.session !== session) return;
    state.heardMs = this.#deps.listenedMs();
    this.heardAtMs = this.#deps.clock.monotonicMs();
    // Measure the clock offset again, because loose bounds may have made the call late.
    if (message.kind === 'late' && !state.owesPong) this.#ping();
    if (message.kind === 'pong') state.owesPong = false;
    if (message.kind === 'pong') this.#offset = measured(this.#offset, message.sentAtMs, message.atMs, this.heardAtMs);
    else if (message.kind === 'event') this.#tell(this.#onEvent, message.event);
    else this.#tell([(answer) => this.#calls.take(answer)], message);
  }

  lose(session: HubSession): void {
    const state = this.#state;
    if (state.kind !== 'attached' || state.agent.session !== session) return;
    this.#state = { kind: 'lost', agent: state.agent, heardMs: state.heardMs, lostMs: this.#deps.listenedMs() };
    session.close();
  }

  tick(nowMs: number): void {
    const state = this.#state;
    if (state.kind === 'lost' && nowMs - state.lostMs >= GRACE_MS) {
      this.#deps.log(`${this.#machine} is silent.`);
      this.#fallSilent(state.lostMs - state.heardMs < HUB_PATIENCE_MS ? state.lostMs : state.heardMs);
    }
    if (state.kind !== 'attached') return;
    if (nowMs - state.heardMs >= HUB_PATIENCE_MS) this.lose(state.agent.session);
    else if (nowMs - state.pingedMs >= PING_MS) this.#ping();
  }

  /** Called when the machine's entry changes. Immediately dismisses an agent whose key is no longer authorized. */
  changed(): void {
    const state = this.#state;
    const entry = this.#deps.book.entry(this.#machine);
    if (state.kind !== 'silent' && (entry?.removed !== null || entry.publicKey !== state.agent.publicKey)) {
      if (state.kind === 'attached') state.agent.dismiss(entry?.removed ? 'agent-removed' : 'agent-not-enrolled');
      this.#fallSilent(this.#deps.listenedMs());
    } else this.#tell(this.#onStanding, undefined);
  }

  close(): void {
    if (this.#state.kind === 'attached') this.lose(this.#state.agent.session);
    if (this.#state.kind === 'lost') this.#fallSilent(this.#state.lostMs);
  }

  #standing(): MachineStanding {
    const { removed, publicKey } = this.#deps.book.entry(this.#machine) ?? {};
    if (removed) return { kind: 'removed', destroyed: removed.destroyed };
    const invited = publicKey === null ? ({ invited: true } as const) : null;
    return this.#state.kind === 'silent'
      ? { kind: 'silent', sinceMs: this.#state.heardMs + this.#deps.stalledMs(), ...invited }
      : { kind: 'attached', bootId: this.#state.agent.arrival.greeting.bootId };
  }

  #greeting(): Greeting | null {
    if (this.#state.kind !== 'silent') return this.#greeted;
    return this.#deps.book.entry(this.#machine)?.greeting ?? null;
  }

  #offsetNow(): ClockOffset | null {
    return this.#offset && offsetAt(this.#offset, this.#deps.clock.monotonicMs());
  }

  #ping(): void {
    if (this.#state.kind !== 'attached') return;
    this.#state.pingedMs = this.#deps.listenedMs();
    this.#state.owesPong = true;
    this.#state.agent.session.send({ kind: 'ping', sentAtMs: this.#deps.clock.monotonicMs(), open: this.#calls.ids });
  }

  #fallSilent(sinceMs: number): void {
    this.#state = { kind: 'silent', heardMs: sinceMs };
    this.#calls.giveUp();
    this.#tell(this.#onStanding, undefined);
  }

  /** Calls the listeners and catches their errors, so that no message from an agent can crash the daemon. */
  #tell<T>(listeners: readonly ((news: T) => void)[], news: T): void {
    for (const listener of listeners) {
      try {
        listener(news);
      } catch (error) {
        this.#complain(error);
      }
    }
  }

  #complain(error: unknown): void {
    this.#deps.log(`The hub could not take in what ${this.#machine} said: ${messageOf(error)}`);
  }
}
