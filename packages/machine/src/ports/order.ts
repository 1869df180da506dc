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
  const lastChanges = new Map<string, Promise<unknown>>();
  const owners = new Map<string, string>();

  /**
   * Returns the queues that a call belongs to. A call may name only an activation or a state, so `owners` remembers
   * their target from earlier calls.
   */
  function queueKeys({ target, activation, state }: CallSubject): readonly string[] {
    const parts = [activation && `activation ${activation}`, state && `state ${state.root}`];
    const subjectKeys = parts.filter((key) => typeof key === 'string');
    const owner = target ?? subjectKeys.map((key) => owners.get(key)).find((candidate) => candidate !== undefined);
    if (owner === undefined) return subjectKeys;
    for (const key of subjectKeys) {
      owners.delete(key);
      owners.set(key, owner);
    }
    // Evict the least recently used entries. The loop above moved this call's keys to the end of the map.
    for (const key of owners.keys()) if (owners.size <= OWNERS_LIMIT || !owners.delete(key)) break;
    return [...subjectKeys, owner];
  }

  return <T>(turn: CallRow['turn'], subject: CallSubject, work: () => Promise<T>): Promise<T> => {
    const keys = queueKeys(subject);
    if (turn === undefined) return work();
    const result = Promise.all(keys.flatMap((key) => lastChanges.get(key) ?? [])).then(work);
    // Such a call waits for earlier changes, but later calls do not wait for it.
    if (turn === 'waits') return result;

    const ended: Promise<unknown> = Promise.allSettled([result]).finally(() => {
      for (const key of keys) if (lastChanges.get(key) === ended) lastChanges.delete(key);
    });
    for (const key of keys) lastChanges.set(key, ended);
    return result;
  };
}

interface SharedWork {
  /** The digest of the request's arguments. */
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
    const [asked, existing] = [digestJson(args), running.get(key)];
    const shared = existing?.asked === asked && !existing.abort.signal.aborted ? existing : begin(key, asked, work);
    shared.to.progress = deps.progress;
    if (deps.signal.aborted) shared.abort.abort();
    deps.signal.addEventListener('abort', () => shared.abort.abort());
    return shared.answer;
  };
}
