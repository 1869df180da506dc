import type { NamedServer } from '@idunn/kernel';

export type Language = 'node' | 'python' | 'ruby' | 'java' | 'go' | 'rust';

/** A literal argument, or a placeholder that Idunn fills. */
export type ProposedArgument = string | { readonly slot: string };

/** A fact of a proposal, and its source. */
export interface Guess {
  /**
   * How the fact is known. `declared`: from a flag, a deployment file, a manifest or a framework's convention.
   * `observed`: in a trial. `suspected`, the default: from other text, and never shown with a tick.
   */
  readonly kind?: 'declared' | 'observed' | 'suspected';
  readonly what: string;
  readonly because: string;
  /** The id of the build step that the guess is about. Without that step, the guess is dropped. Not shown. */
  readonly step?: string;
  /** The path that it says is kept as state. Not shown. */
  readonly keptPath?: string;
  /** The variable whose value it explains. Not shown. */
  readonly variable?: string;
}

/** A declared fact, or only a suspicion if `because` cites a line of code. Such a line may never run. */
export const declaredFact = (what: string, because: string): Guess =>
  /\.(?:[cm]?[jt]sx?|py|go|java|kt|rb|rs):\d/.test(because)
    ? suspicion(what, because)
    : { kind: 'declared', what, because };
export const suspicion = (what: string, because: string): Guess => ({ kind: 'suspected', what, because });

/** Something that could not be determined, and what the user should do about it. */
export interface Doubt {
  readonly what: string;
  readonly remedy: string;
  /** The app would go live with a publicly known secret key, in debug mode, or on a development server. */
  readonly isUnsafe?: true;
  /** Until it is settled, the app or one of its parts is unlikely to work. */
  readonly isBlocking?: true;
  /** What the doubt is about, for code to test. It is not shown to the user. */
  readonly about?: {
    /** A server's title. */
    readonly server?: string;
    readonly variable?: string;
    /** The field of a recipe or a binding whose edit settles it. */
    readonly field?: { readonly target: string; readonly path: readonly string[] };
    /** The variable that has no value, or the data file that lies outside the stores. */
    readonly unsettled?: string;
    /** The deployment file that could not be used. */
    readonly unusableFile?: string;
    readonly isOfMigration?: true;
    readonly isOfDevelopment?: true;
    /** The file whose translation settles it. */
    readonly servicesOf?: string;
    /** Unused. The field stays because a release has exported it. */
    readonly mountOf?: string;
    /** The translation leaves out something that Compose would run. */
    readonly isLeftOut?: true;
  };
}

/** A variable whose value only the operator knows. */
export interface AskedVariable {
  readonly name: string;
  readonly why: string;
  readonly isSecret: boolean;
}

export interface BuildStep {
  readonly id: string;
  readonly stage: 'build' | 'test';
  /** The first element is the name of a program on this machine. */
  readonly argv: readonly [string, ...string[]];
  /** Relative to the inspected directory, which is also the default. */
  readonly cwd?: string;
  readonly timeoutMs: number;
  /** Paths are relative to the inspected directory. */
  readonly cache?: { readonly inputs: readonly string[]; readonly outputs: readonly string[] };
  readonly cacheDirectories?: readonly string[];
}

export interface Store {
  readonly id: string;
  readonly kind: 'sqlite' | 'files';
  /** Relative to the state's directory. */
  readonly path: string;
  /** Where the store appears in the app's directory. */
  readonly mount?: string;
  /** The evidence, if the store rests on a suspicion. */
  readonly guess?: string;
}

export interface ProposedCapability {
  readonly name: string;
  readonly schema: string;
}

/** `tcp`: Idunn forwards the program's protocol unchanged, and the program is healthy while it accepts connections. */
export type ProposedHealth =
  | {
      readonly kind: 'idunn' | 'http';
      readonly path: string;
      /** The host name that its framework requires in requests. */
      readonly host?: string;
      /** The statuses that count as healthy. Defaults to only 200. */
      readonly status?: readonly number[];
    }
  | { readonly kind: 'tcp' | 'process' }
  | { readonly kind: 'command'; readonly argv: readonly string[]; readonly protocol: 'http' | 'tcp' };

