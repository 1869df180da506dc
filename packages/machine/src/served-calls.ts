import type { Clock } from '@idunn/kernel';
import type { Callee } from './connection.ts';
import { MAX_OPEN_CALLS, MAX_RUNNING_CALLS } from './limits.ts';
import { type AgentMessage, type HubMessage, messageOf, whyUnsendable } from './messages.ts';
import type { AgentSession } from './session.ts';

type CallMessage = Extract<HubMessage, { kind: 'call' }>;

/** `session` is the session in which the hub last sent the call. */
interface RunningCall {
  session: AgentSession;
  readonly abort: AbortController;
}

/** The agent's calls by request id. They outlive each session, so that a repeat finds its call. */
export class ServedCalls {
  readonly #running = new Map<string, RunningCall>();
  readonly #answers = new Map<string, AgentMessage>();
  readonly #callee: Callee;
  readonly #clock: Clock;
  readonly #log: (line: string) => void;

  constructor(callee: Callee, clock: Clock, log: (line: string) => void) {
    this.#callee = callee;
    this.#clock = clock;
    this.#log = log;
  }

  take(session: AgentSession, message: Extract<HubMessage, { kind: 'call' | 'abort' | 'ping' }>): void {
    if (message.kind === 'call') return this.#call(session, message);
    if (message.kind === 'abort') return this.#running.get(message.id)?.abort.abort();
    for (const id of this.#answers.keys()) if (!message.open.includes(id)) this.#answers.delete(id);
    session.send({ kind: 'pong', sentAtMs: message.sentAtMs, atMs: this.#clock.monotonicMs() });
  }

  #call(session: AgentSession, call: CallMessage): void {
    const { id } = call;
    const answer = this.#answers.get(id);
    if (answer !== undefined) return reply(session, call, answer);
    const known = this.#running.get(id);
    if (known === undefined && this.#clock.monotonicMs() >= call.expiresAtMs) return session.send({ kind: 'late', id });
    if (known === undefined && this.#running.size >= MAX_RUNNING_CALLS) {
      return session.send({ kind: 'failure', id, message: `the agent runs ${MAX_RUNNING_CALLS} calls already` });
    }
    const running = known ?? { session, abort: new AbortController() };
    running.session = session;
    this.#running.set(id, running);
    if (call.aborted) running.abort.abort();
    if (known === undefined) void this.#run(call, running);
  }

  async #run(call: CallMessage, running: RunningCall): Promise<void> {
    const { id, method, args } = call;
    let answer: AgentMessage;
    try {
      const value = await this.#callee.answer(
        { method, args },
        {
          signal: running.abort.signal,
          progress(note) {
            if (whyUnsendable(note) === null) running.session.send({ kind: 'progress', id, note });
          },
        },
      );
      const why = whyUnsendable(value);
      if (why !== null) throw new Error(`the answer cannot be sent: ${why}`);
      answer = { kind: 'answer', id, value };
    } catch (error) {
      answer = { kind: 'failure', id, message: messageOf(error) };
      if (!running.abort.signal.aborted) this.#log(`${method} failed: ${answer.message}`);
    }
    this.#running.delete(id);
    this.#answers.set(id, answer);
    // Cache at most `MAX_OPEN_CALLS` replies. A connection loses only its latest replies, and no more than there were
    // open calls.
    const [oldest = id] = this.#answers.keys();
    if (this.#answers.size > MAX_OPEN_CALLS) this.#answers.delete(oldest);
    reply(running.session, call, answer);
  }
}

const reply = (session: AgentSession, { bulk }: CallMessage, answer: AgentMessage): void =>
  bulk ? session.sendBulk(answer) : session.send(answer);
