// The inputs that are files: what Compose reads, mounts or builds, and the commit lacks.
import { posix } from 'node:path';
import { besideProject, type FolderBuild, type FolderMount } from '@idunn/init';
import { shellLine } from '@idunn/install/shell';
import { ignoring } from '@idunn/kernel/dockerfile';
import { SECRET_LIMIT_BYTES, STORED_FILES_LIMIT } from '@idunn/kernel/text';
import { DATA_FILE, isWithin } from '../folder/collect.ts';
import type { FolderComparison } from './folder.ts';
import type { FolderInput } from './input.ts';

/** What editors and tools leave in a folder, and what a build installs again. */
const LITTER = new RegExp(
  String.raw`(?:^|/)(?:\.DS_Store|Thumbs\.db|\.git|\.idea|\.vscode|\.idunn-service|node_modules|__pycache__|\.?venv|` +
    String.raw`\.\w+_cache|[^/]*(?:\.sw[op]|\.pyc|~))(?:/|$)`,
);
/** A file that is mounted writable counts as data, unless it has such a name. */
const CONFIGURATION_FILE = new RegExp(
  String.raw`\.(?:ya?ml|toml|cnf|cfg|ini|properties|xml|env|pem|key|crt|pub|sh|php|py|rb|[cm]?js|sql|html)$|` +
    '(?:conf|settings|secret|credential|passw|token|file$|rc$)[^/]*$',
  'i',
);

const isBeside = (path: string): boolean => /^(?:\.\.|~)(?:\/|$)/.test(path);
export const isInFolder = (path: string): boolean => !isBeside(path) && !/^\/|:/.test(path);

const isUntracked = ({ folder }: FolderComparison, path: string): boolean =>
  !folder.tracks(path) && folder.status(path) !== null;

const named = (path: string, handling: FolderInput['handling'], warning: string): FolderInput => ({
  key: `path ${path}`,
  label: path,
  path,
  here: 'present',
  there: null,
  changes: [],
  handling,
  warning,
});

const toCommit = ({ typed }: FolderComparison, path: string): string =>
  `${shellLine(['git', 'add', '-f', typed(path)])} && ${shellLine(['git', 'commit', '-m', `Add ${path}`])}`;

function notStorable(
  comparison: FolderComparison,
  path: string,
  handling: FolderInput['handling'] = 'name',
): FolderInput {
  const { folder } = comparison;
  const isLink = folder.status(path)?.isFile() === true && folder.bytes(path, Number.POSITIVE_INFINITY) === null;
  const remedy = isLink
    ? 'Idunn cannot read it inside this folder. Put a readable copy in its place.'
    : `It is too large to store. Unless it is secret, commit it: ${toCommit(comparison, path)}`;
  return named(path, handling, `The server lacks {}, which Git does not track. ${remedy}`);
}

/** One file that the server keeps as a secret. */
export function fileInput(comparison: FolderComparison, path: string, handling: FolderInput['handling']): FolderInput {
  const { folder, server, fingerprint } = comparison;
  const bytes = folder.bytes(path, SECRET_LIMIT_BYTES);
  if (bytes === null) return notStorable(comparison, path, handling === 'name-once' ? handling : 'name');
  const [stored, here] = [server.untracked[path], fingerprint(bytes)];
  // An empty file is stored as an env file without variables.
  const ofList = stored && 'variables' in stored && stored.variables.length === 0 ? fingerprint('') : null;
  const there = stored && 'secret' in stored ? stored.fingerprint : ofList;
  return { key: `file ${path}`, label: path, path, here, there, changes: [{ kind: 'file', path, bytes }], handling };
}

/** After a take-over, the data may have the old project's copy of a mounted file. A stored file would hide that. */
function mountedInput(comparison: FolderComparison, path: string, isWritable: boolean): FolderInput {
  const { takesOver, untracked } = comparison.server;
  const input = { ...fileInput(comparison, path, 'store'), isWritable };
  if (!takesOver || untracked[path] !== undefined) return input;
  const handling = isWritable ? 'name-once' : input.handling;
  return { ...input, handling, warning: 'The server has the old project’s version of {}, if any.' };
}

