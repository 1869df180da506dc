// Says how each command reaches a server: it calls the API from here, runs on the server, or is refused.

import type { RefusalAnswer } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import { catalogue, SERVER_STORE_KINDS } from '@idunn/kernel';
import { destinationOf, type SshHost } from './host.ts';

/** Commands that need only the daemon's API or the user's own files. Unlisted commands are refused. */
const REMOTE: ReadonlySet<string> = new Set(
  [
    ['up', 'plan', 'rollback', 'release list', 'restart', 'down', 'remove', 'takeover', 'cancel', 'expire'],
    ['status', 'history', 'logs', 'inspect', 'verify', 'incidents', 'exec', 'job list', 'job run', 'backup', 'restore'],
    ['secret set', 'secret import', 'secret list', 'secret rotate', 'secret remove', 'secret keygen'],
    ['set', 'keygen', 'list', 'remove'].map((verb) => `secret git ${verb}`),
    ['env set', 'env unset', 'env list', 'maintenance on', 'maintenance off', 'webhook', 'edit'],
    ['domain add', 'domain list', 'domain remove', 'domain allow', 'domain login', 'password set', 'password remove'],
    ['job add', 'job remove'],
    ['search', 'login', 'diff', 'update'].map((verb) => `catalogue ${verb}`),
    ['preview up', 'preview list', 'preview reset', 'preview down'],
    ['ladder add', 'ladder promote', 'ladder copy', 'ladder show', 'ladder graph', 'ladder check'],
    ['scale', 'open', 'session list', 'session end', 'graph', 'prune'],
    SERVER_STORE_KINDS.map((kind) => `${kind} shell`),
    ['status', 'enable', 'disable', 'pause', 'resume', 'advance', 'abort', 'rollback'].map((verb) => `rollout ${verb}`),
    ['rollout split'],
    ['release show', 'release revoke', 'release retire', 'release admit', 'release push', 'release pull'],
    ['certificate list', 'certificate renew', 'machine add', 'machine list', 'machine remove'],
    ['region init', 'region join', 'region code', 'region policy', 'region ended', 'region leave', 'region dismiss'],
    ['offsite init', 'offsite list', 'offsite backup', 'notify add', 'notify list', 'notify test', 'notify remove'],
    ['dashboard domain', 'people invite', 'people list', 'people change', 'people link', 'people remove'],
    ['dashboard sso', 'people allow'],
    ['region add', 'region replace', 'drain', 'move', 'rebalance', 'update begin', 'region upgrade'],
    ['authorize', 'key list', 'key show', 'key create', 'key rotate', 'key authorizer', 'key publisher', 'completion'],
  ].flat(),
);

/** Commands that work on the server's files, and so run there. */
const ON_SERVER: ReadonlySet<string> = new Set(
  [
    ['init', 'try', 'add', 'setup', 'upgrade', 'doctor', 'access list', 'access remove'],
    SERVER_STORE_KINDS.map((kind) => `${kind} setup`),
    ['machine install', 'machine allow'],
    ['engage', 'clear', 'status'].flatMap((verb) => [`freeze ${verb}`, `hold ${verb}`]),
  ].flat(),
);

/** Commands and forms that concern no fleet, and so ignore the server that a repository remembers. */
export const isFleetless = (command: string, options: readonly string[]): boolean =>
  (/^(?:ladder|bundle) /.test(command) && !worksRemotely(command, options)) ||
  (/^(?:freeze|hold) /.test(command) && options.includes('store'));

export const runsOnServer = (command: string, options: readonly string[]): boolean =>
  ON_SERVER.has(command) && !isFleetless(command, options);

/** True for the forms of `offsite restore` that read their keys on this machine, and then run on the server. */
export const restoresRemotely = (command: string, options: readonly string[]): boolean =>
  command === 'offsite restore' && (options.includes('service') || options.includes('on'));

/** The options that work remotely, for commands whose other options name files on the server. */
const ONLY_WITH: Readonly<Record<string, readonly string[]>> = {
  backup: ['list', 'reason', 'to', 'verify', 'try', 'files', 'from'],
  restore: [
    'from',
    'at',
    'latest',
    'confirm',
    'withCode',
    'withParts',
    'fromService',
    'path',
    'missing',
    'beside',
    'reason',
    'operationId',
    'detach',
    'timeout',
    'plain',
  ],
  'offsite init': ['key', 'recipient', 'format', 'instanceRole', 'credentialsFile'],
  'region init': ['address', 'machine', 'name', 'instanceRole', 'autoScalingGroup'],
  'region join': ['address', 'machine', 'docker', 'yes'],
  'region replace': ['address', 'machine', 'timeout'],
  remove: ['confirm', 'withParts', 'deleteState', 'backup', 'reason', 'operationId', 'detach', 'timeout', 'plain'],
};

