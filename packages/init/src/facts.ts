/** A text of the repository that guesses may rest on. */
export interface SourceText {
  /** From the directory that is looked at, with slashes. */
  readonly path: string;
  readonly text: string;
}

/** What package.json may say; nothing of it is certain. */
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

/** A package of a workspace, by its directory from the one that is looked at. */
export interface WorkspacePackage {
  readonly path: string;
  readonly manifest: Manifest;
}

/** The workspace of npm, Yarn or pnpm that the directory which is looked at is a package of. */
export interface Workspace {
  readonly root: WorkspacePackage;
  /** The directory that is looked at, from the root. */
  readonly member: string;
  /** Names of the files that Git tracks in the root. */
  readonly rootFiles: readonly string[];
  /** The workspace's other packages that it needs, each after those that it needs itself. */
  readonly needed: readonly (WorkspacePackage & { readonly atRunTime: boolean })[];
}

/** Everything that `init` knows of a repository and of the machine. Read once; every guess is pure. */
export interface Facts {
  /** The work tree's top directory, absolute. */
  readonly repository: string;
  /** The directory that is looked at, from the top; empty for the top itself. */
  readonly prefix: string;
  readonly commit: string;
  /** Fully qualified, e.g. `refs/heads/main`. */
  readonly ref: string;
  /** The https or ssh origin of the repository, without a password, for the comment beside ours; or `null`. */
  readonly remote: string | null;
  /** Paths that Git tracks, from the directory that is looked at. */
  readonly tracked: readonly string[];
  /** Files that lie there untracked, which are data rather than source: databases above all. */
  readonly untracked: readonly string[];
  /** Tracked files that differ from the commit. */
  readonly changed?: readonly string[];
  /** Those of the tracked files that were read: manifests and sources, within named limits. */
  readonly texts: readonly SourceText[];
  /** Left out where it is no package of one, or has a lockfile of its own. */
  readonly workspace?: Workspace;
  /** Programs of this machine by name, shims followed, absolute; `null` for one that was not found. */
  readonly programs: Readonly<Record<string, string | null>>;
  /** Programs that come earlier on root's path, and that other users cannot reach. */
  readonly closedPrograms?: Readonly<Record<string, string>>;
  /** Of `programs.python3`, such as `3.11.2`. */
  readonly pythonVersion?: string;
  /** The installation of `programs.node`, if it has the headers that native packages are compiled with. */
  readonly nodeDirectory?: string;
  /** How programs of this machine reach the network, as its variables say. */
  readonly network: readonly (readonly [name: string, value: string])[];
  /** The machine's container engine. Left out where the repository has no use for one. */
  readonly engine?: { readonly socket: string; readonly answers: boolean };
  /** Whether the end of a whole process tree can be proven here. */
  readonly controlGroups: boolean;
  /** The program will be root, which a migration never is. */
  readonly runsAsRoot?: boolean;
}

export const textOf = ({ texts }: Facts, path: string): string | null =>
  texts.find((one) => one.path === path)?.text ?? null;

export const isTracked = ({ tracked }: Facts, path: string): boolean => tracked.includes(path);

/** The first of the paths that Git tracks. */
export const firstTracked = (facts: Facts, paths: readonly string[]): string | null =>
  paths.find((path) => isTracked(facts, path)) ?? null;

/** Sources of the program itself: tests and what is not code left out. */
export const sources = ({ texts }: Facts): readonly SourceText[] =>
  texts.filter(({ path, text }) => (CODE.test(path) || text.startsWith('#!')) && !TESTS.test(path));

export const isShell = ({ path, text }: SourceText): boolean =>
  path.endsWith('.sh') || /^#!.*[/ ](?:ba|da|k|z)?sh\b/.test(text);

export const CODE = /\.(?:[cm]?[jt]sx?|py|go|java|kt|rb|rs|sh)$/;
const TESTS =
  /(?:^|\/)(?:tests?|__tests__|testing|spec|deployment)\/|[._-](?:test|spec)\.|(?:^|\/)test_|_test\.(?:py|go)$/;

/** Where the first match of a pattern stands, as `file:line` with the match; `null` when nothing matches. */
export function evidence(
  texts: readonly SourceText[],
  pattern: RegExp,
): { readonly where: string; readonly match: RegExpExecArray } | null {
  for (const { path, text } of texts) {
    const match = pattern.exec(text);
    if (match !== null) return { where: placeOf(path, text, match.index), match };
  }
  return null;
}

export const placeOf = (path: string, text: string, index: number): string =>
  `${path}:${text.slice(0, index).split('\n').length}`;

/** One pattern out of several, each of which sees lines. */
export const anyOf = (...patterns: readonly RegExp[]): RegExp =>
  new RegExp(patterns.map(({ source }) => source).join('|'), 'm');
