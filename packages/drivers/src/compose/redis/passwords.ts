// Lists the passwords that a container's settings may give its server. The server itself says which one is right.
import { posix } from 'node:path';

/** The `Config` of a container. */
export interface ContainerSettings {
  readonly Env?: readonly string[] | null | undefined;
  readonly Entrypoint?: readonly string[] | null | undefined;
  readonly Cmd?: readonly string[] | null | undefined;
}

/** Reads a file of the container. A file that cannot be read is empty. */
type ReadFile = (path: string) => Promise<string>;

/** The files that redis-stack and Bitnami's images read although no command names them. */
const USUAL_FILES = ['/redis-stack.conf', '/opt/bitnami/redis/etc/redis.conf', '/opt/bitnami/valkey/etc/valkey.conf'];
const FILES_LIMIT = 12;
const PASSWORD_VARIABLE = /^(?:REDIS|VALKEY)\w*_(?:PASSWORD|PASS|AUTH)$/;
const WORD = String.raw`"(?:[^"\\]|\\.)*"|'[^']*'|\S+`;
/** `requirepass`, or the password of the default user in an access control list. */
const SETTING = new RegExp(String.raw`requirepass\s+(${WORD})|user\s+default\s[^\n>]*>(\S+)`, 'gi');

/** Yields the likely passwords first, and reads a file only once the earlier ones have failed. */
export async function* passwordsOf(settings: ContainerSettings, read: ReadFile): AsyncGenerator<string> {
  const command = [...(settings.Entrypoint ?? []), ...(settings.Cmd ?? [])];
  const variables = new Map((settings.Env ?? []).map((line) => [line.replace(/=.*/s, ''), line.replace(/^.*?=/, '')]));
  const expanded = (word: string): string =>
    word.replaceAll(/\$\{(\w+)[^}]*\}|\$(\w+)/g, (all, braced, bare) => variables.get(braced ?? bare) ?? all);
  const passwordsIn = (text: string): readonly string[] =>
    [...text.matchAll(SETTING)].flatMap(([, word, inList = '']) => {
      const password = word === undefined ? inList : unquoted(word);
      return [expanded(password), password];
    });
  // A variable such as REDIS_ARGS holds further options.
  const options = [command.join(' '), ...variables.values()].join('\n');

  yield* command.filter((_, at) => command[at - 1] === '--requirepass');
  yield* passwordsIn(options);
  yield* [...variables].flatMap(([name, value]) => (PASSWORD_VARIABLE.test(name) ? [value] : []));

  const secrets = [
    ...[...variables].flatMap(([name, value]) => (/^(?:REDIS|VALKEY)\w*PASS\w*_FILE$/.test(name) ? [value] : [])),
    ...[...options.matchAll(/\$\((?:cat\s|<)\s*([^\s)]+)/g)].map(([, word = '']) => expanded(unquoted(word))),
  ];
  for (const path of secrets.slice(0, FILES_LIMIT)) yield (await read(path)).trim();

  const files = new Set([...filesIn(options), ...USUAL_FILES]);
  for (const path of files) {
    const text = (await read(path)).replaceAll(/^\s*#.*/gm, '');
    yield* passwordsIn(text).toReversed();
    for (const other of filesIn(text)) if (files.size < FILES_LIMIT) files.add(other);
  }
}

/** The settings files and start scripts that a text names. */
const filesIn = (text: string): readonly string[] =>
  (text.match(/[\w./-]+\.(?:conf|acl|sh)\b/g) ?? []).map(posix.normalize).slice(0, FILES_LIMIT);

function unquoted(word: string): string {
  if (/^'.*'$/s.test(word)) return word.slice(1, -1);
  return /^".*"$/s.test(word) ? word.slice(1, -1).replaceAll(/\\(.)/g, '$1') : word;
}
