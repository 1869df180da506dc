export type Language = 'node' | 'python' | 'ruby' | 'java' | 'go' | 'rust';

/** A literal word, or a slot that Idunn fills. */
export type ProposedArgument = string | { readonly slot: string };

/** What was decided, and what it rests on. */
export interface Guess {
  readonly what: string;
  readonly because: string;
}

/** What could not be told, and what a person should do about it. */
export interface Doubt {
  readonly what: string;
  readonly remedy: string;
}

export interface BuildStep {
  readonly id: string;
  readonly stage: 'build' | 'test';
  /** The first is the name of a program of this machine. */
  readonly argv: readonly [string, ...string[]];
  /** From the directory that is looked at; left out: that one. */
  readonly cwd?: string;
  readonly timeoutMs: number;
  /** Paths from the directory that is looked at. */
  readonly cache?: { readonly inputs: readonly string[]; readonly outputs: readonly string[] };
}

export interface Store {
  readonly id: string;
  readonly kind: 'sqlite' | 'files';
  /** From the state's directory. */
  readonly path: string;
  /** Where it appears in the app's directory. */
  readonly mount?: string;
}

export interface ProposedCapability {
  readonly name: string;
  readonly schema: string;
}

/** `tcp`: it speaks a protocol that Idunn passes on as it is, and is well while it accepts connections. */
export type ProposedHealth =
  | {
      readonly kind: 'idunn' | 'http';
      readonly path: string;
      /** Whom its framework insists on being asked for. */
      readonly host?: string;
      /** The answers that are healthy; left out: only 200. */
      readonly status?: readonly number[];
    }
  | { readonly kind: 'tcp' };

export interface Variable {
  readonly name: string;
  readonly value: ProposedArgument;
  /** Why it is given, for the comment beside it. */
  readonly why: string;
  /** The binding names the stored secret of this name in place of the value. */
  readonly isSecret?: boolean;
  /** The secret gets a random value, unless it has one. */
  readonly isGenerated?: boolean;
}

/** A packaged file, and who runs it. */
export interface Packaged {
  /** `null` for an artifact that is one file. */
  readonly path: string | null;
  /** `null` for an executable. */
  readonly interpreter: string | null;
  /** What the interpreter is told in place of the file. */
  readonly module?: string;
}

/** `[service]` of a recipe. */
export interface ProposedService extends Packaged {
  readonly artifact: string;
  /** Its working directory in the artifact; left out: the top. */
  readonly cwd?: string;
  /** The interpreter's own words. */
  readonly interpreterArgs?: readonly string[];
  /** What a start script turns into. */
  readonly becomes?: Packaged;
  /** Directories of the artifact that are writable, and vanish with the process. */
  readonly scratch?: readonly string[];
}

/** `[[process]]` of a recipe. */
export interface ProposedProcess {
  readonly id: string;
  readonly program: ProposedService;
  readonly args: readonly ProposedArgument[];
}

/** How the program is built and started, as its kind of repository shows it. */
export interface ProposedLaunch {
  readonly kind: 'node' | 'python' | 'go' | 'words' | 'dockerfile';
  readonly name: string;
  readonly steps: readonly BuildStep[];
  /** Variables of the steps. */
  readonly buildVariables?: Readonly<Record<string, string>>;
  /** The hosts that the steps download from. */
  readonly registries?: readonly string[];
  readonly artifacts: readonly { readonly id: string; readonly path: string; readonly kind: 'file' | 'directory' }[];
  readonly service: ProposedService;
  readonly args: readonly ProposedArgument[];
  readonly variables: readonly Variable[];
  /** What shows that it runs as several processes; `null`: nothing does. */
  readonly several: string | null;
  /** A package's program, where the repository itself holds none. */
  readonly brought: string | null;
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

/** An image that is built from a Dockerfile. Paths are from the directory that is looked at. */
export interface ProposedImage {
  readonly dockerfile: string;
  readonly context: string;
  readonly stage?: string;
  readonly args: Readonly<Record<string, string>>;
  readonly entrypoint?: readonly string[];
  readonly port: number;
  /** Those of its base images. */
  readonly registries: readonly string[];
}

/** Everything that the two files say. */
export interface Proposal extends ProposedLaunch {
  readonly target: string;
  /** In place of artifacts and a packaged program. */
  readonly image?: ProposedImage;
  readonly processes: readonly ProposedProcess[];
  /** Runs in every deployment. */
  readonly releaseCommand?: Omit<ProposedProcess, 'id'>;
  readonly health: ProposedHealth;
  readonly stores: readonly Store[];
  readonly schema: string;
  readonly capabilities: readonly ProposedCapability[];
  /** Variables that the program reads and that were given no value: for a comment in the binding. */
  readonly open: readonly { readonly name: string; readonly where: string }[];
  /** The binding says that the program never starts another process. */
  readonly singleProcess: boolean;
  /** Who migrates its state for each release: Django's command, or the program when it starts. */
  readonly migrations?: 'django' | 'own';
}

/** The same for a static release. */
export interface ProposedSite
  extends Pick<Proposal, 'target' | 'steps' | 'buildVariables' | 'registries' | 'artifacts' | 'guesses' | 'doubts'> {
  readonly kind: 'static';
  readonly fallback: string | null;
}

export type AnyProposal = Proposal | ProposedSite;

/** What the person said on the command line, in place of a guess. */
export interface Wishes {
  readonly target: string | null;
  readonly health: string | null;
  readonly tcp: boolean;
  readonly stores: readonly Store[];
  readonly embedded: boolean;
  /** The path prefixes that the route takes off. */
  readonly stripped?: readonly string[];
  /** The host names under which it is served. */
  readonly domains?: readonly string[];
  /** A running service moves in, and gets no migration. */
  readonly asItIs?: boolean;
  /** Left out: the Dockerfile, if there is one and an engine answers. */
  readonly builder?: 'dockerfile' | 'stack' | undefined;
  /** The words after `--`. */
  readonly start: readonly string[];
}
