import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import type { Exit } from '@idunn/authority';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { bornInside } from '../../../system/linux/control-group.ts';
import type { LimitPlan } from '../../../system/linux/limits.ts';
import { processIds, readStat } from '../../../system/linux/proc.ts';
import { whyUnable } from '../../../system/sandbox/unable.ts';
import { type RunsAs, userWords } from '../../../system/user/words.ts';
import type { LaunchWords } from '../../activations/launch-words.ts';
import type { Pipes } from '../../supervisor/joining.ts';
import { held } from '../join/start-joined.ts';
import { SETSID } from '../launch.ts';
import type { OpenedStreams } from './streams.ts';

/** How long the trial of a sandbox may take, in milliseconds. */
const TRIAL_MS = 10_000;

/**
 * An argv prefix that makes these paths read-only. Its pid namespace blocks access through /proc and kills every
 * process when the daemon dies. It is tested first, so that a broken sandbox does not look like a failed command.
 */
export async function readOnlyWords(
  bubblewrap: string | null,
  paths: readonly string[],
  runs: RunsAs | null,
  view: readonly string[] = [],
): Promise<Outcome<readonly string[]>> {
  if (bubblewrap === null) {
    return unenforceable({ reason: 'Bubblewrap is not installed.', remedy: 'Run apt-get install bubblewrap.' });
  }
  const words = [
    ['--unshare-pid', '--die-with-parent', '--dev-bind', '/', '/', '--proc', '/proc'],
    view,
    paths.flatMap((path) => ['--ro-bind', path, path]),
    // Root could mount them writable again. Another user loses its capabilities by becoming that user.
    runs === null ? ['--cap-drop', 'ALL', '--'] : ['--'],
  ].flat();
  try {
    await promisify(execFile)(bubblewrap, [...words, SETSID, '--version'], { env: {}, timeout: TRIAL_MS });
    return ok([bubblewrap, ...words]);
  } catch (error) {
    const said = (error as { readonly stderr?: string }).stderr || messageOf(error);
    return unenforceable(await whyUnable(bubblewrap, process.getuid?.() ?? 0, said));
  }
}

const unenforceable = ({ reason, remedy }: Pick<Refusal, 'reason' | 'remedy'>): Outcome<never> =>
  refused(
    refusal('exec-not-read-only', `The state cannot be made read-only here. ${reason}`, {
      remedy: `${remedy} Or run idunn exec --with-lease, which may write the state.`,
    }),
  );

/** A command that runs. */
export interface SpawnedCommand {
  /** The process that was spawned. */
  readonly pid: number;
  readonly pipes: Pipes;
  readonly exit: Promise<Exit | null>;
  /** The command's own process, which leads its group; `null` while it is not there. */
  leader(): number | null;
}

export async function spawnReadOnly(
  { argv, cwd, environment }: LaunchWords,
  around: { readonly sandbox: readonly string[]; readonly limits: LimitPlan; readonly runs: RunsAs | null },
  { stdio, hasTerminal }: OpenedStreams,
): Promise<Outcome<SpawnedCommand>> {
  const { sandbox, limits, runs } = around;
  const session = hasTerminal ? [SETSID, '--ctty'] : [SETSID];
  const [program = '', ...args] = [...sandbox, ...session, ...limits.wrapper, ...userWords(runs), ...argv];
  const child = bornInside(limits.groups, () =>
    spawn(program, args, { cwd, env: { ...environment }, detached: true, stdio: [...stdio] }),
  );
  const { pid } = child;
  if (pid === undefined) return refused(refusal('exec-not-started', `${messageOf((await once(child, 'error'))[0])}.`));
  const exit: SpawnedCommand['exit'] = new Promise((resolve) => {
    child.on('error', () => {}).once('exit', (code, signal) => resolve({ code, signal }));
  });
  const pipes = { stdin: child.stdin, stdout: held(child.stdout), stderr: held(child.stderr) };
  // Bubblewrap's child is the namespace's init, whose child is the command.
  return ok({ pid, pipes, exit, leader: () => firstChild(firstChild(pid)) });
}

function firstChild(parent: number | null): number | null {
  const children = processIds().flatMap((pid) => {
    const stat = readStat(pid);
    return stat.kind === 'seen' && stat.value.parent === parent ? [{ pid, at: Number(stat.value.startTime) }] : [];
  });
  return children.toSorted((a, b) => a.at - b.at || a.pid - b.pid)[0]?.pid ?? null;
}
