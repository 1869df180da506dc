import { codeVersionOf, traitsOf } from '@idunn/config';
import { type Digest, digestJson, type Refusal, refusal } from '@idunn/kernel';
import type { ContractComparison } from '@idunn/release';
import type { Deployable } from '../../records/replica.ts';
import { lastServed } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { currentVersion, isRestoredFor, servedCode } from '../data-version/version.ts';
import { brokenByDatabase } from '../migration/ways-back.ts';
import { repeatsRollback } from '../operator/restore-code.ts';
import { deadlineMs, isPast, outOfTime } from '../steps/deadline.ts';
import { answerTo, type DeployEvidence, planOf } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, fail } from '../steps/steps.ts';

/**
 * In the phase `sealed`, before anything starts (I7), compares the candidate's contract documents with those of the
 * last build that served. A PostgreSQL database counts as a contract. Returns a note for the log if anything differed.
 */
export function* passContracts(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
): FallibleSteps<string | undefined> {
  const { request } = tx;
  if (request.kind !== 'up' && request.kind !== 'rollback') return undefined;
  const allowedPair = request.allowBreaking ?? null;
  const old = lastServed(e.target);
  const compared = old && (yield* compare(tx, e, old, subject, allowedPair));
  const isCompatible = compared === null || compared.verdicts.every(({ verdict }) => verdict === 'compatible');
  const contractRefusal = old === null || isCompatible ? null : whyRefused(tx, compared, old, subject);

  const breaks = databaseBreaks(tx, e, subject);
  if (breaks.length > 0 && !dataBelongsToCommit(tx, e, subject)) {
    // `--allow-breaking` takes one digest, so this digest covers both the database and the contract documents.
    const pair = digestJson([codeVersionOf(subject), breaks, compared?.pair ?? null]);
    if (allowedPair === pair) return `${tx.actor} allowed ${pair}, a build that its database may break`;
    const why = brokenByDatabase(tx, e.target, subject, breaks, pair);
    return yield fail(contractRefusal === null ? why : { ...why, reason: `${why.reason} ${contractRefusal.reason}` });
  }

  if (compared === null || compared.verdicts.length === 0) return undefined;
  const ids = compared.verdicts.map(({ id }) => id).join(', ');
  if (allowedPair === compared.pair) return `${tx.actor} allowed ${allowedPair}, a change of contracts: ${ids}`;
  return contractRefusal === null ? `compatible contracts: ${ids}` : yield fail(contractRefusal);
}

/**
 * The reasons why the database may break the candidate. A snapshot step compares no schemas, so for a
 * rollback Idunn uses the record of which version failed in a deployment's rehearsal.
 */
function databaseBreaks(
  { request, migration }: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
): readonly string[] {
  const hasFailed = request.kind === 'rollback' && currentVersion(e).breaks === codeVersionOf(subject);
  return hasFailed && traitsOf(planOf(e, subject.plan).state).keepsUnchanged
    ? ['it failed on a copy, after the next version had changed the data']
    : (migration?.database?.breaksNew ?? []);
}

/**
 * Whether the data is known to belong to this commit. If so, the caller ignores the database's findings, which can
 * mislead: a release that was first deployed on newer data seems to miss that data's additions after a restore, though
 * it never needed them.
 */
function dataBelongsToCommit(tx: TransactionRecord, e: DeployEvidence, subject: Deployable): boolean {
  const revision = codeVersionOf(subject);
  const version = currentVersion(e);
  const isLiveOnIt = version.revision === revision && servedCode(e.target) === revision;
  return (
    (isLiveOnIt && !version.lacks.includes(revision)) || isRestoredFor(version, revision) || repeatsRollback(tx, e)
  );
}

function* compare(
  tx: TransactionRecord,
  e: DeployEvidence,
  old: Deployable,
  subject: Deployable,
  allowed: Digest | null,
): FallibleSteps<ContractComparison | null> {
  // The plan of a target that is down is not loaded, so only the effect can tell whether it has contracts.
  const plan = e.plans[old.plan];
  if (plan !== undefined && plan.contracts === undefined) return null;
  const effect = { kind: 'compare-contracts', old: old.incarnation, subject, allowed } as const;
  const untilMs = deadlineMs(tx, 'sealed', planOf(e, subject.plan));
  if (answerTo(e, effect)?.outcome.ok !== true && isPast(e, untilMs)) {
    yield fail(outOfTime('The contracts were not compared in time.', planOf(e, subject.plan), 'sealMs'));
  }
  return yield* attempt(e, effect, { what: 'the comparison of the contracts', untilMs, failFast: true });
}

function whyRefused(
  { target, request }: TransactionRecord,
  { pair, verdicts }: ContractComparison,
  old: Deployable,
  subject: Deployable,
): Refusal {
  const failed = verdicts.filter(({ verdict }) => verdict !== 'compatible');
  const isBreaking = failed.some(({ verdict }) => verdict === 'breaking');
  const reason = [
    `From commit ${old.revision.slice(0, 12)} to ${subject.revision.slice(0, 12)}:`,
    ...failed.map(({ id, verdict, because }) =>
      verdict === 'breaking' ? `Contract ${id} breaks.` : `Contract ${id} cannot be compared: ${because}.`,
    ),
    ...('allowBreaking' in request ? ['--allow-breaking names another pair.'] : []),
  ].join(' ');
  const outputs = failed.flatMap(({ id, words: lines }) => (lines.length === 0 ? [] : [[id, [...lines]] as const]));
  const fix = isBreaking ? 'Keep what clients rely on' : 'Fix the checker or the document';
  // A revocation may have triggered the rollback, so the remedy gives the full command.
  const advice =
    request.kind === 'rollback'
      ? `To go back all the same: idunn rollback ${target} --to ${subject.release.slice(7, 19)}`
      : `${fix}, or accept exactly this change: repeat the command with`;
  return refusal(isBreaking ? 'contract-breaking' : 'contract-uncomparable', reason, {
    detail: { pair, ...(outputs.length === 0 ? {} : { checkers: Object.fromEntries(outputs) }) },
    remedy: `${advice} --allow-breaking ${pair}`,
  });
}