/** Stops at the first file past the limit, because a directory of data may have millions. */
export function filesOf(
  { folder }: FolderComparison,
  path: string,
  skips = (one: string) => LITTER.test(one),
): readonly string[] {
  const files: string[] = [];
  for (const file of folder.filesAt(path, skips)) if (files.push(file) > STORED_FILES_LIMIT) break;
  return files;
}

const isStorable = ({ folder }: FolderComparison, files: readonly string[]): boolean =>
  files.length <= STORED_FILES_LIMIT && files.every((file) => folder.bytes(file, SECRET_LIMIT_BYTES) !== null);

/** Tells which paths of the folder a build's `COPY` takes. */
function copiedBy({ folder }: FolderComparison, { context, dockerfile, copies }: FolderBuild) {
  const ignoreFiles = [`${dockerfile}.dockerignore`, posix.join(context, '.dockerignore')];
  const rules = ignoring(ignoreFiles.map((path) => folder.text(path)).find((text) => text !== undefined) ?? '');
  const sources = ignoring(copies.map((source) => (source === '.' ? '*' : source)).join('\n'));
  const inContext = (path: string): string => posix.relative(context, path);
  return {
    ignoreFile: ignoreFiles.find((path) => folder.status(path) !== null),
    takes: (path: string): boolean =>
      isWithin(path, context) && sources.ignores(inContext(path)) && !rules.ignores(inContext(path)),
  };
}

/** Whether a file lies in a mounted directory, or is copied by a build. */
export const isSeenByContainers = (comparison: FolderComparison, path: string): boolean =>
  comparison.reading.mounts.some((mount) => isWithin(path, mount.path)) ||
  comparison.reading.builds.some((build) => copiedBy(comparison, build).takes(path));

/**
 * `handled` has the paths that other inputs cover. `uncommitted` has the untracked files that Git does not ignore,
 * which the user has probably forgotten to add.
 */
export function fileInputs(
  comparison: FolderComparison,
  handled: readonly string[],
  uncommitted: readonly string[],
): FolderInput[] {
  const { folder, reading, server } = comparison;
  const unsent = reading.definitions.filter((path) => /(?:^|[/.])env(?:\.|$)/.test(path));
  const needed = [
    ...reading.secretFiles,
    ...(folder.isPlain ? unsent : [...reading.definitions, ...reading.configFiles]),
  ];
  const stored = Object.keys(server.untracked).filter((path) => 'secret' in (server.untracked[path] ?? {}));
  const inputs = [
    ...[...needed, ...stored]
      .filter((path) => isUntracked(comparison, path))
      .map((path) => fileInput(comparison, path, 'store')),
    ...stored.flatMap((path) => obsoleteInput(comparison, path, needed)),
    ...besideInputs(comparison),
    ...(folder.isPlain
      ? []
      : reading.mounts.flatMap((mount) => mountInputs(comparison, mount, [...handled, ...needed]))),
    ...(folder.isPlain ? [] : reading.builds.flatMap((build) => buildInputs(comparison, build, uncommitted))),
  ];
  // The first input for a path has the strongest claim: a file that Compose needs may also lie in a build's context.
  const byPath = Map.groupBy(inputs, ({ path }) => path ?? '');
  const covered = [
    ...handled,
    ...reading.mounts.map(({ path }) => path).filter((path) => isUntracked(comparison, path)),
  ];
  return [...byPath].flatMap(([path, alike]) => {
    const [first] = alike.toSorted(
      (one, other) => Number(other.handling === 'store') - Number(one.handling === 'store'),
    );
    const isMention = first?.key === sourceKey(path) && covered.some((root) => isWithin(path, root));
    return first === undefined || handled.includes(path) || isMention ? [] : first;
  });
}

