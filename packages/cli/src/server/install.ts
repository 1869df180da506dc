import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { copyFile, mkdtemp, symlink } from 'node:fs/promises';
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

/**
 * The directory of this command's package. On macOS the installation is a bundle, whose root is the package's `dist`.
 */
export function ownPackage(): string {
  const { kind, root } = ownInstallation();
  return kind === 'bundle' ? dirname(root) : root;
}

/** Receives an upload into `/var/tmp`, because `/tmp` may be in memory, and a small server has little of that. */
const RECEIVE =
  'set -e; d=$(mktemp -d /var/tmp/idunn-upload.XXXXXX); tar -xf - -C "$d" || { rm -rf "$d"; exit 1; }; echo; echo "$d"';

/**
 * The script that installs on the server. Its arguments are the uploaded directory, the prefix, the packages and the
 * sudo rule; an unwanted one is empty. It is joined into one line, because it passes through a login shell.
 */
const INSTALL = [
  'set -eu',
  'upload=$1 prefix=$2 packages=$3 rule=$4',
  `if [ -n "$packages" ]; then ${APT_INSTALL}; fi`,
  '[ -z "$upload" ] || sh "$upload/install.sh" --prefix "$prefix" "$upload/idunn.tar.gz" > /dev/null',
  '[ -n "$rule" ] || exit 0',
  // Replace special characters in the file's name, because sudo ignores a file whose name has a dot.
  'file=/etc/sudoers.d/idunn-$(printf %s "${rule%% *}" | tr -c "[:alnum:]" _)',
  '(umask 337; printf "%s\\n" "$rule" > "$file.new")',
  'visudo -cqf "$file.new"',
  'mv "$file.new" "$file"',
].join('; ');

/**
 * The script that runs the uploaded Idunn without replacing the installed one. Its first argument is the uploaded
 * directory, and the others are passed to Idunn.
 */
const TRIAL = [
  'set -eu',
  'upload=$1 prefix=$1/trial',
  'shift',
  `trap 'rm -rf "$prefix"' EXIT`,
  'sh "$upload/install.sh" --prefix "$prefix" "$upload/idunn.tar.gz" > /dev/null',
  '"$prefix/bin/idunn" "$@"',
].join('; ');

export interface ServerInstall {
  readonly destination: SshDestination;
  readonly plan: InstallPlan;
  /** An archive on this machine. The default is made from this command. */
  readonly archive: string | undefined;
  readonly say: (line: string) => void;
}

export interface Uploaded {
  /** Runs the uploaded Idunn with the bridge's privileges. A failing exit code is returned as a result. */
  tryCommand(words: readonly string[]): Promise<Answer<SshEnd>>;
  /** Carries out the plan. It can be repeated. */
  install(): Promise<Answer<null>>;
}

/** Uploads the command if the plan needs it, runs `work`, and deletes the upload. */
export async function withUpload<T>(
  environment: Environment,
  request: ServerInstall,
  work: (uploaded: Uploaded) => Promise<Answer<T>>,
): Promise<Answer<T>> {
  const { destination, plan, say } = request;
  const sudoNeedsPassword = plan.privilege === 'sudo-with-password';
  if (sudoNeedsPassword && environment.isUnattended?.() === true) {
    const remedy = 'Run this on a terminal, where sudo can ask, or log in as root.';
    return decline('host-sudo-refused', `sudo on ${destination.host.url} wants a password`, { remedy });
  }

  const uploaded = plan.command ? await upload(environment, request, plan.command.architecture) : answered('');
  if (!uploaded.ok) return uploaded;
  const run = (script: string, words: readonly string[], isRoot: boolean): Promise<Answer<SshEnd>> => {
    const sudo = isRoot ? ['sudo', ...(sudoNeedsPassword ? [] : ['-n'])] : [];
    const argv = [...sudo, 'sh', '-c', script, 'sh', uploaded.value, ...words];
    return runOverSsh(destination, argv, isRoot && sudoNeedsPassword ? 'terminal' : []);
  };

  try {
    return await work({
      async tryCommand(words) {
        const result = await run(TRIAL, words, destination.host.sudo && plan.privilege !== 'login');
        return result.ok && result.value.exitCode === SSH_FAILED ? failed(destination, 'check', result.value) : result;
      },
      async install() {
        say(`Installing ${[...plan.packages, ...(plan.command ? ['Idunn'] : [])].join(', ') || 'the rule'}…`);
        const words = [plan.command?.prefix ?? '', plan.packages.join(' '), plan.sudoRule ?? ''];
        const result = await run(INSTALL, words, plan.privilege !== 'login');
        if (!result.ok) return result;
        return result.value.exitCode === 0 ? answered(null) : failed(destination, 'installation', result.value);
      },
    });
  } finally {
    if (uploaded.value !== '') await runOverSsh(destination, ['rm', '-rf', uploaded.value], []);
  }
}

function failed({ host }: SshDestination, step: string, end: SshEnd): Answer<never> {
  const { detail } = whyNoGreeting(host.url, end);
  return decline('server-install-failed', `the ${step} on ${host.url} failed`, detail === undefined ? {} : { detail });
}

/** Uploads the archive, its checksum and the installer. Returns their directory on the server. */
async function upload(
  environment: Environment,
  { destination, archive, say }: ServerInstall,
  architecture: Architecture,
): Promise<Answer<string>> {
  const workDirectory = await mkdtemp(join(tmpdir(), 'idunn-archive-'));
  try {
    if (archive === undefined) say(`Packing Idunn for linux-${architecture}…`);
    const packed =
      archive === undefined
        ? await makeArchive({ root: ownPackage(), architecture, into: workDirectory })
        : answered({ archive: resolve(environment.directory, archive) });
    if (!packed.ok) return packed;

    const file = packed.value.archive;
    const needed = [file, `${file}.sha256`, join(dirname(file), 'install.sh')] as const;
    const missing = needed.find((path) => !existsSync(path));
    if (missing !== undefined) {
      const remedy =
        'Name an archive with its .sha256 and install.sh beside it, as npm run archive makes. Or name none.';
      return decline('package-unusable', `There is no file ${missing}.`, { remedy });
    }

    if (archive !== undefined) await copyFile(needed[2], join(workDirectory, 'install.sh'));
    await symlink(file, join(workDirectory, 'idunn.tar.gz'));
    await copyFile(`${file}.sha256`, join(workDirectory, 'idunn.tar.gz.sha256'));
    say('Uploading it…');
    const tar = spawn('tar', ['-chf', '-', '-C', workDirectory, 'install.sh', 'idunn.tar.gz', 'idunn.tar.gz.sha256']);
    // A failure of the local tar needs no handler, because the server's tar then fails on its empty input.
    const result = await runOverSsh(destination, ['sh', '-c', RECEIVE], tar.on('error', () => undefined).stdout);
    if (!result.ok) return result;
    const directory = /^\/var\/tmp\/idunn-upload\.\w+$/m.exec(result.value.out)?.[0];
    return directory === undefined ? failed(destination, 'upload', result.value) : answered(directory);
  } finally {
    await removeTree(workDirectory);
  }
}
