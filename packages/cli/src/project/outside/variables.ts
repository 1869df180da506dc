// The inputs of `.env` and of the env files: one for each variable, or one for a file that is stored whole.
import { posix } from 'node:path';
import { besideProject, isStorable, type ProjectVariables, placeEnvFiles, readEnvFile } from '@idunn/init';
import { isEnvFile } from '../../edge/project-folder.ts';
import { fileInput, isSeenByContainers } from './files.ts';
import type { FolderComparison } from './folder.ts';
import type { FolderInput } from './input.ts';

/** How the server provides an env file. It makes a `made` file by itself, from the variables that no file lists. */
export type EnvFileUse = 'made' | 'listed' | 'interpolated';

export interface EnvInputs {
  readonly inputs: readonly FolderInput[];
  /** The env files whose variables are the project's, with the names that each has here. */
  readonly files: ReadonlyMap<string, { readonly use: EnvFileUse; readonly names: readonly string[] }>;
  /** Also those that are stored whole. */
  readonly paths: readonly string[];
}

/** The names of the variables that the server writes into an env file. */
export function namesOnServer({ untracked, variables }: FolderComparison['server'], path: string, use: EnvFileUse) {
  const file = untracked[path];
  if (use === 'interpolated') return Object.keys(variables);
  if (file !== undefined && 'variables' in file) return file.variables.filter((name) => Object.hasOwn(variables, name));
  const listed = Object.values(untracked).flatMap((one) => ('variables' in one ? one.variables : []));
  return Object.keys(variables).filter((name) => !listed.includes(name));
}

export function envInputs(comparison: FolderComparison): EnvInputs {
  const { folder, project, reading, dotEnv, server } = comparison;
  const dotEnvPath = besideProject(project, '.env');
  const isOutside = (path: string): boolean => !folder.tracks(path) && folder.text(path) !== undefined;
  const mounted = reading.mounts.map(({ path }) => path).filter(isEnvFile);
  const made = [...new Set([...reading.envFiles.map(({ path }) => path), ...mounted])].filter(isOutside);
  const others = made.filter((path) => path !== dotEnvPath);
  const hasDotEnv = isOutside(dotEnvPath);
  const parsed = new Map(others.map((path) => [path, parse(comparison, path)]));
  if (hasDotEnv) parsed.set(dotEnvPath, dotEnv);

  const isRead = made.includes(dotEnvPath) || isSeenByContainers(comparison, dotEnvPath);
  const useOf = (path: string): EnvFileUse => (made.includes(path) ? 'made' : isRead ? 'listed' : 'interpolated');
  const composeText = reading.definitions.map((path) => folder.text(path) ?? '').join('\n');
  const shared = new Map([...(hasDotEnv ? dotEnv : [])].filter(([name, value]) => isStorable(name, value)));
  const given = [...parsed].filter(([path]) => useOf(path) !== 'interpolated');
  const isStoredWhole = (path: string): boolean => 'secret' in (server.untracked[path] ?? {});
  const splittable = given.flatMap(([path, variables]) =>
    variables === null || isStoredWhole(path) || mustStayWhole(comparison, path, variables) ? [] : { path, variables },
  );
  const conflicting = placeEnvFiles(splittable, shared, composeText).whole;
  const isWhole = (path: string) => conflicting.includes(path) || !splittable.some((one) => one.path === path);
  const whole = given.map(([path]) => path).filter(isWhole);

  // The variables of a `.env` that is stored whole are the project's too, because Compose interpolates them.
  const split = [...parsed].flatMap(([path, variables]) => {
    if (variables === null || (whole.includes(path) && path !== dotEnvPath)) return [];
    const storable = new Map([...variables].filter(([name, value]) => isStorable(name, value)));
    return { path, variables: storable, use: whole.includes(path) ? ('interpolated' as const) : useOf(path) };
  });
  const texts = reading.envFiles.map(({ path }) => (path === dotEnvPath ? '' : (folder.text(path) ?? '')));
  const words = new Set([composeText, ...texts].join('\n').match(/\w+/g));
  const isUsed = (name: string): boolean => isRead || project.dockerfile !== undefined || words.has(name);
  return {
    inputs: [
      ...whole.flatMap((path) => wholeInput(comparison, path, parsed.get(path) ?? new Map())),
      ...split.flatMap(({ path, variables, use }) => [
        ...variableInputs(comparison, path, variables, use, path === dotEnvPath ? isUsed : () => true),
        ...listInput(comparison, path, [...variables.keys()], use),
      ]),
    ],
    files: new Map(split.map(({ path, variables, use }) => [path, { use, names: [...variables.keys()] }])),
    paths: [...parsed.keys()],
  };
}

