import type { Facts } from '../facts.ts';
import type { CommandLine } from '../guess/plain-words.ts';
import type { Started } from '../guess/started.ts';
import type { BuildStep, Doubt, Guess, Language, ProposedLaunch, Variable } from '../model.ts';

/** A package manager or a language: how its projects are recognised, built and started. Every function is pure. */
export interface Stack {
  readonly language: Language;
  /** File names that mark a project of it, such as `go.mod`. `init` reads them at any depth. */
  readonly manifests: readonly string[];
  /** Further tracked files that `init` must read for it. */
  readonly reads?: RegExp;
  /** The programs that `init` looks up on the machine for it. */
  readonly programs: readonly string[];
  /** Whether the repository uses it. The last stack of a language is taken if none is used. */
  readonly isUsed: (facts: Facts) => boolean;
  /** The project's name; empty where it has none. */
  readonly nameOf: (facts: Facts) => string;
  /** How the program is started if nobody says so. `init` takes the first that leads to a program. */
  readonly starts: (facts: Facts) => readonly StartCandidate[];
  /** What a command of this stack starts, such as `go run .`; `null` for any other command. */
  readonly resolve?: (facts: Facts, argv: readonly string[], follow: Follow) => Started | null;
  readonly build: (facts: Facts, needs: BuildNeeds) => StackBuild;
}

export type Follow = (line: CommandLine) => Started | null;

/** A way to start the program. Words may hold `{port}`, `{host}` and `{state}`, and may begin with `NAME=value`. */
export type StartCandidate = { readonly because: string; readonly doubts?: readonly Doubt[] } & (
  | { readonly argv: readonly string[] }
  | { readonly started: Started }
);

/** What will run from the build's result. */
export interface BuildNeeds {
  /** The service first, then the further processes and the release command. */
  readonly commands: readonly [Started, ...Started[]];
  /** Packages for development are needed at run time too. */
  readonly keepsDevelopmentPackages: boolean;
}

export interface GuessedSteps {
  readonly steps: readonly BuildStep[];
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

export interface StackBuild extends GuessedSteps {
  /** Left out: the whole directory, as the artifact `app`. */
  readonly artifacts?: ProposedLaunch['artifacts'];
  /** Variables of the running program. */
  readonly variables?: readonly Variable[];
  /** Variables of the steps. */
  readonly buildVariables?: Readonly<Record<string, string>>;
  /** Directories of the artifact `app` that hold installed programs. A shell finds them on its `PATH`. */
  readonly programDirectories?: readonly string[];
  /** The hosts that the steps download from. */
  readonly registries?: readonly string[];
}

export const NO_STEPS: GuessedSteps = { steps: [], guesses: [], doubts: [] };
