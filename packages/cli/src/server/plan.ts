import { type Answer, answered } from '@idunn/client';
import type { Architecture } from '@idunn/install/archive';
import { decline } from '@idunn/install/system';
import { isBefore } from '@idunn/install/upgrade';
import { hostOf, type SshHost } from '../remote/host.ts';
import { DEFAULT_PREFIX, type SurveyedServer } from './survey.ts';

/** What must be installed on a server before Idunn's own command can run there. */
export interface InstallPlan {
  readonly packages: readonly string[];
  /** Where to install Idunn, and for which architecture. `null` keeps the installed command. */
  readonly command: { readonly prefix: string; readonly architecture: Architecture } | null;
  /**
   * A line for sudoers that lets the bridge run without a password, because it has no terminal on which sudo could ask.
   */
  readonly sudoRule: string | null;
  readonly privilege: 'login' | 'sudo' | 'sudo-with-password';
}

const ARCHITECTURES: Readonly<Record<string, Architecture>> = { 'Linux x86_64': 'x64', 'Linux aarch64': 'arm64' };

export const isEmpty = ({ packages, command, sudoRule }: InstallPlan): boolean =>
  packages.length === 0 && command === null && sudoRule === null;

/** Plans `setup --host`. It never replaces an installed Idunn, so a colleague can repeat it without harm. */
export function planServerSetup(
  typed: SshHost,
  survey: SurveyedServer,
  namesFleet: boolean,
): Answer<InstallPlan & { readonly host: SshHost }> {
  const { user, privilege, missing } = survey;
  if (!survey.hasSystemd) return decline('systemd-missing', `systemd does not run on ${typed.url}`);
  if (missing.length > 0 && !survey.hasApt) {
    const remedy = 'Install their counterparts with the server’s package manager, and run this again.';
    return decline('server-install-failed', `${typed.url} has no apt-get, and lacks ${missing.join(', ')}`, { remedy });
  }

  const isUsersFleet = !typed.sudo && survey.installed !== null && (survey.hasOwnFleet || namesFleet);
  const sudo = privilege !== 'root' && !isUsersFleet;
  const host = hostOf(typed.url.replace(/^ssh(?:\+sudo)?/i, sudo ? 'ssh+sudo' : 'ssh')) ?? typed;
  // sudo neither finds nor should run a copy that the user has installed for themselves.
  const isUsersCopy = survey.installed?.isWritable === true && survey.installed.prefix !== DEFAULT_PREFIX;
  const installed = sudo && isUsersCopy ? null : survey.installed;
  const command = installed === null ? commandFor(typed, { ...survey, installed }) : answered(null);
  if (!command.ok) return command;

  const bridge = `${installed?.prefix ?? DEFAULT_PREFIX}/bin/idunn bridge`;
  const sudoRule = sudo && privilege === 'password' ? `${user} ALL=(root) NOPASSWD: ${bridge}` : null;
  // The owner of a fleet without root may have no way to install packages. `doctor` names those that matter.
  const needs = { packages: isUsersFleet ? [] : missing, command: command.value, sudoRule };
  const access = isUsersFleet ? answered('login' as const) : asRoot(typed, survey);
  return access.ok ? answered({ ...needs, host, privilege: access.value }) : access;
}

/** Plans `upgrade --host`. `to` is `null` for an archive, whose build is unknown, so it is always installed. */
export function planServerUpgrade(
  host: SshHost,
  survey: SurveyedServer,
  to: { readonly version: string; readonly build: string } | null,
): Answer<InstallPlan> {
  const { installed } = survey;
  if (installed === null) return decline('host-idunn-missing', `idunn is not on the PATH of ${host.url}`);
  const nothing = { packages: [], command: null, sudoRule: null, privilege: 'login' } as const;
  if (installed.build === to?.build) return answered(nothing);
  if (to !== null && isBefore(to.version, installed.version)) {
    const reason = `${host.url} has Idunn ${installed.version}, and this command is the older ${to.version}`;
    return decline('host-version-mismatch', reason, { remedy: 'Install that version here, or use upgrade --back.' });
  }
  const command = commandFor(host, survey);
  if (!command.ok) return command;
  const access = installed.isWritable && !host.sudo ? answered('login' as const) : asRoot(host, survey);
  return access.ok ? answered({ ...nothing, command: command.value, privilege: access.value }) : access;
}

function commandFor({ url }: SshHost, { machine, installed }: SurveyedServer): Answer<InstallPlan['command']> {
  const architecture = ARCHITECTURES[machine];
  if (architecture !== undefined) return answered({ prefix: installed?.prefix ?? DEFAULT_PREFIX, architecture });
  const remedy = 'Use a server with Linux on x64 or arm64.';
  return decline('server-install-failed', `${url} is ${machine}, for which Idunn has no Node`, { remedy });
}

function asRoot({ url }: SshHost, { privilege, user }: SurveyedServer): Answer<InstallPlan['privilege']> {
  if (privilege === 'root') return answered('login');
  if (privilege !== 'none') return answered(privilege === 'sudo' ? 'sudo' : 'sudo-with-password');
  const remedy = `Log in as root, or install sudo there and add ${user} to the group sudo.`;
  return decline('host-sudo-refused', `this needs root, and ${url} has no sudo`, { remedy });
}
