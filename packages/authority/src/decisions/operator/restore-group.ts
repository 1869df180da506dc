// `idunn restore --with-parts`: an app and each of its parts have an ordinary restore, and these wait for each other.
import { refusal } from '@idunn/kernel';
import type { PeerRestore } from '../../model/restore-group-evidence.ts';
import type { RestoreGroup } from '../../records/restore.ts';
import { isStoppedByRestore } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { nextLookMs, sinceMs } from '../steps/deadline.ts';
import { persist, type Wait, wait } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { type FallibleSteps, fail, type Steps } from '../steps/steps.ts';

/** How long an app stays stopped for a restored part that has not started again. */
export const PART_START_LIMIT_MS = 60_000;

/**
 * The last step before a restore stops anything (I7). An app waits until the backup of each part is checked. A part
 * waits until the app's data is replaced, so it keeps its own data if that fails.
 */
export function* awaitGroup(tx: TransactionRecord, e: DeployEvidence): FallibleSteps {
  if (e.restoreGroup === undefined) return;
  const { own, peers } = e.restoreGroup;
  for (const peer of peers.filter(hasFailed)) {
    const why = peer.tx?.result?.refusal;
    const reason = `Nothing is restored, because the restore of ${peer.target} failed. ${why?.reason ?? ''}`;
    yield fail(refusal(why?.code ?? 'restore-failed', reason.trim(), why ? { remedy: why.remedy } : {}));
  }
  if (own.role === 'part') yield* recordReady(tx, own);
  const what = own.role === 'part' ? 'the restore' : 'the check of the backup';
  for (const peer of peers) if (!peer.isReady) yield waitFor(e, what, peer);
}

/** Whether `awaitGroup` would only wait. A costly check whose result expires need not be repeated meanwhile. */
export function isWaitingForGroup({ restoreGroup }: DeployEvidence): boolean {
  if (restoreGroup === undefined) return false;
  const { own, peers } = restoreGroup;
  return (own.role === 'app' || own.isReady) && peers.some(({ isReady }) => !isReady);
}

/**
 * Keeps an app stopped until its parts are restored and run again, so that it never mixes restored data with newer
 * data. Returns a warning for each part whose restore failed.
 */
export function* awaitParts(tx: TransactionRecord, e: DeployEvidence): Steps<readonly string[]> {
  if (e.restoreGroup?.own.role !== 'app') return [];
  const { own, peers } = e.restoreGroup;
  yield* recordReady(tx, own);
  for (const peer of peers) {
    if (peer.tx?.result === null) yield waitFor(e, 'the restore', peer);
    if (isStarting(e, peer)) yield waitFor(e, 'the start', peer);
  }
  return peers.filter(hasFailed).map(({ target, transaction }) => {
    const remedy = `idunn inspect ${transaction} shows why. Remove the cause, and restore again.`;
    return `${target} is NOT restored, and keeps its newer data.\n${remedy}`;
  });
}

function* recordReady(tx: TransactionRecord, group: RestoreGroup): Steps {
  if (group.isReady) return;
  yield persist(tx.state, { extra: [{ kind: 'restore-group', id: tx.id, value: { ...group, isReady: true } }] });
}

const hasFailed = ({ tx }: PeerRestore): boolean => tx === null || (tx.result !== null && tx.result.outcome !== 'done');

function isStarting(e: DeployEvidence, { record }: PeerRestore): boolean {
  if (record?.restoredAt === undefined || !isStoppedByRestore(record)) return false;
  return (sinceMs(record.restoredAt, e.now) ?? PART_START_LIMIT_MS) < PART_START_LIMIT_MS;
}

const waitFor = (e: DeployEvidence, what: string, { target }: PeerRestore): Wait =>
  wait(`${what} of ${target}`, `idunn status ${target} shows it`, { wakeAtMs: nextLookMs(e) });
