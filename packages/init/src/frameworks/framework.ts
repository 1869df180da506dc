import type { Facts } from '../facts.ts';
import type { BuildStep, Doubt, Guess, Language, Store, Variable, Wishes } from '../model.ts';
import type { StartCandidate } from '../stacks/stack.ts';

/** What a framework, or a library such as an ORM, adds to its stack. Several can apply. Every function is pure. */
export interface Framework {
  /** As its makers write it. */
  readonly name: string;
  /** It applies only if the program that is started is of this language. */
  readonly language: Language;
  /** Tracked files that `init` must read for it, beside code and manifests. */
  readonly reads?: RegExp;
  /** What shows that the repository uses it, such as "package.json depends on next"; `null` if nothing does. */
  readonly detect: (facts: Facts) => string | null;
  /** Tried after the user's command and the Procfile, and before the stack's. Having it says that it serves at PORT. */
  readonly starts?: (facts: Facts) => readonly StartCandidate[];
  /** Why no start can work as the project is set up. `init` refuses with this, unless a command is given. */
  readonly obstacle?: (facts: Facts) => Doubt | null;
  readonly settings: (facts: Facts, wishes: Wishes) => FrameworkSettings;
}

/** These hold whoever names the start command. The user's flags and the command's own variables win. */
export interface FrameworkSettings {
  /** Production settings and allowed hosts. A value may hold slots, such as `{state-path:data}`. `PORT` is given. */
  readonly variables?: readonly Variable[];
  /** Variables that get a random value once, as a secret of the target. */
  readonly generatedSecrets?: readonly string[];
  readonly buildVariables?: Readonly<Record<string, string>>;
  /** Such as the asset step. They run after the stack's build, and before its steps `test` and `prune`. */
  readonly steps?: readonly BuildStep[];
  readonly keepsDevelopmentPackages?: boolean;
  /** Either may be left out. `host` is the name that probes ask for. */
  readonly health?: { readonly path?: string; readonly host?: string; readonly because: string };
  /** Runs in every deployment, unless the Procfile has a `release:`. */
  readonly releaseCommand?: { readonly argv: readonly string[]; readonly because: string };
  /** Directories of the app that it writes and need not keep. */
  readonly scratch?: readonly string[];
  /** They replace the guess of a database. Each needs a `mount`, or a variable that names it. */
  readonly stores?: readonly Store[];
  /** Its settings say where its data is, even if that is in no store. No database is guessed then. */
  readonly knowsState?: boolean;
  readonly guesses?: readonly Guess[];
  readonly doubts?: readonly Doubt[];
}
