import { type Facts, isTracked, textOf } from '../facts.ts';
import type { Doubt, Language, ProposedLaunch } from '../model.ts';
import type { CommandLine } from './split-command.ts';

export interface BuildCommand {
  readonly command: string;
  /** A `;` follows the command, so the shell would ignore its failure. */
  readonly mayFail: boolean;
}

/** What a command line starts, as a recipe declares it. */
export interface Started {
  readonly service: ProposedLaunch['service'];
  /** May contain placeholders such as `{port}`. */
  readonly args: readonly string[];
  readonly variables: CommandLine['variables'];
  /** The language whose packages must be installed first. */
  readonly language: Language | null;
  /** The evidence that the app runs as several processes, or `null`. */
  readonly several: string | null;
  /** The package that provides the program, if the repository itself has none. */
  readonly brought: string | null;
  readonly doubts: readonly Doubt[];
  /** Commands that were moved from the start line into the build. */
  readonly builds?: readonly BuildCommand[];
}

/** The defaults of `Started` for a single process from the repository itself. */
export const START_DEFAULTS = { variables: [], several: null, brought: null, doubts: [] } as const;

export const relative = (path: string): string => path.replace(/^\.\//, '');

/** True for a file that is committed, or whose path suggests a build output. */
export const isThere = (facts: Facts, path: string): boolean =>
  isTracked(facts, path) ||
  BUILT.test(path) ||
  path.startsWith(`${OUT_DIR.exec(textOf(facts, 'tsconfig.json') ?? '')?.[1]}/`);
const OUT_DIR = /^[^/\n]*"outDir": *"(?:\.\/)?([^"]+?)\/?"/m;
const BUILT = /^(?:dist|build|out|output|target|bin|lib|\.next|\.output|\.svelte-kit|node_modules)\/./;

/** Python servers that use worker processes. */
const PREFORKING: ReadonlySet<string> = new Set(['gunicorn', 'hypercorn', 'celery']);

/** Returns the evidence that a Python server runs several processes, or `null`. */
export const preforks = (name: string, args: readonly string[]): string | null =>
  PREFORKING.has(name) || args.some((word) => /^--workers\b/.test(word)) ? `${name} starts workers` : null;

export const isShellName = (interpreter: string | null): boolean => /^(?:ba|da|k|z)?sh$/.test(interpreter ?? '');
