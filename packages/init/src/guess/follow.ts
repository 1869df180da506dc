import { posix } from 'node:path';
import { type Facts, isTracked, textOf } from '../facts.ts';
import { stacksOf } from '../stacks/index.ts';
import type { Follow } from '../stacks/stack.ts';
import { withoutBuilds } from './build-commands.ts';
import { interpreted, isInterpreter } from './interpreted.ts';
import { manifestOf } from './manifest.ts';
import { shellLine } from './shell-line.ts';
import { type CommandLine, plainWords } from './split-command.ts';
import { startScript } from './start-script.ts';
import { relative, START_DEFAULTS, type Started } from './started.ts';
import { unwrapped } from './unwrap.ts';

/** How deeply scripts may start other scripts. */
const DEPTH = 8;

/** Follows a command through npm and shell scripts to the program. `null` if it cannot be followed. */
export function startedBy(facts: Facts, { argv, variables }: CommandLine, depth = 0): Started | null {
  if (!argv[0] || depth > DEPTH) return null;
  const deeper = (line: CommandLine): Started | null => startedBy(facts, line, depth + 1);
  const started = resolveCommand(facts, argv, deeper);
  return started === null ? null : { ...started, variables: [...variables, ...started.variables] };
}

/** Like `startedBy`, for a shell line from `file`. */
export const startedByLine = (facts: Facts, command: string, file: string): Started | null =>
  followLine(facts, command, file, (line) => startedBy(facts, line));

function followLine(facts: Facts, command: string, file: string, follow: Follow): Started | null {
  const { line: rest, builds } = withoutBuilds(command);
  const line = plainWords(rest);
  const started = line === null ? shellLine(facts, rest, file, follow) : follow(line);
  return started && { ...started, builds: [...builds, ...(started.builds ?? [])] };
}

function resolveCommand(facts: Facts, argv: readonly string[], follow: Follow): Started | null {
  const inner = unwrapped(facts, argv);
  if (inner === 'unknown') return null;
  if (typeof inner === 'object' && inner !== null) {
    return 'script' in inner ? followLine(facts, inner.script, 'package.json', follow) : follow(inner);
  }
  for (const stack of stacksOf(facts)) {
    const byStack = stack.resolve?.(facts, argv, follow) ?? null;
    if (byStack !== null) return byStack;
  }
  const [program = '', ...rest] = argv;
  const started = programOf(facts, program, rest);
  return started === null ? null : startScript(facts, started, follow);
}

function programOf(facts: Facts, program: string, rest: readonly string[]): Started | null {
  const path = relative(program);
  if (isTracked(facts, path)) return fromCommittedFile(facts, path, rest);
  if (isInterpreter(program)) return interpreted(facts, program, rest);
  if (path.startsWith(NPM_BIN)) return fromNpm(facts, path.slice(NPM_BIN.length), rest);
  if (program.includes('/')) return program.startsWith('/') ? null : binary(path, rest);
  if (SYSTEM_COMMANDS.has(program)) return null;
  if (mayComeFromNpm(facts, program)) return fromNpm(facts, program, rest);
  return interpreted(facts, program, rest);
}

/**
 * A committed file that is executed. A script runs under the interpreter in its shebang line, which the binding then
 * pins.
 */
function fromCommittedFile(facts: Facts, path: string, args: readonly string[]): Started | null {
  const [, line] = /^#![ \t]*(.*)/.exec(textOf(facts, path) ?? '') ?? [];
  if (line === undefined) return binary(path, args);
  const [first = '', ...shebangArgs] = line.trim().split(/\s+/);
  const interpreterWords = first.endsWith('/env')
    ? shebangArgs.filter((word) => word !== '-S')
    : [first.replace(/^.*\//, ''), ...shebangArgs];
  const [interpreter = '', ...flags] = interpreterWords;
  return interpreted(facts, interpreter, [...flags, path, ...args]);
}

/** A binary that is sealed together with the files next to it. */
const binary = (path: string, args: readonly string[]): Started => ({
  ...START_DEFAULTS,
  service: { artifact: 'app', path, interpreter: null },
  args,
  language: null,
});

/** The directory where npm links the programs of dependencies. They are Node scripts. */
const NPM_BIN = 'node_modules/.bin/';

/** Shell builtins and system tools, which no npm package provides. A line that ends in one is run unchanged. */
const SYSTEM_COMMANDS: ReadonlySet<string> = new Set(
  (
    ': . [ cd echo eval exit export false kill printf pwd set test trap true unset wait awk cat chmod cp curl date ' +
    'find git grep ln ls make mkdir mv mysql psql redis-cli rm rsync sed sleep sqlite3 tail tar tee touch wget'
  ).split(' '),
);

/** Any dependency may provide the program, because a package's programs are unknown until it is installed. */
function mayComeFromNpm(facts: Facts, program: string): boolean {
  const { dependencies = {}, devDependencies = {} } = manifestOf(facts) ?? {};
  return Object.keys(dependencies).length > 0 || Object.hasOwn(devDependencies, program);
}

/**
 * The file of a program whose package is in the repository. Its link may be a wrapper script from the package manager.
 */
function localProgram(facts: Facts, name: string): string | null {
  const place = /^(?:file|link):(.+)$/.exec(String(manifestOf(facts)?.dependencies?.[name]))?.[1];
  const bin = place === undefined ? undefined : manifestOf(facts, place)?.bin;
  const file: unknown = typeof bin === 'object' && bin !== null ? Reflect.get(bin, name) : bin;
  return typeof file === 'string' ? posix.join('node_modules', name, file) : null;
}

const fromNpm = (facts: Facts, name: string, args: readonly string[]): Started => ({
  ...START_DEFAULTS,
  service: { artifact: 'app', path: localProgram(facts, name) ?? `${NPM_BIN}${name}`, interpreter: 'node' },
  args,
  language: 'node',
  several: `it is unknown whether ${name} starts other processes`,
  brought: name,
});
