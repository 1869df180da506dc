import { parseOrigin } from '@idunn/config';
import { ON_WINDOWS, windowsDirectory, withWindowsVariables } from '@idunn/kernel';

/** A path that does not exist and that no ordinary user can create. On Windows, anybody could create `C:\dev`. */
export const NOWHERE = ON_WINDOWS ? `${windowsDirectory()}\\nonexistent` : '/nonexistent';

const FAILS = ON_WINDOWS ? NOWHERE : '/bin/false';

/** How git is always called: nothing of the user's or the system's configuration, no hooks, no filters, no prompt. */
const CONFIGURATION = [
  'core.autocrlf=false',
  'core.eol=lf',
  `core.hooksPath=${ON_WINDOWS ? NOWHERE : '/dev/null'}`,
  'core.attributesFile=/dev/null',
  'core.fsmonitor=false',
  'credential.helper=',
  `core.sshCommand=${FAILS}`,
  'fetch.recurseSubmodules=false',
  // Ignore the commit graph, which is derived data and could disagree with the commits.
  'core.commitGraph=false',
  'fetch.writeCommitGraph=false',
  // Larger files are streamed instead of being held in memory.
  'core.bigFileThreshold=8m',
  'gc.auto=0',
  'maintenance.auto=false',
  'http.followRedirects=false',
  // Abort a transfer that stalls for 30 s.
  'http.lowSpeedLimit=1',
  'http.lowSpeedTime=30',
  'protocol.allow=never',
  ...(ON_WINDOWS ? ['core.longpaths=true'] : []),
] as const;

/** Git's protocol names. `ext` runs the ssh command that Idunn specifies. */
export type Transport = 'https' | 'ext' | 'file';

/** The one transport that git may use for an origin. */
export const transportOf = (origin: string): Transport =>
  origin.startsWith('https://') ? 'https' : parseOrigin(origin)?.transport === 'ssh' ? 'ext' : 'file';

/**
 * The arguments before a git subcommand. `gitDirectory` is a bare repository, or `null` outside one. `certificates` is
 * a PEM file to trust.
 */
export function gitArguments(
  gitDirectory: string | null,
  transport: Transport | null,
  certificates: string | null,
): readonly string[] {
  const allowed = transport === null ? [] : [`protocol.${transport}.allow=always`];
  const trusted = certificates === null ? [] : [`http.sslCAInfo=${certificates}`];
  return [
    '--no-pager',
    '--no-replace-objects',
    '--literal-pathspecs',
    ...[...CONFIGURATION, ...allowed, ...trusted].flatMap((setting) => ['-c', setting]),
    ...(gitDirectory === null ? [] : [`--git-dir=${gitDirectory}`]),
  ];
}

/** The whole environment of git; nothing is inherited. */
export const GIT_ENVIRONMENT: Readonly<Record<string, string>> = {
  ...(ON_WINDOWS ? withWindowsVariables({}) : { PATH: '/usr/local/bin:/usr/bin:/bin' }),
  LC_ALL: 'C',
  HOME: NOWHERE,
  GIT_CONFIG_NOSYSTEM: '1',
  GIT_CONFIG_GLOBAL: '/dev/null',
  GIT_ATTR_NOSYSTEM: '1',
  GIT_TERMINAL_PROMPT: '0',
  GIT_ASKPASS: FAILS,
  GIT_OPTIONAL_LOCKS: '0',
  GIT_NO_LAZY_FETCH: '1',
  // Neither a graft nor a replacement may override a commit's parents.
  GIT_GRAFT_FILE: `${NOWHERE}/grafts`,
  GIT_PROTOCOL_FROM_USER: '0',
};

/** Settings as variables of git's environment. */
export const settingVariables = (settings: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
  Object.fromEntries([
    ['GIT_CONFIG_COUNT', String(Object.keys(settings).length)],
    ...Object.entries(settings).flatMap(([key, value], at): [string, string][] => [
      [`GIT_CONFIG_KEY_${at}`, key],
      [`GIT_CONFIG_VALUE_${at}`, value],
    ]),
  ]);
