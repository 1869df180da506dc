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
  const whole = facts.outer?.facts ?? facts;
  const { calls: own, scripts, exported } = followShell(whole, line, known, directory);
  const programs = supervisedBy(whole, own.map(textOfCall).join('\n')).map(
    (one) => followShell(whole, one, [...known, ...exported], directory).calls,
  );
  const supervised = programs.flatMap((calls) => calls.slice(-1));
  const works = (text: string): boolean => /celery|worker(?![-\w])/.test(text) || !SERVES.test(text);
  const last = own.findLast(({ how }) => how !== 'background');
  const isSupervisor = last?.words[0]?.endsWith('supervisord') === true;
  const server =
    (isSupervisor ? supervised.find((one) => !works(textOfCall(one))) : undefined) ??
    (last?.how === 'exec' ? last : undefined) ??
    // A script may start its server in the background, and wait.
    own.findLast(
      (one) => one.how === 'background' && !works(textOfCall(one)) && !SERVES.test(last ? textOfCall(last) : ''),
    ) ??
    last;
  const earlier = programs.flatMap((calls) => calls.slice(0, -1)).map((one) => ({ ...one, script: scripts[0] }));
  const others = [...own, ...earlier].filter((one) => !server || textOfCall(one) !== textOfCall(server));
  const isClear =
    server !== undefined &&
    server.how !== 'piped' &&
    !others.some(({ script, how }) => script === undefined && how === 'piped') &&
    (server.isCertain || (server.how === 'exec' && others.every(({ how }) => how !== 'exec')));
  // Joins commands into one line. If they run in a subfolder of the repository, the line begins with a `cd`, so that
  // they find their files.
  const placed = (all: readonly ShellCall[]): string => {
    const parts = (all[0]?.directory ?? '').split('/');
    const has = (folder: string): boolean =>
      all.some(({ words }) =>
        words.some((word) => word.includes('.') && facts.tracked.includes(posix.join(folder, word))),
      );
    const moved = posix.relative(directory, parts.join('/') || '/');
    const isEntered = facts.tracked.some((path) => path.startsWith(`${moved}/`));
    const folders = isEntered ? [moved] : has('.') ? [] : parts.map((_, at) => parts.slice(at + 1).join('/'));
    const folder = folders.find((one) => isEntered || (one !== '' && has(one)));
    const texts = all.map((one, at) => {
      const { firstRun } = one;
      if (!firstRun?.test || one === server) return textOfCall(one);
      const opens = all[at - 1]?.firstRun === firstRun ? '' : `(${firstRun.test} || (`;
      return `${opens}${byVariable(one)}${all[at + 1]?.firstRun === firstRun ? '' : '))'}`;
    });
    return [...(folder === undefined ? [] : [`cd ${folder}`]), ...texts].join(' && ');
  };
  // One command that is not portable disqualifies its whole first-run block. The block must run whole or not at all,
  // because its last command may be what marks the first run as done.
  for (const one of own) if (one.firstRun && !isPortable(one)) one.firstRun.test = null;
  const before = others.filter(
    ({ how, words, isCertain }) => (how === 'waits' || (how === 'exec' && isCertain)) && !words.some(isUnknown),
  );
  const always = (one: ShellCall): boolean => one.isCertain && !one.maySkip;
  const migrations = before.filter((one) => migrates(textOfCall(one)));
  const migration = migrations.find((one) => one.isCertain) ?? migrations.find((one) => !one.firstRun) ?? migrations[0];
  const setsUp = (text: string): boolean => RUNS_A_PROGRAM.test(text) && SETS_UP.test(text);
  const setup = before.filter(
    (one) =>
      one === migration ||
      (always(one) && migrations.includes(one)) ||
      (one.script && always(one) && setsUp(textOfCall(one))) ||
      (one.firstRun?.test && own.some(({ firstRun, words }) => firstRun === one.firstRun && words[0] !== 'mkdir')),
  );
  const inLine = before.filter((one) => one.script === undefined && one.isCertain && !setup.includes(one));
  const beside = [...supervised, ...others.filter(({ how }) => how === 'background')].filter((one) => one !== server);
  const workers = beside.filter((one) => {
    const text = textOfCall(one);
    return one.isCertain && RUNS_A_PROGRAM.test(text) && works(text) && !/\$…|migrat/.test(text);
  });
  const names = workers.map(
    (one) => /([a-z][\w-]*)(?:\.\w+)?$/i.exec(textOfCall(one).replaceAll(/ -\S+(?: [^-\s]\S*)?/g, ''))?.[1],
  );
  const lost = [...new Set([...others, ...beside])]
    .filter((one) => ![...setup, ...inLine, ...workers].includes(one))
    .filter(
      (one) =>
        (beside.includes(one) && one.words[0] !== '<') ||
        (one.firstRun && one.words[0] !== 'mkdir') ||
        RUNS_A_PROGRAM.test(textOfCall(one)) ||
        ['litestream', server?.words[0], posix.basename(server?.words[0] ?? '')].includes(one.words[0]),
    );
  return {
    command: isClear ? placed([...inLine, server]) : line,
    setup: setup.length === 0 ? [] : placed(setup).split(' && '),
    workers: workers.map((one, at) => [
      names.indexOf(names[at]) === at ? (names[at] ?? 'worker') : `worker-${at}`,
      placed([one]),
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
