import type { DoctorCheck, Status } from '@idunn/client';
import { nameOf, pendingIn, versionsOf } from '@idunn/install/upgrade';
import { ownInstallation } from '@idunn/kernel/helper';
import type { Context } from '../context.ts';
import { good, note } from '../doctor/check.ts';

const ALIGN_ADVICE = 'idunn upgrade moves the fleet to this command’s version; install.sh or npm changes the command.';

type DaemonBuild = Pick<Status['daemon'], 'version' | 'build'>;

/** Describes the version difference. `null` if the command and the daemon are the same build. */
function differenceTo({ version, build }: DaemonBuild): string | null {
  const command = ownInstallation();
  const daemon = build === undefined ? `an earlier build of ${version}` : nameOf({ version, build });
  return command.build === build ? null : `the daemon is ${daemon}, and this command is ${nameOf(command)}`;
}

/** Warns a user who installed a newer command that the fleet does not run it yet. */
export function differenceNote(daemon: DaemonBuild, { style }: Context): readonly string[] {
  const difference = differenceTo(daemon);
  return difference === null ? [] : [`${style.note('note')} ${difference}`, `  ${ALIGN_ADVICE}`];
}

/** Checks for `idunn doctor` that no upgrade is unfinished, and that command and daemon are the same build. */
export async function versionChecks(context: Context): Promise<readonly DoctorCheck[]> {
  const pending = await pendingIn(await versionsOf(context)).catch(() => null);
  if (pending !== null) {
    const remedy = `Unless it is still running, run idunn upgrade${pending.back ? ' --back' : ''} again.`;
    return [note('version', `the move to ${nameOf(pending.to)} is not finished`, remedy)];
  }
  const daemon = await context.client.version();
  if (!daemon.ok) return [];
  const difference = differenceTo(daemon.value);
  if (difference !== null) return [note('version', difference, ALIGN_ADVICE)];
  return [good('version', `command and daemon are ${nameOf(ownInstallation())}`)];
}