export const protocolOf = (health: ProposedHealth): 'http' | 'tcp' =>
  health.kind === 'command' ? health.protocol : 'path' in health ? 'http' : 'tcp';

export interface Variable {
  readonly name: string;
  readonly value: ProposedArgument;
  /** Why the variable is set, for the comment next to it. */
  readonly why: string;
  /** The binding refers to the stored secret of this name instead of holding the value. */
  readonly isSecret?: boolean;
  /** The secret gets a random value, unless it has one. */
  readonly isGenerated?: boolean;
  /** It rests on a suspicion. */
  readonly isGuess?: boolean;
}

/** A packaged file, and the interpreter that runs it. */
export interface Packaged {
  /** `null` for an artifact that is one file. */
  readonly path: string | null;
  /** `null` for an executable. */
  readonly interpreter: string | null;
  /** The module name that the interpreter gets instead of the file. */
  readonly module?: string;
}

/** `[service]` of a recipe. */
export interface ProposedService extends Packaged {
  readonly artifact: string;
  /** The working directory in the artifact. Defaults to the top. */
  readonly cwd?: string;
  /** The interpreter's own options. */
  readonly interpreterArgs?: readonly string[];
  /** The program that a start script becomes through `exec`. */
  readonly becomes?: Packaged;
  /** Directories of the artifact that are writable, and vanish with the process. */
  readonly scratch?: readonly string[];
  /** The evidence, if one of those directories rests on a suspicion. */
  readonly scratchGuess?: string;
}

/** `[[process]]` of a recipe. */
export interface ProposedProcess {
  readonly id: string;
  readonly program: ProposedService;
  readonly args: readonly ProposedArgument[];
  /** The image's entrypoint stands before `args`. */
  readonly usesEntrypoint?: boolean;
}

/** A server that Idunn runs for an app. */
export interface ProposedServer {
  readonly kind: 'server';
  readonly target: string;
  readonly wanted: NamedServer & { app: string; link: string; target: string; clients?: readonly string[] };
}

export type ProposedLink = { readonly service: string; readonly port: number; readonly wait?: false };

/** How a service is connected to the other services of its app. */
export interface ProposedWiring {
  readonly partOf?: string | undefined;
  /** The ready image that it runs. `shown` hides what came from a file that Git does not track. */
  readonly ready?: { readonly text: string; readonly shown: string } | undefined;
  /** The image's own health check applies, if it has one. */
  readonly checksItself?: boolean;
  /** The name of its recipe, beside the app's. */
  readonly recipe?: string;
  /** The port that the service's earlier deployment published on the machine. */
  readonly published?: number | undefined;
  /** The compose files, if the translation leaves part of them out. */
  readonly partlyTranslated?: readonly string[];
  /** Its route admits only this machine, because a proxy guarded it before. */
  readonly isClosed?: true;
  /** `null`: it has no port. */
  readonly route?: 'http' | 'tcp' | null;
  readonly servers?: readonly ProposedServer['wanted'][];
  readonly links?: Readonly<Record<string, ProposedLink>>;
  /** The values to store, by the secret's name. They go into no file and no output. */
  readonly secrets?: Readonly<Record<string, string>>;
}

