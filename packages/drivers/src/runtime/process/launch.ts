import { type ChildProcess, spawn } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { isatty } from 'node:tty';
import { isErrno, messageOf, type Outcome, ok, type Timers } from '@idunn/kernel';
import { bornInside, type Hierarchy } from '../../system/linux/control-group.ts';
import type { LaunchWords } from '../activations/launch-words.ts';
import type { StandardStream } from '../supervisor/joining.ts';
import { closeEnds, openBothEnds } from './death-pipe.ts';
import type { ProcessFiles } from './process-files.ts';
import { notStartable } from './program-file.ts';
import type { Namespace } from './writable/namespace.ts';

export interface Birth {
  readonly words: LaunchWords;
  readonly files: ProcessFiles;
  readonly stdio: readonly [StandardStream | 'ignore', StandardStream, StandardStream];
  /** The control groups in which the program starts. */
  readonly groups: readonly { readonly hierarchy: Hierarchy; readonly path: string }[];
  readonly wrapper: readonly string[];
  /** A mount namespace to enter first. The caller closes it. */
  readonly namespace?: Namespace | null;
  /** The fifo's write end in the child. */
  readonly aliveAt: typeof ALIVE_DESCRIPTOR | typeof ALIVE_PAST_LAUNCHER;
}

/** From util-linux. It execs the next program without forking, unless it leads a process group. */
export const SETSID = '/usr/bin/setsid';

/** The descriptor at which a program inherits the fifo whose closing signals its death. */
export const ALIVE_DESCRIPTOR = 3;
/**
 * The same descriptor when a launcher is used. Node sets close-on-exec on inherited descriptors below 16 and on any
 * that follow without a gap, so this one is placed after a gap.
 */
export const ALIVE_PAST_LAUNCHER = 20;

/**
 * Spawns the program detached, in its control groups, with only the contract's environment and the fifo's write end. It
 * does not wait for the program.
 */
export async function giveBirth(birth: Birth): Promise<Outcome<ChildProcess & { readonly pid: number }>> {
  const [input] = birth.stdio;
  // Node cannot give a new session its terminal.
  const session = typeof input === 'number' && isatty(input) ? [SETSID, '--ctty'] : [];
  const entering = birth.namespace?.words(birth.aliveAt + 1) ?? [];
  const [program, ...args] = [...session, ...entering, ...birth.wrapper, ...birth.words.argv];
  const ends = openBothEnds(birth.files.alive);
  try {
    const child = bornInside(birth.groups, () =>
      spawn(program as string, args, {
        cwd: birth.words.cwd,
        env: { ...birth.words.environment },
        detached: session.length === 0,
        stdio: [
          ...birth.stdio,
          ...unopened(birth.aliveAt - ALIVE_DESCRIPTOR),
          ends.write,
          ...(birth.namespace?.descriptors ?? []),
        ],
      }),
    );
    child.unref();
    if (hasPid(child)) return ok(child.on('error', () => {}));
    const error = await new Promise<Error>((resolve) => child.once('error', resolve));
    return notStartable(birth.words.argv[0], messageOf(error));
  } catch (error) {
    if (!isErrno(error, 'ENOENT', 'EACCES', 'E2BIG', 'ENOMEM', 'EAGAIN')) throw error;
    return notStartable(birth.words.argv[0], messageOf(error));
  } finally {
    closeEnds(ends);
  }
}

/** Numbers above the standard three that stay closed in the child. */
const unopened = (count: number): readonly 'ignore'[] => Array.from({ length: count }, () => 'ignore');

const hasPid = (child: ChildProcess): child is ChildProcess & { readonly pid: number } => child.pid !== undefined;

/** Polling for the wrapper's `exec`: the interval and the number of attempts. */
const EXEC_LOOK_MS = 1;
const EXEC_LOOKS = 1_000;

/** Resolves when the last wrapper has exec'd the program or exited. */
export function whenExeced(pid: number, wrappers: readonly (readonly string[])[], timers: Timers): Promise<void> {
  const programs = wrappers.flatMap(([program]) => (program === undefined ? [] : [basename(program)]));
  if (programs.length === 0) return Promise.resolve();
  return new Promise((resolve) => {
    const look = (left: number): void => {
      if (left === 0 || !isStill(pid, programs)) resolve();
      else timers.after(EXEC_LOOK_MS, () => look(left - 1));
    };
    look(EXEC_LOOKS);
  });
}

function isStill(pid: number, programs: readonly string[]): boolean {
  try {
    const running = readlinkSync(`/proc/${pid}/exe`);
    return programs.includes(basename(running));
  } catch {
    return false;
  }
}
