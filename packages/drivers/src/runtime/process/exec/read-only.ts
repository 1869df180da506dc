import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { processIds, readStat } from '../../../system/linux/proc.ts';
import { whyUnable } from '../../../system/sandbox/unable.ts';
import type { RunsAs } from '../../../system/user/setpriv.ts';
import { SETSID } from '../launch.ts';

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

/** Bubblewrap's child is the namespace's init, whose child is the command. */
export const commandIn = (sandbox: number): number | null => firstChild(firstChild(sandbox));

function firstChild(parent: number | null): number | null {
  const children = processIds().flatMap((pid) => {
    const stat = readStat(pid);
    return stat.kind === 'seen' && stat.value.parent === parent ? [{ pid, at: Number(stat.value.startTime) }] : [];
  });
  return children.toSorted((a, b) => a.at - b.at || a.pid - b.pid)[0]?.pid ?? null;
}
