import { digestJson, type Json } from '@idunn/kernel';
import type { CallDeps } from '../connection.ts';
import type { CallRow, CallSubject } from './row.ts';

/** Activations and states whose target is remembered. */
const OWNERS_LIMIT = 4_096;

/**
 * Orders the calls of each target. A local driver's calls end with their daemon, but an agent's go on after their
 * session. So a reading waits for the changes that were asked for before it, whoever asked (I1, I6).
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
  /** Only the newest caller still listens. */
  readonly to: { progress: CallDeps['progress'] };
}

/**
 * Long work goes on when its caller is lost. The same request joins it. Another one under the same key aborts it: the
 * engine asks for one at a time, so nobody waits for the earlier one.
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