/** How the program is built and started, as inferred from the kind of repository. */
export interface ProposedLaunch {
  readonly kind: 'node' | 'python' | 'go' | 'words' | 'dockerfile';
  readonly name: string;
  readonly steps: readonly BuildStep[];
  /** The languages and package tools that Idunn installs, each with its version. */
  readonly tools?: Readonly<Record<string, string>>;
  /** Variables of the steps. */
  readonly buildVariables?: Readonly<Record<string, string>>;
  /** The hosts that the steps download from. */
  readonly registries?: readonly string[];
  readonly artifacts: readonly { readonly id: string; readonly path: string; readonly kind: 'file' | 'directory' }[];
  readonly service: ProposedService;
  readonly args: readonly ProposedArgument[];
  readonly variables: readonly Variable[];
  /** The evidence that the app runs as several processes, or `null`. */
  readonly several: string | null;
  /** The program that a package provides, if the repository itself has none. */
  readonly brought: string | null;
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

/** An image that is built from a Dockerfile. Paths are relative to the inspected directory. */
export interface ProposedImage {
  readonly dockerfile: string;
  readonly context: string;
  readonly stage?: string;
  readonly args: Readonly<Record<string, string>>;
  readonly entrypoint?: readonly string[];
  readonly port: number;
  /** The container must start as root, and then drops to another user itself. */
  readonly needsRoot?: true;
  /** The registries of its base images. */
  readonly registries: readonly string[];
}

/** The content of the recipe and the binding. */
export interface Proposal extends ProposedLaunch {
  readonly target: string;
  /** Replaces the artifacts and the packaged program. */
  readonly image?: ProposedImage;
  readonly processes: readonly ProposedProcess[];
  /** Runs in every deployment. */
  readonly releaseCommand?: Omit<ProposedProcess, 'id'>;
  readonly health: ProposedHealth;
  readonly stores: readonly Store[];
  /** Its store in PostgreSQL. `stores` lists only those in the state's directory. */
  readonly postgres?: { readonly id: string; readonly overlap: boolean };
  readonly schema: string;
  readonly capabilities: readonly ProposedCapability[];
  /** All that the operator must give. The recipe requires each, so that a plan without one is refused. */
  readonly asked?: readonly AskedVariable[];
  /** Variables that the program reads and that got no value. Listed in a comment in the binding. */
  readonly open: readonly { readonly name: string; readonly where: string }[];
  /** Why a trial should come before the first deployment, although no single line is a guess. */
  readonly untried?: string;
  /** The binding says that the program never starts another process. */
  readonly singleProcess: boolean;
  /** What migrates its state for each release: Django's command, or the program at startup. */
  readonly migrations?: 'django' | 'own';
  readonly wiring?: ProposedWiring;
  /** The servers and siblings that are written with it. */
  readonly parts?: readonly (Proposal | ProposedServer)[];
}

/** The proposal for a static release. */
export interface ProposedSite
  extends Pick<
    Proposal,
    'target' | 'tools' | 'steps' | 'buildVariables' | 'registries' | 'artifacts' | 'guesses' | 'doubts'
  > {
  readonly kind: 'static';
  readonly fallback: string | null;
}

export type AnyProposal = Proposal | ProposedSite;

/** The user's command-line choices, which replace guesses. */
export interface Wishes {
  readonly target: string | null;
  readonly health: string | null;
  readonly tcp: boolean;
  readonly stores: readonly Store[];
  /** Whether Idunn manages a PostgreSQL database for it. By default the repository decides. */
  readonly postgres?: boolean | undefined;
  /** Its database is a store on a server of Idunn's, whichever kind. */
  readonly hasServer?: boolean;
  readonly embedded: boolean;
  /** The path prefixes that the route strips. */
  readonly stripped?: readonly string[];
  /** The host names under which the app is served. */
  readonly domains?: readonly string[];
  /** A running service is being adopted, and gets no migration. */
  readonly asItIs?: boolean;
  /** Defaults to the Dockerfile, if there is one and a container engine responds. */
  readonly builder?: 'dockerfile' | 'stack' | undefined;
  /** The app's own tests are a step of the build. */
  readonly tests?: boolean | undefined;
  /** The arguments after `--`. */
  readonly start: readonly string[];
}

export const NO_WISHES: Wishes = { target: null, health: null, tcp: false, stores: [], embedded: false, start: [] };
