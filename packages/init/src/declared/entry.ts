// Splits a container's start command and entry scripts into the server, the setup before it, and the workers.

import { posix } from 'node:path';
import { anyOf, type Facts, type SourceText } from '../facts.ts';
import { COMMAND_CHARACTERS } from '../guess/procfile.ts';
import { lineOf } from './documents.ts';
import { migrates, SUPERVISOR_FILES } from './files.ts';
import { followShell, type ShellCall } from './shell.ts';
import { isUnknown } from './shell-words.ts';

/** A command that runs the app's own code, unlike one that prepares a container. */
const RUNS_A_PROGRAM = anyOf(
  /^(?:\w+=\S* )*(?:\S*\/)?(?:python3?|node|np[mx]|yarn|pnpm|bundle|flask|celery|rq|uv|poetry|manage\.py) /,
  /^(?:\w+=\S* )*(?:\.\/)?bin\/\w+ /,
);
const SETS_UP = /migrat|seed|\b(?:db|init|setup|upgrade|loaddata|bootstrap)\b|initial|init_?db/i;
const SERVES = /gunicorn|uvicorn|daphne|puma|uwsgi|server|\b(?:start|serve|PORT|port|(?:app|index|main)\.\w+$)\b/;

/** A container's command, taken apart. */
export interface DeclaredEntry {
  /**
   * The server's command, without wrappers and entry scripts. It is the original line if only running that would show
   * which server it starts.
   */
  readonly command: string;
  /** What runs before the server to migrate and fill the database, in its order. */
  readonly setup: readonly string[];
  /** What uWSGI, supervisord or a script starts beside the server. */
  readonly workers: readonly (readonly [name: string, command: string])[];
  readonly exported: readonly (readonly [name: string, value: string])[];
  /** The other commands that may matter to the app. */
  readonly lost: readonly string[];
  readonly scripts: readonly SourceText[];
}

const textOfCall = ({ words }: ShellCall): string =>
  words
    .map((word) => {
      const [, name = '', value = word] = /^(\w+=)(.+)/.exec(word) ?? [];
      return name + (value.includes('$') ? `"${value.replaceAll('$?', '$…')}"` : lineOf([value]));
    })
    .join(' ');

/** The text of a command in a first-run block. The image's path is replaced by the variable that the block tests. */
const byVariable = (call: ShellCall, [name, value] = call.firstRun?.variable ?? ['', '']): string =>
  textOfCall(call).replaceAll(` ${value}`, () => ` "$${name}"`);
/**
 * Whether a command also works outside the image: it runs in the foreground, and has no unknown word or absolute path.
 */
