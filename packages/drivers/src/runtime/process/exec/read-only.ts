import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import {
  CONFINED_ROOT,
  NO_CAPABILITIES,
  OWN_PROC,
  probeSandbox,
  readOnly,
  type Sandbox,
  sandboxCommand,
  WHOLE_MACHINE,
} from '@idunn/system';
import { processIds, readStat } from '@idunn/system/linux/proc';
import type { RunsAs } from '@idunn/system/user/setpriv';

/**
 * An argv prefix that makes these paths read-only. Its pid namespace blocks access through /proc and kills every
 * process when the daemon dies. It is tested first, so that a broken sandbox does not look like a failed command.
 */
export async function readOnlyWords(
  bubblewrap: string | null,
  paths: readonly string[],
  runs: RunsAs | null,
  around: Omit<Sandbox, 'capabilities'> = { mounts: [WHOLE_MACHINE], namespaces: [] },
): Promise<Outcome<readonly string[]>> {
  if (bubblewrap === null) {
    return unenforceable({ reason: 'Bubblewrap is not installed.', remedy: 'Run apt-get install bubblewrap.' });
  }
  const prefix = sandboxCommand(bubblewrap, {
    ...around,
    namespaces: ['pid', ...around.namespaces],
    // A command that runs as another user loses its capabilities when it switches to that user.
    capabilities: runs === null ? NO_CAPABILITIES : CONFINED_ROOT,
    mounts: [...around.mounts, OWN_PROC, ...paths.map((path) => readOnly(path))],
  });
  const probed = await probeSandbox(bubblewrap, prefix, runs);
  return probed.ok ? ok(prefix) : unenforceable(probed.refusal);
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
