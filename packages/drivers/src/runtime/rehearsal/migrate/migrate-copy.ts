import { type StateContract, traitsOf, withoutServer } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type OverlaidCopy, type RowCounts, runArchiver, serverFor } from '@idunn/stores';
import { stateOf } from '@idunn/stores/backups/restore';
import { giveTo } from '@idunn/system';
import type { MigrationDeps } from './deps.ts';
import { fingerprintWithModes } from './files-copy.ts';
import { checkStores } from './stores.ts';
import type { TaskRun, TasksEnd } from './tasks.ts';

/** The epoch for the copy's lease rows. */
const EPOCH = 1;

const COMMAND_REMEDY =
  'Fix the release command and deploy again. It has no network: if it needs one, as for a database server, take ' +
  '[release_command] out and run the command by idunn exec.';
const DATABASE_REMEDY = 'Fix the migration and deploy again. In a rehearsal it reaches only the copy of its database.';

/**
 * The remedy for a migration that is marked as failed. Prisma and golang-migrate record an unfinished migration in the
 * database, and then refuse to go on.
 */
const remedyForMark = (output: string, target: string): string | null =>
  /\bP3009\b|Dirty database version/.test(output)
    ? 'An earlier run marked its migration as failed in the live database. Check what it left, and clear the mark: ' +
      `idunn exec ${target} --with-lease -- COMMAND, such as npx prisma migrate resolve --rolled-back NAME.`
    : null;

export interface CopyRun extends TaskRun {
  readonly copy: OverlaidCopy;
  /** The check of the copy's SQLite databases gave no warning. */
  readonly wasSound: boolean;
  /**
   * With this callback, the stores are checked only if the programs changed the copy. The callback runs before that
   * check, and its result replaces `wasSound`.
   */
  readonly onChange?: () => Promise<Outcome<boolean>>;
}

export interface CopyMigrated extends Pick<TasksEnd, 'missedLink'> {
  /** How long the migration took, including the check of the stores. */
  readonly tookMs: number;
  readonly programMs: number;
  readonly changedNothing?: true;
  /** The row counts of the SQLite databases, after the programs have run. */
  readonly rows?: RowCounts;
}

/** Runs a change's programs on a copy and checks its stores. */
export async function migrateCopy(
  deps: MigrationDeps,
  run: CopyRun,
  signal: AbortSignal,
): Promise<Outcome<CopyMigrated>> {
  const { programs, backup, lease, clock } = deps;
  const { id, change, onChange } = run;
  const copy = run.copy.path;
  const { plan, from: stateSchema } = change;
  // The server is left out, so that the lease port reads the copy's lease row and not the live server's.
  const state = { ...withoutServer(stateOf(plan)), root: copy };
  const context = backup.scratch.contextOf(id, signal);
  const failed = (because: string): Promise<Outcome<never>> => refuseRun(deps, run, state, because, signal);

  if (traitsOf(plan.state).hasFiles) {
    const rows = await runArchiver({ kind: 'rows', copy, state, row: { epoch: EPOCH, stateSchema } }, context);
    if (!rows.ok) return rows;
  }
  const user = await programs.userOf(change);
  if (!user.ok) return user;
  const runs = user.value;
  if (runs !== null) await giveTo(copy, runs);
  const fingerprint = onChange && (await fingerprintWithModes(copy));

  let beganMs = clock.monotonicMs();
  let programMs = 0;
  let missed: Pick<TasksEnd, 'missedLink'> = {};
  const done = (rows?: RowCounts): Outcome<CopyMigrated> =>
    ok({ tookMs: clock.monotonicMs() - beganMs, programMs, ...missed, ...(rows && { rows }) });
  try {
    const steps = await programs.prepare(run);
    if (!steps.ok) return steps;
    if (steps.value.count === 0) return done();
    const startedMs = clock.monotonicMs();
    const { outcome, detail, missedLink } = await steps.value.run(signal);
    if (missedLink) missed = { missedLink };
    programMs = clock.monotonicMs() - startedMs;
    if (outcome !== 'succeeded') return await failed(detail);
    if (!traitsOf(plan.state).hasFiles) return done();
    if (onChange && !missedLink && fingerprint === (await fingerprintWithModes(copy)))
      return ok({ tookMs: 0, programMs, changedNothing: true });

    // `onChange` may take a backup, whose time does not count as the migration's.
    const ranMs = clock.monotonicMs() - beganMs;
    const sound = (await onChange?.()) ?? ok(run.wasSound);
    if (!sound.ok) return sound;
    beganMs = clock.monotonicMs() - ranMs;
    const checked = await checkStores(
      lease,
      state,
      { epoch: EPOCH, runs, wasSound: sound.value, isCopy: true },
      context,
    );
    return 'broken' in checked
      ? await failed(`the migration left the stores unusable: ${checked.broken}.`)
      : done(checked.rows);
  } finally {
    await lease.release(state);
    await programs.end(id);
  }
}

/** The refusal for a failed migration of a copy, with the programs' output and the remedy that fits best. */
async function refuseRun(
  { programs, servers }: MigrationDeps,
  run: CopyRun,
  state: StateContract,
  because: string,
  signal: AbortSignal,
): Promise<Outcome<never>> {
  const { change } = run;
  const { plan } = change;
  const server = serverFor(servers, stateOf(plan));
  const isCommand = plan.transition?.releaseCommand === true && change.migrations.length === 1;
  const defaultRemedy = { ...(isCommand && { remedy: COMMAND_REMEDY }), ...(server && { remedy: DATABASE_REMEDY }) };
  const bareRefusal = refusal(
    'migration-rehearsal-failed',
    `On a copy of the state of ${plan.target}, ${because}`,
    defaultRemedy,
  );
  const fullRefusal = signal.aborted ? bareRefusal : await programs.withOutput(bareRefusal, run);
  const remedy =
    server && (server.remedyFor(fullRefusal.reason, state) ?? remedyForMark(fullRefusal.reason, plan.target));
  return refused(
    remedy ? { ...fullRefusal, remedy: fullRefusal.remedy.replace(DATABASE_REMEDY, () => remedy) } : fullRefusal,
  );
}