/** A stored file hides the commit's, and stays in a mounted directory after the user has deleted it. */
function obsoleteInput(
  { folder, reading, server, seen }: FolderComparison,
  path: string,
  needed: readonly string[],
): FolderInput[] {
  const [stored, key] = [server.untracked[path], `file ${path}`];
  const isMountedAlone = reading.mounts.some((mount) => mount.path === path);
  const isRequired = needed.includes(path) || isMountedAlone || reading.envFiles.some((file) => file.path === path);
  const isDeleted = folder.status(path) === null && seen?.[key] !== undefined && !isRequired;
  if (stored === undefined || !('secret' in stored) || !(folder.tracks(path) || isDeleted)) return [];
  const changes = [{ kind: 'file', path, bytes: null }] as const;
  return [{ key, label: path, path, here: null, there: stored.fingerprint, changes, handling: 'store' }];
}

/** Idunn reads nothing outside the folder (I11), so it can only name these paths, and links to such places. */
function besideInputs(comparison: FolderComparison): readonly FolderInput[] {
  const { folder, project, reading } = comparison;
  const hasFiles = (path: string): boolean => filesOf(comparison, folder.fromHome(path)).length > 0;
  const mounts = reading.mounts.filter(({ path }) => isBeside(path) && hasFiles(path));
  const envFiles = [besideProject(project, '.env'), ...reading.envFiles.map(({ path }) => path)];
  const isUnreadable = (path: string): boolean =>
    isInFolder(path) && isUntracked(comparison, path) && folder.status(path)?.isFile() === true && !folder.bytes(path);
  const ofMount =
    'The server does not get the files of {}, which lies outside the project. ' +
    'Move them into the project, or put them on the server and mount them by an absolute path.';
  const ofEnvFile = 'Idunn does not read {}, which lies outside the project. Move it into the project.';
  return [
    ...mounts.map(({ path, isConfiguration }) => named(path, isConfiguration ? 'name' : 'name-once', ofMount)),
    ...envFiles.filter((path) => isBeside(path) && hasFiles(path)).map((path) => named(path, 'name', ofEnvFile)),
    ...envFiles.filter(isUnreadable).map((path) => notStorable(comparison, path)),
  ];
}

export const sourceKey = (path: string): string => `source ${path}`;
export const AS_DATA = 'Taken for data, and not sent: {}. Only if that is configuration, mount it with :ro.';
const IN_SOURCES = 'Git ignores {}, so the project’s sources lack that on the server.';

/** Whether a writable file that is mounted by itself is its container's data. It starts empty on the server. */
export const isDataFile = ({ folder }: FolderComparison, { path, isWritable }: FolderMount): boolean =>
  isWritable && folder.status(path)?.isFile() === true && (DATA_FILE.test(path) || !CONFIGURATION_FILE.test(path));

function mountInputs(
  comparison: FolderComparison,
  mount: FolderMount,
  handled: readonly string[],
): readonly FolderInput[] {
  const { folder, reading } = comparison;
  const { isWritable, isConfiguration } = mount;
  // The server follows a tracked link to a directory, so the files belong at its destination.
  const root = folder.status(mount.path)?.isDirectory() ? folder.inCommit(mount.path) : mount.path;
  if (!isInFolder(root)) return [];
  if (folder.status(root)?.isFile()) {
    if (folder.tracks(root)) return [];
    if (!isDataFile(comparison, mount)) return [mountedInput(comparison, root, isWritable)];
    return folder.status(root)?.size === 0 ? [] : [named(root, 'name-once', AS_DATA)];
  }
  const isSources = (path: string): boolean => path === '.' || reading.builds.some(({ context }) => context === path);
  const untracked = [...folder.untrackedAt(root)];
  if (isSources(root) && folder.tracks(root)) return untracked.flatMap((path) => sourceInputs(comparison, path));

  // A mount of its own decides about each path in it.
  const inner = reading.mounts.map(({ path }) => path).filter((path) => path !== root && isWithin(path, root));
  const skips = (path: string): boolean => LITTER.test(path) || inner.includes(path) || handled.includes(path);
  const files = untracked.flatMap((path) => filesOf(comparison, path, skips));
  if (files.length === 0) return [];
  const holdsData = (one: FolderMount): boolean => one.isWritable && !one.isConfiguration && isWithin(root, one.path);
  const mayBeStored = isStorable(comparison, files);
  const hasDataSigns = isWritable && (!isConfiguration || !mayBeStored || files.some((file) => DATA_FILE.test(file)));
  if (hasDataSigns || reading.mounts.some(holdsData)) return [named(root, 'name-once', AS_DATA)];
  if (files.length > STORED_FILES_LIMIT) return [notStorable(comparison, root)];
  return files.map((file) =>
    isWritable ? writableInput(comparison, root, file) : mountedInput(comparison, file, false),
  );
}

