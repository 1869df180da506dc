import { parentPort, workerData } from 'node:worker_threads';
import { returnSpareMemory } from '../../system/spare-memory.ts';
import { MAX_GROUP } from '../limits.ts';
import { StoreFault } from '../port.ts';
import { type Database, database } from './database.ts';
import { openFault, readFault } from './faults.ts';
import { type StoreLock, takeLock } from './lock.ts';
import type { Operations, ThreadAnswer, ThreadData, ThreadFault, ThreadMessage, ThreadRequest } from './protocol.ts';

/** The store's own thread: it takes the lock, opens the database, and runs the requests in order. */
if (parentPort === null) throw new Error('this module is the store’s thread');
const port = parentPort;
const say = (message: ThreadMessage): void => port.postMessage(message);

try {
  const { lock, store } = openStore(workerData as ThreadData);
  port.on('message', (turn: readonly ThreadRequest[]) => {
    say({ kind: 'turn', answers: carryOut(turn, lock, store) });
    if (turn.some((request) => request.name === 'close')) port.close();
  });
  say({ kind: 'opened' });
  returnSpareMemory();
} catch (error) {
  say({ kind: 'not-opened', fault: faultOf(openFault(error)) });
}

function openStore({ file, holder, maxBytes }: ThreadData): { lock: StoreLock; store: Database } {
  const lock = takeLock(`${file}.lock`, holder);
  try {
    const store = database(file, { mayCreate: !lock.storeWasHere, maxBytes });
    if (!lock.storeWasHere) lock.rememberStore();
    return { lock, store };
  } catch (error) {
    lock.release();
    throw error;
  }
}

/** Consecutive commits share one transaction and one sync. Every other request runs alone, in order. */
function carryOut(turn: readonly ThreadRequest[], lock: StoreLock, store: Database): readonly ThreadAnswer[] {
  const answers: ThreadAnswer[] = [];
  for (let next = 0; next < turn.length;) {
    const group = commitsFrom(turn, next);
    answers.push(...commitTogether(group, store));
    const single = group.length === 0 ? turn[next] : undefined;
    if (single?.name === 'backup')
      answerLate(
        single.id,
        store.backup(single.file).then(() => null),
      );
    else if (single?.name === 'verifyHistory') answerLate(single.id, store.verifyHistory());
    else if (single !== undefined && single.name !== 'commit') answers.push(answered(single, lock, store));
    next += Math.max(1, group.length);
  }
  return answers;
}

type Commit = Extract<ThreadRequest, { name: 'commit' }>;

function commitsFrom(turn: readonly ThreadRequest[], start: number): readonly Commit[] {
  const group: Commit[] = [];
  for (const request of turn.slice(start, start + MAX_GROUP)) {
    if (request.name !== 'commit') break;
    group.push(request);
  }
  return group;
}

function commitTogether(group: readonly Commit[], store: Database): readonly ThreadAnswer[] {
  const results = group.length === 0 ? [] : store.commit(group.map((request) => request.batch));
  return results.map((result, index) => {
    const { id } = group[index] as Commit;
    return result instanceof StoreFault ? failed(id, result) : { id, ok: true, value: result };
  });
}

/** Replies when the slow work finishes. Other requests continue meanwhile. */
function answerLate(id: number, work: Promise<number | null>): void {
  void work.then(
    (value) => say({ kind: 'late', answer: { id, ok: true, value } }),
    (error: unknown) => say({ kind: 'late', answer: failed(id, error) }),
  );
}

type Immediate = Exclude<ThreadRequest, { name: 'commit' | 'backup' | 'verifyHistory' }>;

function answered(request: Immediate, lock: StoreLock, store: Database): ThreadAnswer {
  try {
    return { id: request.id, ok: true, value: valueOf(request, lock, store) };
  } catch (error) {
    return failed(request.id, error);
  }
}

function valueOf(request: Immediate, lock: StoreLock, store: Database): Operations[Immediate['name']]['answer'] {
  switch (request.name) {
    case 'get':
      return store.get(request.key);
    case 'list':
      return store.list(request.query);
    case 'history':
      return store.history(request.query);
    case 'stateVersion':
      return store.stateVersion();
    case 'close':
      store.close();
      lock.release();
      return null;
  }
}

function failed(id: number, error: unknown): ThreadAnswer {
  return { id, ok: false, fault: faultOf(readFault(error)) };
}

function faultOf({ code, message }: StoreFault): ThreadFault {
  return { code, message };
}
