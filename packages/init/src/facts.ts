/** A file of the repository that guesses may be based on. */
export interface SourceText {
  /** Relative to the inspected directory, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

/** The fields that package.json may have. None of them is guaranteed. */
export interface Manifest {
  readonly name?: unknown;
  readonly main?: unknown;
  readonly bin?: unknown;
  readonly scripts?: Readonly<Record<string, unknown>>;
  readonly workspaces?: unknown;
  readonly packageManager?: unknown;
  readonly engines?: Readonly<Record<string, unknown>>;
  readonly dependencies?: Readonly<Record<string, unknown>>;
  readonly devDependencies?: Readonly<Record<string, unknown>>;
}

export interface InstalledTool {
  readonly version?: string;
  /**
   * Why the tool cannot be used. `pip`: Python has no pip. `access`: a service's user cannot reach the tool. `program`:
   * it is a stub that would download the real program at each step.
   */
  readonly lacks?: 'pip' | 'access' | 'program';
}

/** A workspace package. Its path is relative to the inspected directory. */
export interface WorkspacePackage {
  readonly path: string;
  readonly manifest: Manifest;
}

/** The npm, Yarn or pnpm workspace that the inspected directory belongs to. */
export interface Workspace {
  readonly root: WorkspacePackage;
  /** The inspected directory, relative to the root. */
  readonly member: string;
  /** Names of the files that Git tracks in the root. */
  readonly rootFiles: readonly string[];
  /** The other workspace packages that it needs, each after its own dependencies. */
  readonly needed: readonly (WorkspacePackage & { readonly atRunTime: boolean })[];
}

/**
 * Everything that `init` knows about a repository and the machine. It is read once, so every guess is a pure function.
 */
export interface Facts {
  /** The work tree's top directory, absolute. */
  readonly repository: string;
  /** The inspected directory, relative to the top. Empty for the top itself. */
  readonly prefix: string;
  readonly commit: string;
  /** Fully qualified, e.g. `refs/heads/main`. */
  readonly ref: string;
  /**
   * The repository's https or ssh origin without a password, for a comment next to the binding's origin. May be `null`.
   */
  readonly remote: string | null;
  /** Paths that Git tracks, relative to the inspected directory. */
  readonly tracked: readonly string[];
  /** Untracked files that are data instead of source, mainly databases. */
  readonly untracked: readonly string[];
  /** Tracked files that differ from the commit. */
  readonly changed?: readonly string[];
  /** The rule by which Git ignores the recipe, as `FILE:LINE:PATTERN`. */
  readonly recipeIgnoredBy?: string;
  /** The tracked files that were read: manifests and sources, within named limits. */
  readonly texts: readonly SourceText[];
  /** Manifests and deployment files that exceed those limits, or are missing in the work tree. */
  readonly unread?: readonly string[];
  /** The values of `--compose`, and the further files that compose files refer to. These may hold secrets. */
  readonly compose?: {
    readonly chosen: readonly string[];
    readonly texts: readonly (SourceText & { readonly isTracked: boolean })[];
    /** What `docker compose config` printed for the project that begins with `file`. */
    readonly model?: { readonly file: string; readonly text: string };
  };
  /** The paths of the code that the start command reaches, once that is known. */
  readonly reached?: ReadonlySet<string>;
  /** Omitted if the directory is not a workspace package, or has its own lockfile. */
  readonly workspace?: Workspace;
  /** For an app that `init` found in a subfolder: that folder, and the facts of the directory where it ran. */
  readonly outer?: { readonly folder: string; readonly facts: Facts };
  /**
   * This machine's programs by name, as absolute paths with shims resolved. `null` for a program that was not found.
   */
  readonly programs: Readonly<Record<string, string | null>>;
  /** Programs that come earlier on root's path, and that other users cannot reach. */
  readonly closedPrograms?: Readonly<Record<string, string>>;
  /** Repeats the version of `python` in `installed`. The field stays because a release has exported it. */
  readonly pythonVersion?: string;
  /** The machine's own languages and package tools, by their names under `[tools]`. */
  readonly installed?: Readonly<Record<string, InstalledTool>>;
  /** The installation of `programs.node`, if it has the headers that native packages are compiled with. */
  readonly nodeDirectory?: string;
  /** This machine's network settings, from its environment variables. */
  readonly network: readonly (readonly [name: string, value: string])[];
  /** The machine's container engine. Omitted if the repository does not need one. */
  readonly engine?: {
    readonly socket: string;
    readonly answers: boolean;
    /** Whether a container's root is an ordinary user of the machine. Missing if the engine did not say. */
    readonly mapsIds?: boolean;
  };
  /** Whether the exit of a whole process tree can be proven on this machine. */
  readonly controlGroups: boolean;
  /** The program will run as root, which a migration never does. */
  readonly runsAsRoot?: boolean;
}

export const textOf = ({ texts }: Facts, path: string): string | null =>
  texts.find((one) => one.path === path)?.text ?? null;

export const isTracked = ({ tracked }: Facts, path: string): boolean => tracked.includes(path);

/** The first of the paths that Git tracks. */
export const firstTracked = (facts: Facts, paths: readonly string[]): string | null =>
  paths.find((path) => isTracked(facts, path)) ?? null;

/** The program's own source files, excluding tests and non-code files. */
export const sources = ({ texts, reached }: Facts): readonly SourceText[] =>
  texts.filter(
    ({ path, text }) => reached?.has(path) ?? ((CODE.test(path) || text.startsWith('#!')) && !TESTS.test(path)),
  );

export const isShell = ({ path, text }: SourceText): boolean =>
  path.endsWith('.sh') || /^#!.*[/ ](?:ba|da|k|z)?sh\b/.test(text);

/** Folders and files for a project's maintainers. What lies there is never the service. */
export const CHORES =
  /(?:^|\/)(?:(?:\.\w[^/]*|(?:script|tool|doc|example|test)s?|tooling|hack|extra|contrib|e2e|testdata)\/|setup\.py$)/;

export const CODE = /\.(?:[cm]?[jt]sx?|py|go|java|kt|rb|rs|sh)$/;
const TESTS =
  /(?:^|\/)(?:tests?|__tests__|testing|spec|deployment)\/|[._-](?:test|spec)\.|(?:^|\/)test_|_test\.(?:py|go)$/;

/** The first match of a pattern, with its position as `file:line`. `null` if nothing matches. */
export function evidence(
  texts: readonly SourceText[],
  pattern: RegExp,
): { readonly path: string; readonly where: string; readonly match: RegExpExecArray } | null {
  for (const { path, text } of texts) {
    const match = pattern.exec(text);
    if (match !== null) return { path, where: placeOf(path, text, match.index), match };
  }
  return null;
}

export const placeOf = (path: string, text: string, index: number): string =>
  `${path}:${text.slice(0, index).split('\n').length}`;

/** Combines several patterns into one multiline pattern. */
export const anyOf = (...patterns: readonly RegExp[]): RegExp =>
  new RegExp(patterns.map(({ source }) => source).join('|'), 'm');