/**
 * A file in a writable directory may be a container's own. A stored file would replace that. So
 * Idunn stores one by itself only at a first `up`, and only configuration in a directory that Git knows.
 */
function writableInput(comparison: FolderComparison, root: string, path: string): FolderInput {
  const { folder, isFirst } = comparison;
  const input = mountedInput(comparison, path, true);
  const isConfiguration = isFirst && folder.tracks(root) && CONFIGURATION_FILE.test(path);
  if (isConfiguration || input.handling !== 'store') return input;
  const warning = 'Taken for data, and not sent: {}. A stored file would replace what a container has written there.';
  return { ...input, handling: 'name-once', warning };
}

/** An ignored path among the sources may be a local setting or a build's output, so Idunn stores none by itself. */
function sourceInputs(
  comparison: FolderComparison,
  path: string,
  takes = (_file: string) => true,
): readonly FolderInput[] {
  const isDirectory = (one: string): boolean => comparison.folder.status(one)?.isDirectory() === true;
  const files = filesOf(
    comparison,
    path,
    (one) => LITTER.test(one) || (!takes(one) && !(one === path && isDirectory(one))),
  );
  if (files.length === 0 || comparison.project.files.includes(path) || /compose\.override\.ya?ml$/.test(path))
    return [];
  const mayBeStored = isStorable(comparison, files);
  const changes = mayBeStored ? files.flatMap((file) => fileInput(comparison, file, 'store').changes) : [];
  const isStored = files.every((file) => Object.hasOwn(comparison.server.untracked, file));
  return isStored ? [] : [{ ...named(path, 'name-once', IN_SOURCES), key: sourceKey(path), changes }];
}

function buildInputs(
  comparison: FolderComparison,
  build: FolderBuild,
  uncommitted: readonly string[],
): readonly FolderInput[] {
  const { folder } = comparison;
  const { ignoreFile, takes } = copiedBy(comparison, build);
  const sources = build.copies.map((source) => posix.join(build.context, source));
  const required = sources.filter(
    (path) => isUntracked(comparison, path) && takes(path) && !uncommitted.includes(path),
  );
  const forgotten = uncommitted.filter(
    (path) => takes(path) && !LITTER.test(path) && !Object.hasOwn(comparison.server.untracked, path),
  );
  const notCommitted = 'Not committed, so no part of the build: {}.';
  const lacks = (path: string): FolderInput =>
    named(
      path,
      'name',
      `The build copies {}, which Git ignores. Build it in the Dockerfile, or commit it: ${toCommit(comparison, path)}`,
    );
  const isAmong = (paths: readonly string[], path: string) =>
    paths.some((one) => isWithin(one, path) || isWithin(path, one));
  return [
    ...[build.dockerfile, ignoreFile ?? []]
      .flat()
      .filter((path) => isUntracked(comparison, path))
      .map((path) => fileInput(comparison, path, 'store')),
    ...forgotten.map((path) => ({
      ...named(path, 'name', notCommitted),
      changes: fileInput(comparison, path, 'name').changes,
      mayBeUnused: true,
    })),
    ...required
      .filter((path) => !isAmong(forgotten, path))
      .map((path) => (folder.status(path)?.isFile() ? fileInput(comparison, path, 'store') : lacks(path))),
    ...[...folder.untrackedAt(build.context)]
      .filter((path) => !isAmong([...required, ...forgotten], path))
      .flatMap((path) => sourceInputs(comparison, path, takes)),
  ];
}
