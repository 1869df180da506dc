import type { DatabaseAccess, MigrationEnd, StateChange } from '@idunn/authority';
import { companionLaunch, type LaunchContract, type Plan } from '@idunn/config';
import type { Outcome, Refusal } from '@idunn/kernel';
import type { ConfinedBy, OverlaidCopy } from '@idunn/stores';
import type { RunsAs } from '@idunn/system/user/setpriv';

/** How a migration runs programs. The runtime implements it. */
export interface MigrationTasks {
  /** The user that runs the plan's migrations; `null` for the daemon's own. */
  userOf(change: Pick<StateChange, 'plan' | 'release'>): Promise<Outcome<RunsAs | null>>;
  /** What keeps the plan's migrations from the live state in a rehearsal. */
  confinementOf(plan: Plan): Promise<ConfinedBy>;
  /** The log of a migration on the real state. */
  logOf(target: string, id: string): string;
  /** Prepares a run, but starts nothing. Call `end` afterwards, also after a refusal. */
  prepare(run: TaskRun): Promise<Outcome<PreparedTasks>>;
  /** Kills the run's processes, including an earlier daemon's (I1). Returns the reason if one may survive. */
  end(id: string): Promise<string | null>;
  /** Ends the runs that an earlier daemon left. If one survives, finishing its migration calls `end` again. */
  sweep(): Promise<void>;
  /** The first and last lines of the output without secrets, to append to a sentence. */
  lastWords(run: Pick<TaskRun, 'id' | 'log'>): Promise<string>;
  /** Keeps the output of a failed rehearsal for `idunn logs`, and adds it to the refusal. */
  withOutput(why: Refusal, run: TaskRun): Promise<Refusal>;
}

/** The part of `MigrationTasks` that a migration of the live state needs. */
export type LiveTasks = Omit<MigrationTasks, 'withOutput' | 'confinementOf'>;

export interface TaskRun {
  readonly id: string;
  readonly change: StateChange;
  readonly log: string;
  /** A command that runs instead of the change's programs. Idunn finds it in the release as for `idunn exec`. */
  readonly command?: { readonly name: string; readonly argv: readonly string[]; readonly timeoutMs: number };
  /** A copy of the state, which the programs see in its place. */
  readonly copy?: OverlaidCopy;
  /** Without a `socket` this is the live database, and the programs get the network. */
  readonly database?: DatabaseAccess;
}

export interface PreparedTasks {
  /** The number of programs. */
  readonly count: number;
  /** Runs the tasks in order, and stops at the first that fails. */
  run(signal: AbortSignal): Promise<TasksEnd>;
}

export type TasksEnd = Omit<MigrationEnd, 'tookMs'> & {
  /** On a copy, a program called a link that is absent there. On the live data it may do more. */
  readonly missedLink?: true;
};

/** One migration that has a program: the service's launch contract, with that program in it. */
export interface MigrationStep {
  readonly name: string;
  readonly launch: LaunchContract;
  readonly timeoutMs: number;
}

/** The step of a run's `command`. An image's own entry point would take the command for its arguments. */
export function commandStepOf({ launch }: Plan, { name, timeoutMs }: NonNullable<TaskRun['command']>): MigrationStep {
  const program = launch.program.kind === 'image' ? { ...launch.program, entrypoint: [] } : launch.program;
  return { name, timeoutMs, launch: companionLaunch(launch, { program, args: [] }) };
}

export function programStepsOf({
  plan,
  migrations,
}: Pick<StateChange, 'plan' | 'migrations'>): readonly MigrationStep[] {
  return migrations.flatMap((place) => {
    const migration = plan.transition?.migrations[place];
    if (migration === undefined) throw new TypeError(`the plan has no migration ${place}`);
    const { run, to, timeoutMs } = migration;
    const standing = plan.transition?.releaseCommand === true ? 'the release command' : 'the migration';
    const name = place === plan.transition?.everyRelease ? standing : `the migration to ${to}`;
    return run === null ? [] : [{ name, launch: companionLaunch(plan.launch, run), timeoutMs }];
  });
}