const isPortable = (call: ShellCall): boolean =>
  call.how === 'waits' &&
  !call.words.some(isUnknown) &&
  !/[ =']\//.test(byVariable(call)) &&
  (RUNS_A_PROGRAM.test(textOfCall(call)) || /^(?:git|mkdir|touch)$/.test(call.words[0] ?? ''));

export function entryOf(
  facts: Facts,
  line: string,
  known: readonly (readonly [string, string])[] = [],
  directory = '/',
): DeclaredEntry {
  const repository = facts.outer?.facts ?? facts;
  const { calls: directCalls, scripts, exported } = followShell(repository, line, known, directory);
  const programs = supervisedBy(repository, directCalls.map(textOfCall).join('\n')).map(
    (command) => followShell(repository, command, [...known, ...exported], directory).calls,
  );
  const supervised = programs.flatMap((calls) => calls.slice(-1));

  const looksLikeWorker = (text: string): boolean => /celery|worker(?![-\w])/.test(text) || !SERVES.test(text);
  const lastForeground = directCalls.findLast(({ how }) => how !== 'background');
  const isSupervisor = lastForeground?.words[0]?.endsWith('supervisord') === true;
  // The server is the first of these that exists: a program of supervisord that is no worker, a final `exec`, a server
  // in the background, and the last command in the foreground.
  const server =
    (isSupervisor ? supervised.find((call) => !looksLikeWorker(textOfCall(call))) : undefined) ??
    (lastForeground?.how === 'exec' ? lastForeground : undefined) ??
    // A script may start its server in the background, and wait.
    directCalls.findLast(
      (call) =>
        call.how === 'background' &&
        !looksLikeWorker(textOfCall(call)) &&
        !SERVES.test(lastForeground ? textOfCall(lastForeground) : ''),
    ) ??
    lastForeground;
  const supervisedSetup = programs
    .flatMap((calls) => calls.slice(0, -1))
    .map((call) => ({ ...call, script: scripts[0] }));
  const others = [...directCalls, ...supervisedSetup].filter(
    (call) => !server || textOfCall(call) !== textOfCall(server),
  );
  const isServerCertain =
    server !== undefined &&
    server.how !== 'piped' &&
    !others.some(({ script, how }) => script === undefined && how === 'piped') &&
    (server.isCertain || (server.how === 'exec' && others.every(({ how }) => how !== 'exec')));

  // Joins commands into one line. If they run in a subfolder of the repository, the line begins with a `cd`, so that
  // they find their files.
  const joinInFolder = (calls: readonly ShellCall[]): string => {
    const parts = (calls[0]?.directory ?? '').split('/');
    const hasNamedFile = (folder: string): boolean =>
      calls.some(({ words }) =>
        words.some((word) => word.includes('.') && facts.tracked.includes(posix.join(folder, word))),
      );
    const relativeFolder = posix.relative(directory, parts.join('/') || '/');
    const isEntered = facts.tracked.some((path) => path.startsWith(`${relativeFolder}/`));
    const folders = isEntered
      ? [relativeFolder]
      : hasNamedFile('.')
        ? []
        : parts.map((_, at) => parts.slice(at + 1).join('/'));
    const folder = folders.find((candidate) => isEntered || (candidate !== '' && hasNamedFile(candidate)));
    const texts = calls.map((call, at) => {
      const { firstRun } = call;
      if (!firstRun?.test || call === server) return textOfCall(call);
      const opens = calls[at - 1]?.firstRun === firstRun ? '' : `(${firstRun.test} || (`;
      return `${opens}${byVariable(call)}${calls[at + 1]?.firstRun === firstRun ? '' : '))'}`;
    });
    return [...(folder === undefined ? [] : [`cd ${folder}`]), ...texts].join(' && ');
  };

  // One command that is not portable disqualifies its whole first-run block. The block must run whole or not at all,
  // because its last command may be what marks the first run as done.
  for (const call of directCalls) if (call.firstRun && !isPortable(call)) call.firstRun.test = null;
  const beforeServer = others.filter(
    ({ how, words, isCertain }) => (how === 'waits' || (how === 'exec' && isCertain)) && !words.some(isUnknown),
  );
  const alwaysRuns = (call: ShellCall): boolean => call.isCertain && !call.maySkip;
  const migrations = beforeServer.filter((call) => migrates(textOfCall(call)));
  const migration =
    migrations.find((call) => call.isCertain) ?? migrations.find((call) => !call.firstRun) ?? migrations[0];
  const setsUp = (text: string): boolean => RUNS_A_PROGRAM.test(text) && SETS_UP.test(text);
  // The setup has the likeliest migration, the migrations and scripted setup commands that always run, and each
  // portable first-run block that does more than `mkdir`.
  const setup = beforeServer.filter(
    (call) =>
      call === migration ||
      (alwaysRuns(call) && migrations.includes(call)) ||
      (call.script && alwaysRuns(call) && setsUp(textOfCall(call))) ||
      (call.firstRun?.test &&
        directCalls.some(({ firstRun, words }) => firstRun === call.firstRun && words[0] !== 'mkdir')),
  );
  const keptInCommand = beforeServer.filter(
    (call) => call.script === undefined && call.isCertain && !setup.includes(call),
  );

  const besideServer = [...supervised, ...others.filter(({ how }) => how === 'background')].filter(
    (call) => call !== server,
  );
  const workers = besideServer.filter((call) => {
    const text = textOfCall(call);
    return call.isCertain && RUNS_A_PROGRAM.test(text) && looksLikeWorker(text) && !/\$…|migrat/.test(text);
  });
  // A worker is named after the last word of its command, without options and file extension.
  const workerNames = workers.map(
    (call) => /([a-z][\w-]*)(?:\.\w+)?$/i.exec(textOfCall(call).replaceAll(/ -\S+(?: [^-\s]\S*)?/g, ''))?.[1],
  );

  const lost = [...new Set([...others, ...besideServer])]
    .filter((call) => ![...setup, ...keptInCommand, ...workers].includes(call))
    .filter(
      (call) =>
        (besideServer.includes(call) && call.words[0] !== '<') ||
        (call.firstRun && call.words[0] !== 'mkdir') ||
        RUNS_A_PROGRAM.test(textOfCall(call)) ||
        ['litestream', server?.words[0], posix.basename(server?.words[0] ?? '')].includes(call.words[0]),
    );

  return {
    command: isServerCertain ? joinInFolder([...keptInCommand, server]) : line,
    setup: setup.length === 0 ? [] : joinInFolder(setup).split(' && '),
    workers: workers.map((call, at) => [
      workerNames.indexOf(workerNames[at]) === at ? (workerNames[at] ?? 'worker') : `worker-${at}`,
      joinInFolder([call]),
    ]),
    exported: [...exported].filter(([, value]) => !value.includes('$')),
    lost: [...new Set(lost.map(textOfCall))],
    scripts,
  };
}

/** The commands in the settings of uWSGI or supervisord, unless a condition guards them. */
const supervisedBy = ({ texts }: Facts, run: string): readonly string[] =>
  texts
    .filter(({ path }) => SUPERVISOR_FILES.test(path))
    .filter(
      ({ path }) =>
        run.includes(posix.basename(path)) || (/supervisord(?: -n)?$/.test(run) && path.endsWith('supervisord.conf')),
    )
    .flatMap(({ text }) => [
      ...text.replaceAll(/^(?:if|for)\b[^]*?^end(?:if|for)\b/gm, '').matchAll(/^attach-daemon *= *(.+)/gm),
      ...text
        .split(/^(?=\[)/m)
        .filter((section) => !/^autostart *= *false/m.test(section))
        .flatMap((section) => [...section.matchAll(/^command *= *(.+)/gm)]),
    ])
    .map(([, command = '']) => command.replaceAll(/%\((?:ENV_)?(\w+)\)\w+/g, '$${$1}'));

export const linesOf = ({ text }: SourceText): readonly string[] =>
  text
    .replaceAll(/\\\r?\n/g, ' ')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => /^[^#]/.test(line) && line.length <= COMMAND_CHARACTERS);
