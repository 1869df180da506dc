// Decides which builds may start on a migrated state. A cut is the target's record of an unfinished migration.

import type { Plan, StateContract } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { LeaseRow } from '../../ports/lease-port.ts';
import type { Migration, OpenCut } from '../../records/migration.ts';
import { onDuty, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { CommonEvidence } from '../steps/evidence.ts';
import {
  comparesSchemas,
  earlierSchemas,
  isBehind,
  isPartial,
  noPath,
  partial,
  runsOnce,
  stepsOf,
  unmarked,
} from './choose.ts';

/** During an unfinished migration (`cut`), a build starts only on a fully migrated state that it accepts. */
export const fitsCut = (cut: OpenCut | undefined, { state }: Plan): boolean =>
  cut === undefined || (cut.whole && state?.accepts.includes(cut.to) === true);

/** Why a command may not start this build. A half-migrated state accepts only a migration that is safe to run on it. */
export function whyUnfit({ cut, target }: TargetRecord, plan: Plan, migration: Migration | null): Refusal | null {
  if (cut === undefined || fitsCut(cut, plan)) return null;
  // A chain of migrations may have failed at an intermediate schema, which the lease row then names. A migration that
  // stays at that schema does not finish the chain.
  const stopsShort = migration?.from === migration?.to && migration?.to !== cut.to;
  const makesProgress = migration !== null && (cut.from === cut.to || (migration.to !== cut.from && !stopsShort));
  const repeatsOneTimeStep = cut.once && migration?.from === cut.from && stepsOf(plan, migration).some(runsOnce);
  if (makesProgress && !repeatsOneTimeStep) return null;
  const reason = `Commit ${plan.source.commit.slice(0, 12)} is not started. ${describeData(cut, plan.state)}`;
  return refusal('migration-unfinished', reason, { remedy: recoveryRemedy(target, cut) });
}

/**
 * Refuses to remove a target whose state is half migrated. The lease row may not show that, and then only the target's
 * `cut` record protects the state and its backup.
 */
export function whyNotForgotten({ cut, target }: TargetRecord): Refusal | null {
  if (cut?.whole !== false) return null;
  const reason = `${target} is not removed, because Idunn would forget its migration. ${describeData(cut, null)}`;
  const remedy =
    `First run: idunn restore ${target} --from ${shellWord(cut.backup)} ; ` +
    `or, to give the state up: idunn remove ${target} --delete-state --no-backup`;
  return refusal('migration-unfinished', reason, { remedy });
}

/** A row whose schema the build does not accept. */
export const foreignRow = ({ rows }: CommonEvidence, { state }: Plan): LeaseRow | undefined =>
  state === null || rows.kind !== 'seen'
    ? undefined
    : Object.values(rows.value).find(({ stateSchema }) => !state.accepts.includes(stateSchema));

/**
 * Why the schema in the lease rows forbids a start without a migration, or `null`. Idunn trusts the rows over its
 * records, which may be older or removed. A new build with no known history may start, because it may change the schema
 * by itself.
 */
export function whyForeign(tx: TransactionRecord, e: CommonEvidence, plan: Plan): Refusal | null {
  const row = foreignRow(e, plan);
  if (row === undefined || tx.migration !== undefined) return null;
  const schema = row.stateSchema;
  // A recorded migration has moved on from either the build's schema or the row's.
  const isApart = e.target.migrated?.left.some((left) => left === plan.state?.schema || left === schema) === true;
  const isAgain = tx.request.kind === 'continuity' || tx.request.kind === 'restart';
  // A row with epoch 0 only has the schema of the candidate that created it. A deployment ignores that schema, because
  // it migrates nothing under epoch 0 and could never get past it.
  if (row.epoch === 0 && !isAgain) return null;
  // Data that was copied in is at most one epoch ahead, and its row then names no holder. A service without migrations
  // restarts on it (I9). Any later row comes from a deployment that is not in the records and may have migrated.
  const isLater = row.epoch > (onDuty(e.target)?.epoch ?? 0) + Number(row.activation === null);
  return isApart || isPartial(schema) || (isAgain && (isLater || comparesSchemas(plan))) ? noPath(plan, schema) : null;
}

/**
 * Fills in `migrated` from the recipe if the record has none. A build that began on an empty state has migrated
 * nothing, but its recipe shows which schemas are earlier.
 */
export function withEarlierSchemas({ migrated }: TargetRecord, plan: Plan): Pick<TargetRecord, 'migrated'> {
  const left = migrated === undefined ? earlierSchemas(plan).slice(-64) : [];
  return plan.state === null || left.length === 0 ? {} : { migrated: { left, to: plan.state.schema } };
}

/** The cause of a failure, with the locations of the state and its backup, and the commands to recover. */
export const givenUp = (cause: Refusal, cut: OpenCut, { target, state }: Plan, more: string): Refusal => ({
  ...cause,
  reason: `${describeData(cut, state)} ${more} The cause: ${cause.reason}`,
  remedy: recoveryRemedy(target, cut),
});

export const withRefusal = (cut: OpenCut, { code, reason, remedy }: Refusal): OpenCut => ({
  ...cut,
  why: { code, reason, remedy },
});

function describeData({ whole, from, to, backup }: OpenCut, state: StateContract | null): string {
  const how = whole ? `has the schema ${to}` : `may be half migrated from ${from} to ${to}`;
  return (
    `The state${state === null ? '' : ` in ${state.root}`} ${how}; ${backup} holds it as it was when the old ` +
    'version stopped.'
  );
}

export const shellWord = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

function recoveryRemedy(target: string, { backup, once, from }: OpenCut): string {
  const build = once ? `a [[migration]] with from = ["${partial(from)}"]` : 'a corrected build';
  return (
    `To go back, run: idunn restore ${target} --from ${shellWord(backup)} ; to go on with the state as it is ` +
    `now, commit ${build} and run: idunn up ${target} ; idunn logs ${target} shows the output.`
  );
}

/**
 * The schema that a grant writes into the row. A start neither undoes a migration nor substitutes for the migration's
 * program, so in those cases the row keeps its schema. Otherwise the next deployment would run the program twice, or
 * never.
 */
export function schemaAtGrant(
  { target: { migrated }, rows }: CommonEvidence,
  plan: Plan,
  state: StateContract,
): string {
  const row = rows.kind === 'seen' ? Object.values(rows.value)[0] : undefined;
  // Nothing has been written under epoch 0. That row has the schema of whichever candidate created it.
  if (row === undefined || row.epoch === 0) return state.schema;
  const rowSchema = unmarked(row.stateSchema);
  if (!state.accepts.includes(rowSchema)) return state.schema;
  const isOlder = isBehind(plan, rowSchema, migrated?.left);
  const isDue = plan.transition?.migrations.some((step) => runsOnce(step) && step.from.includes(rowSchema)) === true;
  return isOlder || (isDue && !isPartial(row.stateSchema)) ? rowSchema : state.schema;
}
