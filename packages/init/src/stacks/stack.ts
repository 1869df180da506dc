import type { Facts } from '../facts.ts';
import type { CommandLine } from '../guess/split-command.ts';
import type { Started } from '../guess/started.ts';
import type { BuildStep, Doubt, Guess, Language, ProposedLaunch, Variable } from '../model.ts';

/** A package manager or a language: how its projects are recognised, built and started. Every function is pure. */
export interface Stack {
  readonly language: Language;
  /** File names that identify a project of this stack, such as `go.mod`. `init` reads them at any depth. */
  readonly manifests: readonly string[];
  /** Other tracked files that `init` must read for this stack. */
  readonly reads?: RegExp;
  /** The programs that `init` looks up on the machine for this stack. */
  readonly programs: readonly string[];
  /** Whether the repository uses this stack. If it uses none of a language's stacks, the last one is the default. */
  readonly isUsed: (facts: Facts) => boolean;
  /** The project's name; empty if it has none. */
  readonly nameOf: (facts: Facts) => string;
  /** Start commands to try if the user gives none. `init` takes the first that resolves to a program. */
  readonly starts: (facts: Facts) => readonly StartCandidate[];
  /**
   * Resolves a command of this stack, such as `go run .`, to the program that it starts. Returns `null` for any other
   * command.
   */
  readonly resolve?: (facts: Facts, argv: readonly string[], follow: Follow) => Started | null;
  readonly build: (facts: Facts, needs: BuildNeeds) => StackBuild;
}

/** Finds the program that a command line ends up running. `null` if it cannot tell. */
export type Follow = (line: CommandLine) => Started | null;

/**
 * A way to start the program. Arguments may contain `{port}`, `{host}` and `{state}`. The command may begin with
 * `NAME=value`.
 */
export type StartCandidate = {
  readonly because: string;
  readonly doubts?: readonly Doubt[];
  /** Nothing declares it: a file only looks like a server. */
  readonly isSuspected?: boolean;
  /** It is only the `main` or `bin` of package.json, which a library or a tool has too. */
  readonly isPackageEntry?: boolean;
} & ({ readonly argv: readonly string[] } | { readonly started: Started });

/** The commands that will run from the build output. */
export interface BuildNeeds {
  /** The service first, then the additional processes and the release command. */
  readonly commands: readonly [Started, ...Started[]];
  /** Dev dependencies are also needed at run time. */
  readonly keepsDevelopmentPackages: boolean;
  /** Without this, the steps of the stage `test` are dropped. */
  readonly tests: boolean;
}

export interface StackBuild {
  readonly steps: readonly BuildStep[];
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
  /** Defaults to the whole directory, as the artifact `app`. */
  readonly artifacts?: ProposedLaunch['artifacts'];
  /** Environment variables for the running program. */
  readonly variables?: readonly Variable[];
  /** Variables of the steps. */
  readonly buildVariables?: Readonly<Record<string, string>>;
  /** Directories of the artifact `app` that hold installed programs. A shell finds them on its `PATH`. */
  readonly programDirectories?: readonly string[];
  /** The hosts that the steps download from. */
  readonly registries?: readonly string[];
}

/** A step with a long timeout: builds run at low priority, and a small server may have to compile packages. */
export const buildStep = (id: string, argv: BuildStep['argv'], more: Partial<BuildStep> = {}): BuildStep => ({
  id,
  stage: 'build',
  argv,
  timeoutMs: 1_800_000,
  ...more,
});

export const unlocked = (lockfile: string, command: string): Doubt => ({
  what: `${lockfile} is not committed, so each build takes the newest versions`,
  remedy: `Run ${command}, commit ${lockfile}, and run idunn init again.`,
});

export const NO_STEPS: StackBuild = { steps: [], guesses: [], doubts: [] };