/** `null` if the file is not in Compose's format. An app may mount a file of its own dialect. */
function parse({ folder, dotEnv }: FolderComparison, path: string): ProjectVariables | null {
  try {
    return readEnvFile(path, folder.text(path) ?? '', dotEnv);
  } catch {
    return null;
  }
}

/**
 * Whether the file's variables cannot be the project's. Only Compose can resolve a file that is raw, or that refers to
 * a variable of a tracked or another env file.
 */
function mustStayWhole(comparison: FolderComparison, path: string, own: ProjectVariables): boolean {
  const { folder, project, reading, dotEnv, server } = comparison;
  if (reading.envFiles.some((file) => file.path === path && file.isRaw)) return true;
  const dotEnvPath = besideProject(project, '.env');
  // A tracked `.env` gets all of the project's variables, and would pass this file's on to its own containers.
  const isSplitAlready = [...own.keys()].some((name) => Object.hasOwn(server.variables, name));
  if (!isSplitAlready && folder.tracks(dotEnvPath) && reading.envFiles.some((file) => file.path === dotEnvPath))
    return true;
  const elsewhere = [dotEnvPath, ...reading.envFiles.map((file) => file.path)].map((one) => folder.text(one) ?? '');
  const isResolved = (name: string): boolean => (dotEnv.has(name) ? !folder.tracks(dotEnvPath) : own.has(name));
  const isAssigned = (name: string) =>
    new RegExp(String.raw`^\s*(?:export\s+)?${name}\s*[=:]`, 'm').test(elsewhere.join('\n'));
  const references = Array.from((folder.text(path) ?? '').matchAll(/\$\{?(\w+)/g), ([, name = '']) => name);
  return references.some((name) => !isResolved(name) && isAssigned(name));
}

/** A file that becomes whole only now would bring back each value that `idunn env set` has replaced, so Idunn asks. */
function wholeInput(comparison: FolderComparison, path: string, variables: ProjectVariables): readonly FolderInput[] {
  const { server, seen, fingerprint } = comparison;
  const wasReplaced = ([name, value]: readonly [string, string]): boolean => {
    const [before, there] = [seen?.[variableKey(path, name)], server.variables[name]];
    return before !== undefined && there !== before && there !== fingerprint(value);
  };
  const isNew = !('secret' in (server.untracked[path] ?? {}));
  return [fileInput(comparison, path, isNew && [...variables].some(wasReplaced) ? 'ask' : 'store')];
}

const variableKey = (path: string, name: string): string => `variable ${name} ${path}`;

function variableInputs(
  { server, seen, fingerprint }: FolderComparison,
  path: string,
  variables: ProjectVariables,
  use: EnvFileUse,
  isUsed: (name: string) => boolean,
): readonly FolderInput[] {
  const given = use === 'listed' && server.untracked[path] === undefined ? [] : namesOnServer(server, path, use);
  const removed = given.filter((name) => !variables.has(name) && seen?.[variableKey(path, name)] !== undefined);
  return [...variables.keys(), ...removed].flatMap((name): FolderInput[] => {
    const [value = null, stored] = [variables.get(name), server.variables[name]];
    // The binding takes this value from elsewhere, such as a server of `idunn add`.
    if (stored === null) return [];
    const here = value === null ? null : fingerprint(value);
    const isOnlyUnlisted = stored === here && !given.includes(name);
    const there = stored ?? null;
    if ((there !== here || isOnlyUnlisted) && !isUsed(name)) return [];
    const changes = [{ kind: 'variable', path, name, value }] as const;
    const label = `${name} of ${posix.normalize(path)}`;
    const input: FolderInput = { key: variableKey(path, name), label, path, here, there, changes, handling: 'store' };
    // The file may need the variable only since this commit. Under the variable's own key, that would count as known.
    return isOnlyUnlisted
      ? [input, { ...input, key: `listed ${name} ${path}`, there: null, handling: 'quiet' }]
      : [input];
  });
}

/** An env file that the server sees for the first time would get the variables of `.env` too. */
function listInput(
  { project, server, seen }: FolderComparison,
  path: string,
  names: readonly string[],
  use: EnvFileUse,
): FolderInput[] {
  if (use !== 'made' || path === besideProject(project, '.env')) return [];
  const key = `env file ${path}`;
  const isNew = seen !== null && seen[key] === undefined && server.untracked[path] === undefined;
  const changes = [{ kind: 'list', path, names }] as const;
  return [{ key, label: path, here: 'known', there: isNew ? null : 'known', changes, handling: 'quiet' }];
}
