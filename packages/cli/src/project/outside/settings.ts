// The inputs that steer Compose itself: its choice of files, its profiles, and the variables of the shell.
import { posix } from 'node:path';
import {
  type FoundProjectFiles,
  isPlainValue,
  OVERRIDES,
  type ProjectVariables,
  pathsOf,
  projectChoices,
  readProjectIn,
  USUAL_COMPOSE_FILES,
} from '@idunn/init';
import { shellLine } from '@idunn/install/shell';
import type { FolderComparison, WorkFolder } from './folder.ts';
import type { FolderInput } from './input.ts';

export type Shell = (name: string) => string | undefined;

/** The server gives these a meaning of its own, and no project means the laptop's value. */
const OWN_VARIABLES = /^(?:HOME|PWD|PATH|_|COMPOSE_.*|IDUNN_.*)$/;

export const profilesIn = (text: string | undefined): readonly string[] => text?.match(/[^\s,]+/g) ?? [];

/** The files that Compose takes by default in a directory, if only the paths that pass `exists` count. */
function defaultFiles(directory: string, exists: (path: string) => boolean): readonly string[] {
  const paths = [...USUAL_COMPOSE_FILES, ...OVERRIDES].map((name) => posix.join(directory, name)).filter(exists);
  return projectChoices(paths, directory).choices[0]?.files ?? [];
}

/** The files that the server runs. `listed` is the `COMPOSE_FILE` of a tracked `.env`. */
export function serverFiles(
  folder: WorkFolder,
  { files, dockerfile }: FolderComparison['server'],
  listed: readonly string[],
): FoundProjectFiles {
  if (dockerfile !== undefined) return { files: [], dockerfile };
  const isSent = (path: string): boolean => (folder.isPlain ? folder.status(path) !== null : folder.tracks(path));
  const chosen = [files, listed, defaultFiles('.', isSent)].find((one) => one.length > 0);
  return chosen === undefined ? { files: [], dockerfile: 'Dockerfile' } : { files: chosen };
}

/**
 * The files that Compose would run here: those that `COMPOSE_FILE` lists, or else its default files with an untracked
 * override. If the user chose other files than the default ones, those stay.
 */
export function localFiles(folder: WorkFolder, { files }: FoundProjectFiles, listed: readonly string[]) {
  const exists = (path: string): boolean => folder.status(path) !== null;
  if (listed.length > 0 && listed.every(exists)) return listed;
  if (folder.isPlain || files.length === 0) return files;
  const directory = posix.dirname(files[0] ?? '');
  const committed = defaultFiles(directory, (path) => folder.tracks(path));
  const isDefault = committed.join() === files.filter((path) => folder.tracks(path)).join();
  return isDefault ? defaultFiles(directory, exists) : files;
}

export function composeFilesInput(
  { target, folder, fingerprint, typed }: Pick<FolderComparison, 'target' | 'folder' | 'fingerprint' | 'typed'>,
  there: readonly string[],
  here: readonly string[],
): FolderInput {
  const added = here.filter((path) => !there.includes(path) && !folder.isPlain && !folder.tracks(path));
  const [path] = added;
  const common = { key: 'compose files', here: fingerprint(here.join()), there: fingerprint(there.join()) };
  const changes = [{ kind: 'compose-files', files: here }] as const;
  if (path !== undefined) {
    const warning = 'Compose would also read {}, which Git does not track. The server runs without it.';
    return { ...common, label: added.join(', '), path, changes, handling: 'ask', warning };
  }
  const [lost, ...alsoLost] = there.filter((file) => !here.includes(file));
  // A stored override that the folder has lost is removed like any other stored file.
  if (lost && here.every((file) => there.includes(file)) && there.some((file) => folder.status(file) === null)) {
    const warning = 'The server also runs {}, which this folder lacks. Storing that change removes it there.';
    return { ...common, label: [lost, ...alsoLost].join(', '), path: lost, changes, handling: 'store', warning };
  }
  const command = shellLine(['idunn', 'up', target, ...here.flatMap((file) => ['--compose', typed(file)])]);
  const warning = `COMPOSE_FILE names {}, and the server runs ${there.join(' with ')}. To switch: ${command}`;
  return { ...common, label: here.join(' with '), changes: [], handling: 'name', warning };
}

/** No input removes a profile, because Compose too leaves the containers of other profiles running. */
export const profileInputs = (
  { target, server }: FolderComparison,
  profiles: readonly string[],
  implied: readonly string[],
) =>
  profiles.map(
    (name): FolderInput => ({
      key: `profile ${name}`,
      label: `the profile ${name}`,
      here: 'on',
      there: (server.profiles.length > 0 ? server.profiles : implied).includes(name) ? 'on' : null,
      changes: [...implied, name].map((one) => ({ kind: 'profile', name: one })),
      handling: 'store',
      warning: `The server runs without {}. To add it: COMPOSE_PROFILES=${name} idunn up ${target} --yes`,
    }),
  );

/**
 * The variables of the shell that change what Compose makes of the project. Idunn only names them, because a stranger's
 * compose file could ask for any credential in the user's shell.
 */
export function shellInputs(
  comparison: FolderComparison,
  shell: Shell,
  base: ProjectVariables,
): readonly FolderInput[] {
  const { target, folder, project, reading, dotEnv, server, fingerprint } = comparison;
  if (project.dockerfile !== undefined) return [];
  const dotEnvPath = posix.join(posix.dirname(pathsOf(project)[0] ?? ''), '.env');
  const paths = [...reading.definitions, ...reading.envFiles.map(({ path }) => path), dotEnvPath];
  const names = new Set(paths.flatMap((path) => folder.text(path)?.match(/[A-Za-z_]\w*/g) ?? []));
  const matters = (name: string, value: string): boolean => {
    if (reading.inherited.includes(name)) return value !== dotEnv.get(name);
    const variables = new Map([...base, [name, value]]);
    return readProjectIn(project, (path) => folder.text(path), variables).resolved !== reading.resolved;
  };

  return [...names].flatMap((name): FolderInput | [] => {
    const value = OWN_VARIABLES.test(name) ? undefined : shell(name);
    if (value === undefined || !matters(name, value)) return [];
    const words = isPlainValue(name, value) ? [`${name}=${value}`] : [name, '--secret'];
    const command = shellLine(['idunn', 'env', 'set', target, ...words]);
    return {
      key: `shell ${name}`,
      label: `${name} of your shell`,
      here: fingerprint(value),
      there: server.variables[name] ?? null,
      changes: [],
      handling: 'name',
      warning: `Compose would use {}, and the server does not. To set it there: ${command}`,
    };
  });
}
