import { type Refusal, refusal } from '@idunn/kernel';
import type { Plan, StateContract } from '@idunn/release';
import type { Migration, OpenCut } from '../../records/migration.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { CommonEvidence } from '../steps/evidence.ts';

/** While a cut is open, a build starts only on a whole state whose schema it accepts. */
export const fitsCut = (cut: OpenCut | undefined, { state }: Plan): boolean =>
  cut === undefined || (cut.whole && state?.accepts.includes(cut.to) === true);

/** Why a command may not start this build. A half-migrated state takes only a build that migrates it again. */
export function whyUnfit({ cut, target }: TargetRecord, plan: Plan, migration: Migration | null): Refusal | null {
  if (cut === undefined || fitsCut(cut, plan)) return null;
  const leadsOn = migration !== null && (cut.from === cut.to || migration.to !== cut.from);
  if (leadsOn) return null;
  const reason = `Commit ${plan.source.commit.slice(0, 12)} is not started. ${whereabouts(cut, plan.state)}`;
  return refusal('migration-unfinished', reason, { remedy: waysOn(target, cut) });
}

/** The cause of a failure, with what is where and the commands that lead on. */
export const givenUp = (cause: Refusal, cut: OpenCut, { target, state }: Plan, more: string): Refusal => ({
  ...cause,
  reason: `${whereabouts(cut, state)} ${more} The cause: ${cause.reason}`,
  remedy: waysOn(target, cut),
});

export const told = (cut: OpenCut, { code, reason, remedy }: Refusal): OpenCut => ({
  ...cut,
  why: { code, reason, remedy },
});

function whereabouts({ whole, from, to, backup }: OpenCut, state: StateContract | null): string {
  const how = whole ? `has the schema ${to}` : `may be half migrated from ${from} to ${to}`;
  return `The state${state === null ? '' : ` in ${state.root}`} ${how}; ${backup} holds it as it was at the fence.`;
}

const shellWord = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

const waysOn = (target: string, { backup }: OpenCut): string =>
  `To go back, run: idunn restore ${target} --from ${shellWord(backup)} ; to go on with the state as it is ` +
  `now, commit a mended build and run: idunn up ${target} ; idunn logs ${target} shows the output.`;

/**
 * The schema that a grant writes into the row. An older build that accepts a migrated state does not undo the
 * migration, so the row keeps its schema. Otherwise the next deployment would migrate the state a second time.
 */
export function schemaAtGrant({ target: { migrated }, rows }: CommonEvidence, state: StateContract): string {
  if (migrated === undefined || rows.kind !== 'seen') return state.schema;
  const isOlder = migrated.left.includes(state.schema) && state.accepts.includes(migrated.to);
  const isMigrated = Object.values(rows.value).every(({ stateSchema }) => stateSchema === migrated.to);
  return isOlder && isMigrated ? migrated.to : state.schema;
}
