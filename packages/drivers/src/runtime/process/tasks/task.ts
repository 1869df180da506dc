import type { Exit } from '@idunn/authority';
import type { ManagerContract, StateContract } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { OverlaidCopy } from '@idunn/stores';
import type { RunsAs } from '@idunn/system/user/setpriv';
import type { StartRequest } from '../../supervisor/start-request.ts';
import type { ProcessFiles } from '../process-files.ts';

/** A program of a release that runs to its end outside any activation. */
export interface Task {
  /** Its `activation` holds the id of the run. */
  readonly request: StartRequest & { readonly state: StateContract };
  readonly files: ProcessFiles;
  readonly runs: RunsAs | null;
  /** A copy of the state, which the program sees in its place. */
  readonly copy: OverlaidCopy | undefined;
  /** Only a migration of a live PostgreSQL database has the network. */
  readonly network: boolean;
  /** Idunn's own directories, all states, and the files of secrets. */
  readonly hidden: readonly string[];
  /** Whether it runs on a copy of the files or of the database. */
  readonly isOnCopy: boolean;
}

/** Runs a prepared task. After an abort it resolves with `null`, and the caller ends the task's processes. */
export type RunTask = (signal: AbortSignal) => Promise<Outcome<Exit | null>>;

/** Written before a run starts, so that a later daemon finds its processes (I6). */
export type TaskPlace = { readonly group: string | null } | { readonly manager: ManagerContract };
