// What a rehearsal leaves to ask: nothing that lost data on the copy, or was not tried there, touches the real data
// unasked.

import { codeVersionOf, snapshotFindings } from '@idunn/config';
import { asking, consentTo, type Question, type Refusal, unanswered } from '@idunn/kernel';
import type { MigrationRehearsal } from '../../ports/migration-port.ts';
import type { UnsavedFindings } from '../../ports/workload-port.ts';
import type { Deployable } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { asksForLook } from '../candidate/look.ts';
import { isFarRollback } from '../checks/far-rollback.ts';
import { admissionsOf } from '../checks/retention.ts';
import { backupVersionOf, servedCode } from '../data-version/version.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';

const ONE_WAY =
  'It would run on the real data untried. ' +
  'Idunn would stop every container, take a snapshot, and restore that if the start fails.';

/** What a rehearsal has found, with or without a migration. */
type RehearsalFindings = Omit<MigrationRehearsal, 'expectedGapMs'>;

/** Whether containers that the copy did not run would start on real data. */
const isUntried = ({ database, untriedContainers = [], hasNoData }: RehearsalFindings): boolean =>
  hasNoData !== true && (database?.untried !== undefined || untriedContainers.length > 0);

/**
 * Whether the deployment must be undoable, because nothing says what it does to the data. It then leaves nothing
 * running, so that its snapshot has every write (P6).
 */
export const isOneWay = (
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
  rehearsal: MigrationRehearsal,
): boolean =>
  isUntried(rehearsal) &&
  (bringsOtherCode(tx, e, subject) || (tx.request.kind === 'up' && Boolean(snapshotFindings(rehearsal)?.replaced[0])));

/** False for whatever only brings a service back, because no question may keep a site down. */
export function bringsOtherCode(tx: TransactionRecord, e: DeployEvidence, subject: Deployable): boolean {
  if (tx.request.kind !== 'up') return isFarRollback(tx, e, subject);
  const known = [servedCode(e.target), backupVersionOf(e).revision];
  return e.isResuming !== true && !known.includes(codeVersionOf(subject));
}

function questionsOnUntried(target: string, { database, untriedContainers = [] }: RehearsalFindings): Question[] {
  if (database?.untried !== undefined) {
    const danger = `This version of ${target} could not be rehearsed: ${database.untried}. ${ONE_WAY}`;
    return [{ consent: consentTo('unrehearsed'), danger }];
  }
  return untriedContainers.map((name) => ({
    consent: consentTo('unrehearsed', name),
    danger: `The container ${name} has changed, and could not run on the copy. ${ONE_WAY}`,
  }));
}

/** No container's name has a slash. */
const CONSENT_TO_PART = consentTo('unrehearsed', 'data/');

function askAboutPart(target: string, { database }: RehearsalFindings): Refusal {
  const lacked = database?.leftOut.length ? ` The copy had no rows of ${database.leftOut.join(', ')}.` : '';
  const danger =
    `This version of ${target} ran on only a part of the data, which is too large to copy.${lacked} ` +
    'Idunn would not notice if it lost the rest.';
  return asking('rehearsal-failed', [{ consent: CONSENT_TO_PART, danger }], {
    otherwise:
      'To try all of it, raise copy_limit_bytes under [rehearsal] in the binding, and check the free disk space.',
  });
}

const questionOnDisplaced = (path: string): Question => ({
  consent: consentTo('overwrite', `./${path}`),
  danger: `The app has changed ./${path}, and this version would replace that file with its own.`,
});

const KEEP_DISPLACED = 'To keep what the app wrote, undo your change of that file, or delete the file from Git.';

/** The replaced file is set aside, so a rollback and the end of a move need not wait for an answer. */
function whyDisplaces(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
  paths: readonly string[] = [],
): Refusal | null {
  const { request } = tx;
  const isCopy = asksForLook(tx) || planOf(e, subject.plan).previewOf !== undefined;
  if (request.kind !== 'up' || isCopy || e.isResuming === true) return null;
  const open = unanswered(paths.map(questionOnDisplaced), request.accept);
  return open.length === 0 ? null : asking('migration-rehearsal-failed', open, { otherwise: KEEP_DISPLACED });
}