/** Whether a command, with the names of the options that it was given, runs here and uses the server's API. */
export const worksRemotely = (command: string, options: readonly string[]): boolean =>
  (REMOTE.has(command) || restoresRemotely(command, options)) &&
  !options.includes('ladder') &&
  options.every(
    (option) =>
      /^(?:ifGeneration|ifState|verbose|accept)$/.test(option) || (ONLY_WITH[command]?.includes(option) ?? true),
  );

export interface TypedCommand {
  readonly command: string;
  readonly argv: readonly string[];
  readonly host: SshHost;
  /** Where the server's address came from. */
  readonly by: '--host' | 'IDUNN_HOST' | 'repository';
  readonly configuration: string | null;
  /** The value of IDUNN_FLEET, if `--fleet` is not given. */
  readonly fleet: string | null;
}

export function withoutHostOption(argv: readonly string[]): string[] {
  const optionsEnd = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const isHost = (word: string, at: number): boolean =>
    at < optionsEnd && (/^--host=(?:ssh[:+]|.*@)/i.test(word) || [at, at - 1].some((flag) => isHostFlag(argv, flag)));
  return argv.filter((word, at) => !isHost(word, at));
}

/** The refusal of a command that does not work through `--host`, with the line that runs it on the server. */
export function notRemote({ command, argv, host, configuration, fleet, by }: TypedCommand): RefusalAnswer {
  const words = withoutHostOption(argv);
  const idunn = host.sudo ? ['sudo', 'idunn'] : ['idunn'];
  const serverWords = [...idunn, ...(fleet === null ? [] : ['--fleet', fleet]), ...words];
  const line = sshLine(command, destinationOf(host, configuration), serverWords);
  const localHint = {
    '--host': '',
    IDUNN_HOST: ' If you meant this computer, unset IDUNN_HOST.',
    repository: ' If you meant this computer, add --fleet DIRECTORY.',
  }[by];
  return {
    code: 'command-not-remote',
    reason:
      `this form of idunn ${command} works on the files of the machine that it runs on; ` +
      `nothing was done.${localHint}`,
    remedy: `${hintOnFiles(command, words)}Run it on the server: ${line}`,
  };
}

/** Says what to do about files on this machine, which the command would not find on the server. */
function hintOnFiles(command: string, words: readonly string[]): string {
  const has = (option: string): boolean => words.some((word) => word.split('=')[0] === option);
  if (has('--ca-file')) return 'Copy the files that the command names to the server, and use their paths there. ';
  if (command === 'offsite restore') return 'If the key’s file is here, add --on USER@SERVER. Otherwise: ';
  if (has('--credentials-file'))
    return 'If the key’s file is here, give it as < FILE in place of the option. Otherwise: ';
  return has('--to') ? 'The path after --to must be one on the server. ' : '';
}

/**
 * The line that runs `words` on the server. `offsite fetch` gets its key file from this machine through standard input,
 * so that the server never stores the key. That line asks for no terminal, which would echo the key.
 */
function sshLine(command: string, destination: readonly string[], words: readonly string[]): string {
  const split = words.flatMap((word) => (word.startsWith('--key=') ? ['--key', word.slice('--key='.length)] : word));
  const fileAt = split.lastIndexOf('--key') + 1;
  const keyFile = command === 'offsite fetch' && fileAt > 0 ? split[fileAt] : undefined;
  if (keyFile === undefined) return `${shellLine(['ssh', '-t', ...destination])} ${quoteAsOneWord(shellLine(words))}`;
  const serverCommand = shellLine(split.with(fileAt, '/dev/stdin'));
  return `${shellLine(['ssh', ...destination])} ${quoteAsOneWord(serverCommand)} < ${shellLine([keyFile])}`;
}

/** Quotes a line for the shell. Prefers double quotes where they are safe, as nested single quotes are hard to read. */
const quoteAsOneWord = (line: string): string => (/^[^"$`\\!]*$/.test(line) ? `"${line}"` : shellLine([line]));

const isHostFlag = (argv: readonly string[], at: number): boolean =>
  argv[at] === '--host' && /^ssh[:+]|@/i.test(argv[at + 1] ?? '');

/** Commands that have a form which needs only the user's own files, and no fleet. */
const PERSONAL: ReadonlySet<string> = new Set([
  'completion',
  'authorize',
  'key show',
  'key authorizer',
  'key publisher',
]);

export function noServer(): RefusalAnswer {
  const { reason, remedy } = catalogue['linux-required'];
  return { code: 'linux-required', reason, remedy };
}

/** The refusal of a command without `--host` on a machine that is not Linux; `null` if it may work there. */
export function needsLinux(command: string, options: readonly string[], argv: readonly string[]): RefusalAnswer | null {
  if (PERSONAL.has(command)) return null;
  if (worksRemotely(command, options) || runsOnServer(command, options)) return noServer();
  const reason = `This form of idunn ${command} works on the machine that it runs on, and that must be Linux.`;
  const line = sshLine(command, ['USER@SERVER'], ['idunn', ...argv]);
  const remedy = `${hintOnFiles(command, argv)}Run it on your server: ${line}`;
  return { ...noServer(), reason, remedy };
}
