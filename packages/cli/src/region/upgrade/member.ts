import { spawn } from 'node:child_process';
import { createReadStream } from 'node:fs';
import { type Answer, answered, type Client, type Problem, type Upgrade } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import { decline } from '@idunn/install/system';
import { type NewPackage, NPM_INSTALL } from '@idunn/install/upgrade';
import { jsonOf } from '../../remote/greeting.ts';
import { type SshDestination, sshWords } from '../../remote/ssh.ts';
import { endOfShell } from '../../server/shell.ts';

/** A member of the region, and the way to its fleet. */
export interface ReachedMember {
  readonly name: string;
  readonly client: Pick<Client, 'region'>;
  /** The fleet's directory on the member. */
  readonly fleet: string;
  /** `null` for this machine. */
  readonly ssh: SshDestination | null;
}

const UPGRADE = 'PATH="$PATH:$HOME/.local/bin" exec idunn upgrade --json "$@"';

/**
 * Arguments: the fleet, the package or `-` for standard input, and `install` or `check`. The check comes first, so that
 * a package for another kind of machine never replaces the command. It is one line, for the sake of login shells.
 */
const PREPARE = [
  'set -eu',
  'PATH="$PATH:$HOME/.local/bin" package=$2',
  'command=$(readlink -f "$(command -v idunn)" || true)',
  'prefix=$(echo "$command" | sed -n s,/lib/node_modules/idunn/bin/idunn,,p)',
  '[ -n "$prefix" ] || { echo "Neither install.sh nor npm installed this idunn. Replace it yourself, and name no package." >&2; exit 1; }',
  'work=$(mktemp -d)',
  `trap 'rm -r "$work"' EXIT`,
  "trap '' PIPE",
  'if [ "$package" = - ]; then package=$work/idunn.tgz; cat > "$package"; fi',
  'answer=$(idunn upgrade --json --check --fleet "$1" -- "$package") || [ $? = 4 ] || { printf %s "$answer"; exit 1; }',
  'if [ "$3" = check ]; then :',
  // Use the installer inside a package file. A package older than 0.2.0 has none, and is installed by npm.
  'elif [ "$2" = - ] && tar -xzOf "$package" package/dist/install.sh > "$work/install.sh" 2>/dev/null',
  'then sha256sum "$package" > "$package.sha256"',
  'sh "$work/install.sh" --prefix "$prefix" "$package" >&2',
  `else npm ${NPM_INSTALL.join(' ')} --loglevel error --prefix "$prefix" -- "$package" >&2`,
  'fi',
  'printf %s "$answer"',
].join('; ');

const SHOWN_LINES = 20;

/** Runs `idunn upgrade` with the command that is installed on the member. */
export const upgradeOn = (member: ReachedMember, words: readonly string[]): Promise<Answer<Upgrade>> =>
  runOn(member, UPGRADE, ['--fleet', member.fleet, ...words], null);

/** Checks the member's fleet with the new package. `install` then installs its command, which stops nothing. */
export const prepareOn = (member: ReachedMember, from: NewPackage, then: 'install' | 'check') =>
  'file' in from
    ? runOn(member, PREPARE, [member.fleet, '-', then], from.file)
    : runOn(member, PREPARE, [member.fleet, from.address, then], null);

/** The script has no terminal, so it runs to its end if this command is interrupted. */
async function runOn(
  { ssh }: ReachedMember,
  script: string,
  words: readonly string[],
  input: string | null,
): Promise<Answer<Upgrade>> {
  const shell = ['-c', script, 'sh', ...words];
  const child =
    ssh === null
      ? spawn('sh', shell, { detached: true })
      : spawn('ssh', [...sshWords(ssh), shellLine([...(ssh.host.sudo ? ['sudo', '-n'] : []), 'sh', ...shell])]);
  const { exitCode, out, err } = await endOfShell(child, input === null ? [] : createReadStream(input));
  // A login script may have printed something before the answer.
  const answer = jsonOf(/\{"schema":.*/.exec(out)?.[0] ?? '') as Upgrade | Problem | undefined;
  if (answer?.schema === 'idunn.upgrade/v1') return answered(answer);
  if (answer !== undefined) return { ok: false, refusal: answer.refusal };
  const detail = { lastOutput: `${out}\n${err}`.trim().split('\n').slice(-SHOWN_LINES) };
  return decline('member-upgrade-failed', `The step ended without a result (${String(exitCode)}).`, { detail });
}
