import { MachineSilent } from '@idunn/authority';
import type { Ids, Json } from '@idunn/kernel';
import type { Caller, PortCall } from './connection.ts';
import { MAX_ASKS, MAX_OPEN_CALLS, MAX_WAITING_CALLS } from './limits.ts';
import { type AgentMessage, whyUnsendable } from './messages.ts';
import type { HubSession } from './session.ts';

type Deps = NonNullable<Parameters<Caller['call']>[1]>;

interface OpenCall extends PromiseWithResolvers<Json> {
  readonly id: string;
  readonly call: PortCall;
  readonly deps: Deps;
  asks: number;
}

interface OpenCallsOptions {
  readonly machine: string;
  readonly ids: Ids;
  readonly session: () => HubSession | null;
  /** The expiry time, on the agent's clock, of a call that is sent now. */
  readonly expiresAtMs: () => number;
}

/** The hub's unanswered calls to one machine, in the order in which they were made. */
export class OpenCalls {
  readonly #open = new Map<string, OpenCall>();
  readonly #waiting: OpenCall[] = [];
  readonly #options: OpenCallsOptions;

  constructor(options: OpenCallsOptions) {
    this.#options = options;
  }

  get ids(): string[] {
    return [...this.#open.keys()];
  }

  async call(call: PortCall, deps: Deps): Promise<Json> {
    const { machine, ids, session } = this.#options;
    const why = this.#waiting.length < MAX_WAITING_CALLS ? whyUnsendable(call.args) : `${MAX_WAITING_CALLS} calls wait`;
    if (why !== null) throw new Error(`${call.method} cannot be sent to ${machine}: ${why}`);
    const open = { ...Promise.withResolvers<Json>(), id: ids.fresh('call'), call, deps, asks: 0 };
    const abort = (): void => session()?.send({ kind: 'abort', id: open.id });
    deps.signal?.addEventListener('abort', abort);
    this.#waiting.push(open);
    this.#admit();
    return open.promise.finally(() => deps.signal?.removeEventListener('abort', abort));
  }

  take(message: Extract<AgentMessage, { id: string }>): void {
    const open = this.#open.get(message.id);
    if (open === undefined) return;
    if (message.kind === 'progress') return open.deps.progress?.(message.note);
    if (message.kind === 'late') this.#ask(open);
    else {
      this.#open.delete(open.id);
      if (message.kind === 'answer') open.resolve(message.value);
      else open.reject(new Error(`${open.call.method} failed on ${this.#options.machine}: ${message.message}`));
    }
    this.#admit();
  }

  askAgain(): void {
    for (const open of this.#open.values()) this.#ask(open);
    this.#admit();
  }

  giveUp(): void {
    const silent = new MachineSilent(this.#options.machine);
    for (const open of [...this.#open.values(), ...this.#waiting.splice(0)]) open.reject(silent);
    this.#open.clear();
  }

  #admit(): void {
    for (const open of this.#waiting.splice(0, MAX_OPEN_CALLS - this.#open.size)) {
      this.#open.set(open.id, open);
      this.#ask(open);
    }
  }

  #ask(open: OpenCall): void {
    const session = this.#options.session();
    if (session === null) return;
    const { id, call, deps } = open;
    open.asks += 1;
    if (open.asks > MAX_ASKS) {
      // The link is too slow or drops too often. No attempt is in flight: each one expired, or its session ended.
      this.#open.delete(id);
      // Force a new session, because callers repeat lost calls only then. Otherwise a lost watch would hide a process
      // exit (I9).
      session.close();
      return open.reject(new MachineSilent(this.#options.machine));
    }
    session.send({
      kind: 'call',
      id,
      method: call.method,
      args: call.args,
      expiresAtMs: this.#options.expiresAtMs(),
      bulk: deps.bulk === true,
      aborted: deps.signal?.aborted === true,
    });
  }
}
