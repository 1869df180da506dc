import type { ChildProcess } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { PassThrough, pipeline, type Readable } from 'node:stream';
import { isatty } from 'node:tty';
import type { Exit } from '@idunn/authority';
import { isErrno, messageOf, type Outcome, ok, pause, type Timers } from '@idunn/kernel';
import { spawnWithoutFork } from '@idunn/kernel/spawn';
import { bornInside, type Hierarchy, yieldToServices } from '@idunn/system';
import { readArgv } from '@idunn/system/linux/proc';
import type { LaunchWords } from '../activations/launch-command.ts';
import type { Pipes, StandardStream } from '../supervisor/joining.ts';
import { closeEnds, openBothEnds } from './death-pipe.ts';
import { notStartable } from './program-file.ts';
import type { Namespace } from './writable/namespace.ts';

/** Everything needed to spawn one program. */
export interface Birth {
  readonly words: LaunchWords;
  readonly stdio: readonly [StandardStream | 'ignore', StandardStream, StandardStream];
  /** The control groups in which the program starts. */
  readonly groups: readonly { readonly hierarchy: Hierarchy; readonly path: string }[];
  readonly wrapper: readonly string[];
  /** A mount namespace to enter first. The caller closes it. */
  readonly namespace?: Namespace | null;
  /** Whether the program yields memory, CPU and disk time to other services. */
  readonly yields?: boolean;
  /** The argv prefix of a sandbox. The program leads a session of its own inside it. */
  readonly sandbox?: readonly string[];
  /** The fifo that signals the program's death, and its descriptor in the child. A task has none. */
  readonly alive?: { readonly fifo: string; readonly at: typeof ALIVE_DESCRIPTOR | typeof ALIVE_PAST_LAUNCHER };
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
  const { sandbox = [], alive } = birth;
  const [input] = birth.stdio;
  // Node cannot give a new session a controlling terminal, so `setsid --ctty` does that.
  const hasTerminal = typeof input === 'number' && isatty(input);
  const sessionPrefix = hasTerminal ? [SETSID, '--ctty'] : sandbox.length > 0 ? [SETSID] : [];
  const fifoEnds = alive && openBothEnds(alive.fifo);
  const stdio = [...birth.stdio, ...(fifoEnds ? [...unopened(alive.at - ALIVE_DESCRIPTOR), fifoEnds.write] : [])];
  const namespacePrefix = birth.namespace?.words(stdio.length) ?? [];
  const [program, ...args] = [...sandbox, ...sessionPrefix, ...namespacePrefix, ...birth.wrapper, ...birth.words.argv];

  try {
    const child = bornInside(birth.groups, () =>
      spawnWithoutFork(program as string, args, {
        cwd: birth.words.cwd,
        env: { ...birth.words.environment },
        detached: sandbox.length > 0 || !hasTerminal,
        stdio: [...stdio, ...(birth.namespace?.descriptors ?? [])],
      }),
    );
    child.unref();
    if (birth.yields === true && hasPid(child)) yieldToServices(child.pid);
    if (hasPid(child)) return ok(child.on('error', () => {}));
    const error = await new Promise<Error>((resolve) => child.once('error', resolve));
    return notStartable(birth.words.argv[0], messageOf(error));
  } catch (error) {
    if (!isErrno(error, 'ENOENT', 'EACCES', 'E2BIG', 'ENOMEM', 'EAGAIN')) throw error;
    return notStartable(birth.words.argv[0], messageOf(error));
  } finally {
    if (fifoEnds) closeEnds(fifoEnds);
  }
}

export interface Child {
  readonly pipes: Pipes;
  readonly exit: Promise<Exit>;
}

/**
 * Captures a child's pipes and exit. Call this right after the spawn, because Node discards the unread output of a
 * child that exits.
 */
export function follow(child: ChildProcess): Child {
  const buffered = (output: Readable | null): Readable | null =>
    output && pipeline(output, new PassThrough(), () => {});
  const exit = new Promise<Exit>((resolve) => void child.once('exit', (code, signal) => resolve({ code, signal })));
  return { exit, pipes: { stdin: child.stdin, stdout: buffered(child.stdout), stderr: buffered(child.stderr) } };
}

/** Padding for `stdio`: descriptors above the standard three that stay closed in the child. */
const unopened = (count: number): readonly 'ignore'[] => Array.from({ length: count }, () => 'ignore');

const hasPid = (child: ChildProcess): child is ChildProcess & { readonly pid: number } => child.pid !== undefined;

/** Polling for the program's `exec`: the interval and the number of attempts. */
const EXEC_LOOK_MS = 1;
const EXEC_LOOKS = 1_000;

/** Resolves when /proc shows the program that the wrappers exec, or when the process has exited. */
export async function whenExeced(pid: number, wrappers: readonly (readonly string[])[], timers: Timers): Promise<void> {
  const names = wrappers.flatMap(([program]) => (program === undefined ? [] : [basename(program)]));
  for (let polls = 0; polls < EXEC_LOOKS && (await isStarting(pid, names)); polls++) {
    await pause(timers, EXEC_LOOK_MS);
  }
}

/** Whether the process is still a wrapper, or inside an `exec`: the kernel sets the executable before the argv. */
async function isStarting(pid: number, wrappers: readonly string[]): Promise<boolean> {
  try {
    return wrappers.includes(basename(readlinkSync(`/proc/${pid}/exe`))) || (await readArgv(pid)).length === 0;
  } catch {
    return false;
  }
}
