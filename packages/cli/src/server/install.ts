import { spawn } from 'node:child_process';
import { access, copyFile, mkdtemp, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { type Architecture, makeArchive } from '@idunn/install/archive';
import { APT_INSTALL, decline } from '@idunn/install/system';
import { ownInstallation } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import type { Environment } from '../edge/environment.ts';
import { SSH_FAILED, type SshEnd, whyNoGreeting } from '../remote/no-greeting.ts';
import type { SshDestination } from '../remote/ssh.ts';
import type { InstallPlan } from './plan.ts';
import { runOverSsh } from './shell.ts';

/** The directory of this command's package. On macOS it counts as a bundle, which is its `dist`. */
export function ownPackage(): string {
  const { kind, root } = ownInstallation();
  return kind === 'bundle' ? dirname(root) : root;
}

/** `/tmp` may be held in memory, of which a small server has little. */
const RECEIVE =
  'set -e; d=$(mktemp -d /var/tmp/idunn-upload.XXXXXX); tar -xf - -C "$d" || { rm -rf "$d"; exit 1; }; echo; echo "$d"';

/**
 * Arguments: the uploaded directory, the prefix, the packages and the rule for sudo, each empty if it is not wanted.
 * With further ones, the command is only unpacked, and runs with them. It is one line, for the sake of login shells.
 */
const INSTALL = [
  'set -eu',
  'upload=$1 prefix=$2 packages=$3 rule=$4',
  'shift 4',
  `trap '[ -z "$upload" ] || rm -rf "$upload"' EXIT`,
  `if [ -n "$packages" ]; then ${APT_INSTALL}; fi`,
  '[ $# = 0 ] || prefix=$upload',
  '[ -z "$upload" ] || sh "$upload/install.sh" --prefix "$prefix" "$upload/idunn.tar.gz" > /dev/null',
  '[ $# = 0 ] || "$prefix/bin/idunn" "$@"',
  '[ -n "$rule" ] || exit 0',
  // sudo ignores a file whose name has a dot.
  'file=/etc/sudoers.d/idunn-$(printf %s "${rule%% *}" | tr -c "[:alnum:]" _)',
  '(umask 337; printf "%s\\n" "$rule" > "$file.new")',
  'visudo -cqf "$file.new"',
  'mv "$file.new" "$file"',
].join('; ');

export interface ServerInstall {
  readonly destination: SshDestination;
  readonly plan: InstallPlan;
  /** An archive on this machine. The default is made from this command. */
  readonly archive: string | undefined;
  /** Run the new command with these arguments instead of installing it. */
  readonly trial?: readonly string[];
  readonly say: (line: string) => void;
}

/** Carries out a plan. Each step can be repeated. Answers the output of a trial, whatever its exit code. */
export async function installOnServer(environment: Environment, request: ServerInstall): Promise<Answer<SshEnd>> {
  const { destination, plan, trial, say } = request;
  const asks = plan.privilege === 'sudo-with-password';
  if (asks && environment.isUnattended?.() === true) {
    const remedy = 'Run this on a terminal, where sudo can ask, or log in as root.';
    return decline('host-sudo-refused', `sudo on ${destination.host.url} wants a password`, { remedy });
  }
  const uploaded = plan.command ? await upload(environment, request, plan.command.architecture) : answered('');
  if (!uploaded.ok) return uploaded;
  if (trial === undefined)
    say(`Installing ${[...plan.packages, ...(plan.command ? ['Idunn'] : [])].join(', ') || 'the rule'}…`);
  const sudo = plan.privilege === 'login' ? [] : asks ? ['sudo'] : ['sudo', '-n'];
  const words = [uploaded.value, plan.command?.prefix ?? '', plan.packages.join(' '), plan.sudoRule ?? ''];
  const argv = [...sudo, 'sh', '-c', INSTALL, 'sh', ...words, ...(trial ?? [])];
  const ran = await runOverSsh(destination, argv, asks ? 'terminal' : []);
  if (!ran.ok || ran.value.exitCode === 0) return ran;
  // If sudo refused, the script did not get to clean up.
  if (asks && uploaded.value !== '') await runOverSsh(destination, ['rm', '-rf', uploaded.value], []);
  return trial !== undefined && ran.value.exitCode !== SSH_FAILED
    ? ran
    : failed(destination, 'installation', ran.value);
}

function failed({ host }: SshDestination, step: string, end: SshEnd): Answer<never> {
  const { detail } = whyNoGreeting(host.url, end);
  return decline('server-install-failed', `the ${step} on ${host.url} failed`, detail === undefined ? {} : { detail });
}

/** Answers the directory on the server that holds the archive, its checksum and the installer. */
async function upload(
  environment: Environment,
  { destination, archive, say }: ServerInstall,
  architecture: Architecture,
): Promise<Answer<string>> {
  const work = await mkdtemp(join(tmpdir(), 'idunn-archive-'));
  try {
    if (archive === undefined) say(`Packing Idunn for linux-${architecture}…`);
    const made =
      archive === undefined
        ? await makeArchive({ root: ownPackage(), architecture, into: work })
        : answered({ archive: resolve(environment.directory, archive) });
    if (!made.ok) return made;
    const file = made.value.archive;
    if (archive !== undefined) await copyFile(join(dirname(file), 'install.sh'), join(work, 'install.sh'));
    await access(file).then(() => symlink(file, join(work, 'idunn.tar.gz')));
    await copyFile(`${file}.sha256`, join(work, 'idunn.tar.gz.sha256'));
    say('Uploading it…');
    const tar = spawn('tar', ['-chf', '-', '-C', work, 'install.sh', 'idunn.tar.gz', 'idunn.tar.gz.sha256']);
    // The server's tar fails on an empty input.
    const ran = await runOverSsh(destination, ['sh', '-c', RECEIVE], tar.on('error', () => undefined).stdout);
    if (!ran.ok) return ran;
    const directory = /^\/var\/tmp\/idunn-upload\.\w+$/m.exec(ran.value.out)?.[0];
    return directory === undefined ? failed(destination, 'upload', ran.value) : answered(directory);
  } finally {
    await removeTree(work);
  }
}
