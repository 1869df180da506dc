import { type Code, catalogue, type Outcome, type Refusal, refusal, refused, type Timers } from '@idunn/kernel';
import { jsonOf } from '@idunn/release';
import type { DialHub, MachineWire } from './connection.ts';
import { AGENT_PATIENCE_MS, HANDSHAKE_MS } from './limits.ts';
import { challengeSchema, type HubChallenge, PROTOCOL } from './messages.ts';

export const refusalOf = (code: Code, reason: string = catalogue[code].reason): Refusal => refusal(code, reason);

const lost = (reason: string): Outcome<never> => refused(refusal('hub-unreachable', reason));

/** Handles one frame, and returns whether it came from the hub. */
type Reader = (text: string) => boolean;

/**
 * Runs one connection of the agent: dials, reads the hub's challenge, and continues until `end`, a close or a timeout.
 */
export async function converse<T>(
  { dial, timers, signal }: { readonly dial: DialHub; readonly timers: Timers; readonly signal?: AbortSignal },
  begin: (wire: MachineWire, challenge: HubChallenge, end: (outcome: Outcome<T>) => void) => Reader,
): Promise<Outcome<T>> {
  const over = new AbortController();
  const { promise, resolve } = Promise.withResolvers<Outcome<T>>();
  const stop = (): void => end(lost('The agent stops.'));
  let withdraw = timers.after(HANDSHAKE_MS, () => over.abort());
  let wire: MachineWire | undefined;
  function end(outcome: Outcome<T>): void {
    withdraw();
    signal?.removeEventListener('abort', stop);
    over.abort();
    resolve(outcome);
    wire?.close();
  }
  function expectWithin(ms: number): void {
    withdraw();
    withdraw = timers.after(ms, () => end(lost(`The hub has said nothing for ${ms / 1_000} s.`)));
  }
  signal?.addEventListener('abort', stop);

  const dialled = await dial(over.signal);
  if (dialled.ok) wire = dialled.value;
  if (!dialled.ok || over.signal.aborted) {
    end(dialled.ok ? lost('The hub answered too late.') : dialled);
    return promise;
  }
  let read: Reader = (text) => {
    const challenge = challengeSchema.safeParse(jsonOf(text)).data;
    if (challenge?.protocol === PROTOCOL) read = begin(dialled.value, challenge, end);
    else end(refused(refusalOf('hub-protocol', `The other end does not speak ${PROTOCOL}.`)));
    return false;
  };
  expectWithin(HANDSHAKE_MS);
  dialled.value.listen({
    message(text) {
      if (!over.signal.aborted && read(text) && !over.signal.aborted) expectWithin(AGENT_PATIENCE_MS);
    },
    closed: () => end(lost('The connection to the hub has closed.')),
  });
  return promise;
}
