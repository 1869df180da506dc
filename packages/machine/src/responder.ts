import {
  type Clock,
  type Ids,
  pause,
  publicKeyOf,
  type Refusal,
  refused,
  type SigningKey,
  type Timers,
} from '@idunn/kernel';
import type { Callee, DialHub, DropReason, Greeting, JoinedHub } from './connection.ts';
import { converse, refusalOf } from './converse.ts';
import { ABSENT_RETRY_MS, FIRST_RETRY_MS, REFUSED_RETRY_MS, SLEEP_MS } from './limits.ts';
import { whyUnsendable } from './messages.ts';
import { ServedCalls } from './served-calls.ts';
import { agentSession, noDrops } from './session.ts';

export interface ResponderOptions {
  readonly joined: JoinedHub;
  readonly key: SigningKey;
  readonly dial: DialHub;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
  readonly callee: Callee;
  /** Called once per session. */
  readonly greeting: () => Greeting;
  readonly log: (line: string) => void;
}

export interface Responder {
  /** Resolves with the hub's final dismissal, `agent-removed` or `agent-replaced`, or with `null` after `close`. */
  readonly ended: Promise<Refusal | null>;
  readonly dropped: Readonly<Record<DropReason, number>>;
  /** Calls in progress continue. */
  close(): void;
}

const SLEPT = 'This machine has slept, or its clock was set.';

/** The agent's end of the connection. Redials the hub until the hub dismisses the agent permanently. */
export function createResponder(options: ResponderOptions): Responder {
  const { joined, key, dial, clock, timers, ids, callee, log } = options;
  const calls = new ServedCalls(callee, clock, log);
  const closing = new AbortController();
  const { signal } = closing;
  const startedAtMs = clock.monotonicMs();
  const dropped = noDrops();
  let said = '';
  let wallAheadMs = clock.wallMs() - startedAtMs;

  /**
   * True if the machine has slept since the last check. Linux's monotonic clock stops during sleep, so calls do not
   * expire meanwhile.
   */
  function hasSlept(): boolean {
    const beforeMs = wallAheadMs;
    wallAheadMs = clock.wallMs() - clock.monotonicMs();
    return wallAheadMs - beforeMs > SLEEP_MS;
  }

  async function attend(): Promise<{ readonly why: Refusal | null; readonly wasAttached: boolean }> {
    let wasAttached = false;
    let leave = (): void => {};
    const outcome = await converse<never>({ dial, timers, signal }, (wire, challenge, end) => {
      if (challenge.publicKey !== joined.hubKey || challenge.fleet !== joined.fleet) {
        end(refused(refusalOf('hub-not-trusted', 'The hub has another key or fleet than the one this agent joined.')));
        return () => false;
      }
      const publicKey = publicKeyOf(key.privateKey);
      const hello = { kind: 'hello', machine: joined.machine, publicKey, nonce: ids.fresh('nonce') } as const;
      const session = agentSession({ wire, key, challenge, hello, timers, dropped });
      leave = () => session.close();
      wire.send(JSON.stringify(hello));
      session.send({ kind: 'greeting', greeting: options.greeting(), startedAtMs, atMs: clock.monotonicMs() });
      return (text) => {
        const message = session.read(text);
        if (message === null) return false;
        if (message.kind === 'dismissal') end(refused(refusalOf(message.code)));
        else if (hasSlept() && wasAttached) end(refused(refusalOf('hub-unreachable', SLEPT)));
        else if (message.kind !== 'welcome') calls.take(session, message);
        else {
          wasAttached = true;
          said = '';
          log(`Attached to fleet ${joined.fleet} as ${joined.machine}.`);
          callee.attached(message.welcome, (event) => {
            const why = whyUnsendable(event);
            if (why === null) session.send({ kind: 'event', event });
            else log(`An event cannot be sent: ${why}.`);
          });
        }
        return true;
      };
    });
    leave();
    if (wasAttached) callee.detached();
    return { why: outcome.ok || signal.aborted ? null : outcome.refusal, wasAttached };
  }

  async function run(): Promise<Refusal | null> {
    for (let delayMs = 0; !signal.aborted;) {
      const beganAtMs = clock.monotonicMs();
      const { why, wasAttached } = await attend();
      if (why === null || why.code === 'agent-removed' || why.code === 'agent-replaced') return why;
      if (why.reason !== said) log(`${why.reason} ${why.remedy}`);
      said = why.reason;
      const tookMs = clock.monotonicMs() - beganAtMs;
      const mostMs = why.code === 'hub-unreachable' ? ABSENT_RETRY_MS : REFUSED_RETRY_MS;
      delayMs = wasAttached && tookMs > mostMs ? FIRST_RETRY_MS : Math.min(2 * delayMs || FIRST_RETRY_MS, mostMs);
      // The attempt's own duration counts towards the delay, because an attempt that timed out has already waited.
      await pause(timers, Math.max(FIRST_RETRY_MS, delayMs - tookMs), signal);
    }
    return null;
  }

  return { ended: run(), dropped, close: () => closing.abort() };
}
