import type { Facts } from '../facts.ts';
import type { AskedVariable, BuildStep, Doubt, Guess, Language, Store, Variable, Wishes } from '../model.ts';
import type { FoundDatabase } from '../postgres/database.ts';
import type { StartCandidate } from '../stacks/stack.ts';

/** What a framework, or a library such as an ORM, adds to its stack. Several can apply. Every function is pure. */
export interface Framework {
  /** The official spelling. */
  readonly name: string;
  /** The framework applies only if the started program is in this language. */
  readonly language: Language;
  /** Tracked files that `init` must read for it, in addition to code and manifests. */
  readonly reads?: RegExp;
  /** The evidence that the repository uses it, such as "package.json depends on next". `null` if there is none. */
  readonly detect: (facts: Facts) => string | null;
  /**
   * Tried after the user's command and the Procfile, and before the stack's. Defining it means that the framework
   * serves at PORT.
   */
  readonly starts?: (facts: Facts) => readonly StartCandidate[];
  /** Why no start can work as the project is set up. `init` refuses with this, unless a command is given. */
  readonly obstacle?: (facts: Facts) => Doubt | null;
  readonly settings: (facts: Facts, wishes: Wishes) => FrameworkSettings;
}

/**
 * These apply regardless of where the start command comes from. The user's flags and the command's own variables take
 * precedence.
 */
export interface FrameworkSettings {
  /**
   * Production settings and allowed hosts. A value may hold placeholders, such as `{state-path:data}`. `PORT` is given.
   */
  readonly variables?: readonly Variable[];
  /** Variables that get a random value once, as a secret of the target. */
  readonly generatedSecrets?: readonly string[];
  readonly asked?: readonly AskedVariable[];
  readonly buildVariables?: Readonly<Record<string, string>>;
  /**
   * Extra build steps, such as the asset step. They run after the stack's build, and before its `test` and `prune`
   * steps.
   */
  readonly steps?: readonly BuildStep[];
  readonly keepsDevelopmentPackages?: boolean;
  readonly health?: { readonly path: string; readonly because: string };
  /** Runs in every deployment, unless the Procfile has a `release:`. */
  readonly releaseCommand?: {
    readonly argv: readonly string[];
    readonly because: string;
    readonly isSuspected?: boolean;
  };
  /** Directories of the app that it writes and need not keep. */
  readonly scratch?: readonly string[];
  /** Directories in which its build keeps what speeds up the next one. */
  readonly buildCaches?: readonly string[];
  /** These stores replace the guessed database. Each needs a `mount`, or a variable that names it. */
  readonly stores?: readonly Store[];
  /** The framework's settings say where its data is, even if that is in no store. No database is guessed then. */
  readonly knowsState?: boolean;
  /** The PostgreSQL database that its settings name. `null` if they name none that Idunn can manage. */
  readonly postgres?: FoundDatabase | null;
  readonly guesses?: readonly Guess[];
  readonly doubts?: readonly Doubt[];
}
