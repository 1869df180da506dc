import { type Facts, isTracked, textOf } from '../facts.ts';
import { interpreted, isInterpreter } from './interpreted.ts';
import { manifestOf } from './manifest.ts';
import type { CommandLine } from './plain-words.ts';
import { needed } from './requirements.ts';
import { startScript } from './start-script.ts';
import { ALONE, preforks, relative, type Started } from './started.ts';
import { unwrapped } from './unwrap.ts';

/** Scripts that start scripts. */
const DEPTH = 8;

/** Follows a command through scripts of npm and of the shell to the program; `null` where it cannot be followed. */
export function startedBy(facts: Facts, { argv, variables }: CommandLine, depth = 0): Started | null {
  const [program = '', ...rest] = argv;
  if (program === '' || depth > DEPTH) return null;
  const deeper = (line: CommandLine): Started | null => startedBy(facts, line, depth + 1);
  const inner = unwrapped(facts, argv);
  if (inner === 'shell') return null;
  const found = inner === null ? programOf(facts, program, rest) : deeper(inner);
  if (found === null) return null;
  const whole = inner === null ? startScript(facts, found, deeper) : found;
  return { ...whole, variables: [...variables, ...whole.variables] };
}

function programOf(facts: Facts, program: string, rest: readonly string[]): Started | null {
  const path = relative(program);
  if (isTracked(facts, path)) return executed(facts, path, rest);
  if (isInterpreter(program)) return interpreted(facts, program, rest);
  if (path.startsWith(LINKS)) return fromNpm(path.slice(LINKS.length), rest);
  if (program.includes('/')) return program.startsWith('/') ? null : binary(path, rest);
  if (needed(facts).includes(PACKAGES[program] ?? program)) return fromPip(program, rest);
  if (Object.keys(manifestOf(facts)?.dependencies ?? {}).length > 0) return fromNpm(program, rest);
  return interpreted(facts, program, rest);
}

/** A committed file that is executed: a script by the program of its first line, which the binding then pins. */
function executed(facts: Facts, path: string, args: readonly string[]): Started | null {
  const [, line] = /^#![ \t]*(.*)/.exec(textOf(facts, path) ?? '') ?? [];
  if (line === undefined) return binary(path, args);
  const [first = '', ...own] = line.trim().split(/\s+/);
  const named = first.endsWith('/env') ? own.filter((word) => word !== '-S') : [first.replace(/^.*\//, ''), ...own];
  const [interpreter = '', ...flags] = named;
  return interpreted(facts, interpreter, [...flags, path, ...args]);
}

/** With the files beside it. */
const binary = (path: string, args: readonly string[]): Started => ({
  ...ALONE,
  service: { artifact: 'app', path, interpreter: null },
  args,
  language: null,
});

/** Where npm links to the programs of dependencies, which are files of Node's. */
const LINKS = 'node_modules/.bin/';

const fromNpm = (name: string, args: readonly string[]): Started => ({
  ...ALONE,
  service: { artifact: 'app', path: `${LINKS}${name}`, interpreter: 'node' },
  args,
  language: 'node',
  several: `it is unknown whether ${name} starts other processes`,
  brought: name,
});

/** Packages of Python whose program has another name. */
const PACKAGES: Readonly<Record<string, string>> = { 'waitress-serve': 'waitress', 'django-admin': 'django' };

const fromPip = (name: string, args: readonly string[]): Started => ({
  ...ALONE,
  service: { artifact: 'app', path: `packages/bin/${name}`, interpreter: 'python3' },
  args,
  language: 'python',
  several: preforks(name, args),
});