const questionOnProvider = (name: string): Question => ({
  consent: consentTo('no-undo', name),
  danger:
    'On a copy, the live version no longer works after the new one has run. ' +
    `This deployment's snapshot lacks the data of ${name}, so Idunn cannot undo a migration there.`,
});

export const describeEmptied = (table: string): string => `On a copy, the migration deletes every row of ${table}.`;

/** A look changes nothing, and a preview has only a copy. */
export const putsDataAtStake = (tx: TransactionRecord, e: DeployEvidence, subject: Deployable): boolean =>
  !asksForLook(tx) && planOf(e, subject.plan).previewOf === undefined && bringsOtherCode(tx, e, subject);

/** Refuses a version that keeps a database where no backup would hold it (D2). */
export function whyAskUnsaved(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
  { unsaved = [] }: UnsavedFindings,
): Refusal | null {
  const { request } = tx;
  if (request.kind !== 'up' && request.kind !== 'rollback') return null;
  const open = unanswered(unsaved, request.accept);
  return open.length > 0 && putsDataAtStake(tx, e, subject) ? asking('rehearsal-failed', open) : null;
}

/** Refuses with the questions that are still open. */
export function whyAskFirst(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
  rehearsal: RehearsalFindings,
): Refusal | null {
  const { request, target } = tx;
  if (request.kind !== 'up' && request.kind !== 'rollback') return null;
  const displacing = whyDisplaces(tx, e, subject, rehearsal.displaced);
  if (displacing !== null || !putsDataAtStake(tx, e, subject)) return displacing;
  const { emptied = [], unsavedProviders = [], advice } = rehearsal;
  const losses = unanswered(
    emptied.map((table) => ({ consent: consentTo('loss', table), danger: describeEmptied(table) })),
    request.accept,
  );
  if (losses.length > 0)
    return asking('migration-rehearsal-failed', losses, { otherwise: 'Your data is untouched. Check the migration.' });

  if (admissionsOf(e.target).length === 0) return null;
  const unsaved = unanswered(unsavedProviders.map(questionOnProvider), request.accept);
  if (unsaved.length > 0) {
    const backups = unsavedProviders.map((name) => `idunn backup ${name}`).join(' and ');
    return asking('migration-rehearsal-failed', unsaved, { otherwise: `Run ${backups} first.` });
  }

  // Whoever lets the whole version run untried has said so of each container.
  const isAccepted = request.accept?.includes(consentTo('unrehearsed')) === true;
  if (isAccepted) return null;
  if (rehearsal.isPartial && !request.accept?.includes(CONSENT_TO_PART)) return askAboutPart(target, rehearsal);
  if (!isUntried(rehearsal)) return null;
  const untried = unanswered(questionsOnUntried(target, rehearsal), request.accept);
  if (untried.length === 0) return null;
  return asking('migration-rehearsal-failed', untried, { ...(advice !== undefined && { otherwise: advice }) });
}

/**
 * Refuses a version that has passed its rehearsal, but whose data could then not be compared. If the rehearsal did not
 * run either, `whyAskFirst` has dealt with it. `because` is a clause.
 */
export function whyAskUncompared(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
  because: string,
): Refusal | null {
  const { request, target, migration } = tx;
  if (request.kind !== 'up' && request.kind !== 'rollback') return null;
  const hasData = planOf(e, subject.plan).state !== null && admissionsOf(e.target).length > 0;
  if (!hasData || migration?.database?.untried !== undefined || !putsDataAtStake(tx, e, subject)) return null;
  const danger =
    `This version of ${target} could not be compared with the live one: ${because}. ` +
    'Idunn would not notice if it lost data.';
  const open = unanswered([{ consent: consentTo('unrehearsed'), danger }], request.accept);
  return open.length === 0
    ? null
    : asking('rehearsal-failed', open, { otherwise: 'If the cause has passed, try again.' });
}
