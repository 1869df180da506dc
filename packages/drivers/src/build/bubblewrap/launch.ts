import { type ChildProcess, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { backgroundWork, onlyThese, withNothing } from '@idunn/kernel/helper';
import { MADE_FILES, outsideProfile, sandboxArguments } from '@idunn/system';
import { becomeNobody, DESCRIPTORS, type Privilege, type SandboxContext, stepSandbox } from './argv.ts';
import type { StepGroup } from './group.ts';
import { readStatus, type SandboxStatus } from './status.ts';

export interface Launcher {
  /** Absolute path of `bwrap`. */
  readonly bubblewrap: string;
  readonly privilege: Privilege;
  /** The filter of system calls; `null` if this architecture has none. */
  readonly seccomp: Buffer | null;
}

export interface Launched {
  readonly child: ChildProcess;
  readonly status: SandboxStatus;
}

/** Starts a command in its own sandbox, inside the control group. `mark` is the launcher's entire environment. */
export function launchSandbox(
  { bubblewrap, privilege, seccomp }: Launcher,
  context: Omit<SandboxContext, 'privilege' | 'filtered'>,
  command: readonly string[],
  { group, mark }: { readonly group: StepGroup; readonly mark: Readonly<Record<string, string>> },
): Launched {
  // The arguments go through a pipe, so that no environment value appears in a command line.
  const words = sandboxArguments(stepSandbox({ ...context, privilege, filtered: seccomp !== null }));
  const [program, ...first] = outsideProfile(bubblewrap);
  const asNobody = becomeNobody(privilege, context.devices?.groups);
  const made = Object.values(MADE_FILES);
  const pipes = made.map(() => 'pipe' as const);
  const child = withNothing((nothing) =>
    group.inside(() =>
      spawn(program, [...first, '--args', String(DESCRIPTORS.words), '--', ...asNobody, ...command], {
        // The mark identifies the launcher. The program's own environment comes from bubblewrap's arguments.
        env: mark,
        cwd: '/',
        detached: true,
        stdio: onlyThese(['ignore', 'pipe', 'pipe', 'pipe', 'pipe', 'pipe', ...pipes], nothing),
      }),
    ),
  );
  backgroundWork.getStore()?.addChild(child);
  give(child, DESCRIPTORS.words, `${words.join('\0')}\0`);
  give(child, DESCRIPTORS.seccomp, seccomp ?? '');
  for (const [index, text] of made.entries()) give(child, DESCRIPTORS.made + index, text);
  return { child, status: readStatus(child.stdio[DESCRIPTORS.status] as Readable | null) };
}

/**
 * Writes bytes to the launcher. Write errors are ignored, because the exit status of a dead launcher gives the cause.
 */
function give(child: ChildProcess, descriptor: number, bytes: string | Buffer): void {
  const pipe = child.stdio[descriptor] as Writable | null | undefined;
  pipe?.on('error', () => undefined);
  pipe?.end(bytes);
}
