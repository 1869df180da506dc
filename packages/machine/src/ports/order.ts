import { digestJson, type Json } from '@idunn/kernel';
import type { CallDeps } from '../connection.ts';
import type { CallRow, CallSubject } from './row.ts';

/** Maximum number of activations and states whose target is cached. */
const OWNERS_LIMIT = 4_096;

/**
 * Orders the calls of each target. A local driver's calls end with the daemon, but an agent's calls outlive their
 * session. So a read waits for all changes requested before it, in any session (I1, I6).
 */
export function createTurns() {
  const last = new Map<string, Promise<unknown>>();
  const owners = new Map<string, string>();

  function keysOf({ target, activation, state }: CallSubject): readonly string[] {
    const parts = [activation && `activation ${activation}`, state && `state ${state.root}`];
    const named = parts.filter((key) => typeof key === 'string');
    const owner = target ?? named.map((key) => owners.get(key)).find((one) => one !== undefined);
    if (owner === undefined) return named;
    for (const key of named) {
      owners.delete(key);
      owners.set(key, owner);
    }
    for (const key of owners.keys()) if (owners.size <= OWNERS_LIMIT || !owners.delete(key)) break;
    return [...named, owner];
  }

  return <T>(turn: CallRow['turn'], subject: CallSubject, work: () => Promise<T>): Promise<T> => {
    const keys = keysOf(subject);
    if (turn === undefined) return work();
    const mine = Promise.all(keys.flatMap((key) => last.get(key) ?? [])).then(work);
    if (turn === 'waits') return mine;
    const ended: Promise<unknown> = Promise.allSettled([mine]).finally(() => {
      for (const key of keys) if (last.get(key) === ended) last.delete(key);
    });
    for (const key of keys) last.set(key, ended);
    return mine;
  };
}

interface SharedWork {
  readonly asked: string;
  readonly abort: AbortController;
  readonly answer: Promise<unknown>;
  /** Progress goes only to the latest caller. */
  readonly to: { progress: CallDeps['progress'] };
}

/**
 * Keeps long-running work going when its caller disconnects. An identical request joins the work. A different request
 * under the same key aborts it: the engine sends one at a time, so the earlier one has no caller left.
 */
export function createSharedWork() {
  const running = new Map<string, SharedWork>();

  function begin(key: string, asked: string, work: (deps: CallDeps) => Promise<unknown>): SharedWork {
    running.get(key)?.abort.abort();
    const abort = new AbortController();
    const to: SharedWork['to'] = { progress: () => undefined };
    const answer = Promise.resolve()
      .then(() => work({ signal: abort.signal, progress: (note) => to.progress(note) }))
      .finally(() => running.get(key)?.abort === abort && running.delete(key));
    const begun = { asked, abort, answer, to };
    running.set(key, begun);
    return begun;
  }

  return (key: string, args: Json, deps: CallDeps, work: (deps: CallDeps) => Promise<unknown>) => {
    const [asked, before] = [digestJson(args), running.get(key)];
    const shared = before?.asked === asked && !before.abort.signal.aborted ? before : begin(key, asked, work);
    shared.to.progress = deps.progress;
    if (deps.signal.aborted) shared.abort.abort();
    deps.signal.addEventListener('abort', () => shared.abort.abort());
    return shared.answer;
  };
}
