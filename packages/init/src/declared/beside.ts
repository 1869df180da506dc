import { posix } from 'node:path';
import type { Facts } from '../facts.ts';
import { type DeclaredEntry, linesOf } from './entry.ts';
import { SUPERVISOR_FILES } from './files.ts';

/** A command that runs the app's own code, unlike one that prepares a container. */
export const RUNS_A_PROGRAM =
  /^(?:(?:\S*\/)?(?:python3?|node|np[mx]|yarn|pnpm|bundle|flask|celery|rq|uv|poetry|manage\.py)|(?:\.\/)?bin\/\w+) /;
const SETS_UP = /migrat|seed|\b(?:db|init|setup|upgrade|loaddata|bootstrap)\b|initial|init_?db/i;
const SERVES = /gunicorn|uvicorn|daphne|puma|uwsgi|server|\b(?:start|serve|PORT|port|(?:app|index|main)\.\w+$)\b/;

/** The lines of the entry scripts that run at every start. An indented one depends on a condition. */
const certain = ({ scripts }: DeclaredEntry): readonly string[] =>
  scripts.flatMap((script) => linesOf(script).filter((line) => `\n${script.text}`.includes(`\n${line}`)));

/** What the entry scripts run before the server to migrate and fill the database, in their order. */
export function setupOf(entry: DeclaredEntry): readonly string[] {
  const isSetup = (line: string): boolean =>
    RUNS_A_PROGRAM.test(line) && SETS_UP.test(line) && !/[$&|;<>`]/.test(line) && line !== entry.command;
  const lines = certain(entry).filter((line) => line === entry.migration || isSetup(line));
  return entry.migration === undefined || lines.includes(entry.migration) ? lines : [entry.migration, ...lines];
}

/** The programs that uWSGI, supervisord or an entry script starts beside the server, by their commands. */
export function workersOf(facts: Facts, entry: DeclaredEntry): readonly (readonly [name: string, command: string])[] {
  const run = [entry.command, ...entry.scripts.flatMap(linesOf)].join('\n');
  const supervised = facts.texts
    .filter(({ path }) => SUPERVISOR_FILES.test(path) && run.includes(posix.basename(path)))
    .flatMap(({ text }) => [
      ...text.replaceAll(/^(?:if|for)\b[^]*?^end(?:if|for)\b/gm, '').matchAll(/^attach-daemon *= *(.+)/gm),
      ...text
        .split(/^(?=\[)/m)
        .filter((section) => !/^autostart *= *false/m.test(section))
        .flatMap((section) => [...section.matchAll(/^command *= *(.+)/gm)]),
    ])
    .map(([, command = '']) => command.trim());
  const background = certain(entry).flatMap((line) => /^(?:nohup )?(.*[^&\s]) *&$/.exec(line)?.[1] ?? []);
  const commands = [...new Set([...supervised, ...background])].filter(
    (one) => RUNS_A_PROGRAM.test(one) && (/celery|worker/.test(one) || !SERVES.test(one)) && !/%\(|migrat/.test(one),
  );
  const names = commands.map(
    (one) => /([a-z][\w-]*)(?:\.\w+)?$/i.exec(one.replaceAll(/ -\S+(?: [^-\s]\S*)?/g, ''))?.[1],
  );
  return commands.map((one, at) => [names.indexOf(names[at]) === at ? (names[at] ?? 'worker') : `worker-${at}`, one]);
}
