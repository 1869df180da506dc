// Finds the files of a repository that make up a Compose project. All paths are relative to the repository's top.

import { posix } from 'node:path';
import { DOCKERFILES, FOR_DEVELOPMENT, FOR_OTHERS } from '../declared/files.ts';
import { idOf } from '../names.ts';

export interface FoundProjectFiles {
  /** Empty for a lone Dockerfile. */
  readonly files: readonly string[];
  readonly dockerfile?: string;
  /** Compose finds these files by default at the repository's top, so the binding need not name them. */
  readonly isImplied?: true;
}

export interface FileChoices {
  readonly choices: readonly FoundProjectFiles[];
  /** The first choice is what Compose or `docker build` would take here. Otherwise somebody must choose. */
  readonly hasDefault: boolean;
}

/** In the order in which Compose looks for them. */
export const USUAL_COMPOSE_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
export const OVERRIDES = ['compose', 'docker-compose'].flatMap((name) => [
  `${name}.override.yml`,
  `${name}.override.yaml`,
]);
const COMPOSE_FILE =
  /(?:^|[/.-])compose(?:[._-][\w.-]+)?\.ya?ml$|(?:^|(?:^|\/)(?:docker|compose)\/)prod(?:uction)?\.ya?ml$/;
const FOR_PRODUCTION = /(?:^|[/._-])(?:prod|production|deploy|deployment)(?:[/._-]|$)/i;
/** These words count only in the file's own name, because a folder called `server` usually holds a back end. */
const FOR_A_SERVER = /[._-](?:server|live|release|self-?host(?:ed)?)\.ya?ml$/i;
const NOT_FOR_A_SERVER = /(?:^|\/)(?:\.devcontainer|\.github|node_modules|vendor|tests?|e2e|fixtures)\/|override/;
const CHOICES_LIMIT = 9;

export const isDockerfile = (path: string): boolean => DOCKERFILES.test(path);

export const isNamedForDevelopment = (path: string): boolean =>
  FOR_DEVELOPMENT.test(path) || FOR_OTHERS.test(posix.basename(path));

/** Only the file and its own folder count, because `deploy/monitoring/compose.yml` is not the app. */
export const isNamedForProduction = (path: string): boolean =>
  (FOR_PRODUCTION.test(path.split('/').slice(-2).join('/')) || FOR_A_SERVER.test(path)) && !isNamedForDevelopment(path);

const rankOf = (path: string): number => (isNamedForProduction(path) ? 0 : isNamedForDevelopment(path) ? 2 : 1);

export const pathsOf = ({ files, dockerfile }: FoundProjectFiles): readonly string[] =>
  dockerfile === undefined ? files : [dockerfile];

/** The files as a binding names them. */
export const settingOfFiles = ({ files, dockerfile, isImplied }: FoundProjectFiles) =>
  dockerfile === undefined ? { files: isImplied ? [] : [...files] } : { dockerfile };

/** Compose resolves relative paths, and looks for `.env`, beside the first file. */
export const besideProject = (project: FoundProjectFiles, name: string): string =>
  posix.join(posix.dirname(pathsOf(project)[0] ?? '.'), name);

const withParents = (directory: string): readonly string[] =>
  directory === '' || directory === '.' ? ['.'] : [directory, ...withParents(posix.dirname(directory))];

function defaultIn(paths: readonly string[], directory: string): FoundProjectFiles | null {
  const first = (names: readonly string[]) =>
    names.map((name) => posix.join(directory, name)).find((path) => paths.includes(path));
  const [base, override] = [first(USUAL_COMPOSE_FILES), first(OVERRIDES)];
  if (base === undefined) return null;
  return { files: override === undefined ? [base] : [base, override], ...(directory === '.' && { isImplied: true }) };
}

/** The projects that `idunn up` could run from the directory `prefix`. The list may be empty. */
export function projectChoices(paths: readonly string[], prefix: string): FileChoices {
  const directories = withParents(prefix);
  const wanted = paths.filter((path) => !NOT_FOR_A_SERVER.test(path)).toSorted((a, b) => rankOf(a) - rankOf(b));
  const composeFiles = wanted.filter((path) => COMPOSE_FILE.test(path));
  const dockerfiles = wanted.filter(isDockerfile);
  const asChoice = (file: string): FoundProjectFiles => {
    if (isDockerfile(file)) return { files: [], dockerfile: file };
    return (
      (USUAL_COMPOSE_FILES.includes(posix.basename(file)) && defaultIn(paths, posix.dirname(file))) || { files: [file] }
    );
  };
  // A production file's name does not show whether it stands alone or overrides the usual file, so both are offered.
  const forms = (file: string): readonly FoundProjectFiles[] => {
    const [base = file] = defaultIn(paths, posix.dirname(file))?.files ?? [];
    const mayOverride = base !== file && !isDockerfile(file) && isNamedForProduction(posix.basename(file));
    return mayOverride ? [{ files: [base, file] }, { files: [file] }] : [asChoice(file)];
  };
  const limited = (choices: readonly FoundProjectFiles[], hasDefault: boolean): FileChoices => ({
    choices: choices.slice(0, CHOICES_LIMIT),
    hasDefault,
  });

  const usual = directories.map((directory) => defaultIn(paths, directory)).find((one) => one !== null);
  const [base] = usual?.files ?? [];
  if (usual && base !== undefined) {
    const others = composeFiles.filter((file) => isProductionBelow(file, posix.dirname(base)) && file !== base);
    return limited([usual, ...others.flatMap(forms)], true);
  }

  const nearest = directories.map((one) => posix.join(one, 'Dockerfile')).find((path) => paths.includes(path));
  if (nearest === undefined) return limited([...composeFiles, ...dockerfiles].flatMap(forms), false);
  const directory = posix.dirname(nearest);
  const others = [
    ...composeFiles.filter((file) => !posix.relative(directory, file).startsWith('../')),
    ...dockerfiles.filter((file) => isProductionBelow(file, directory)),
  ];
  return limited([nearest, ...others].flatMap(forms), true);
}

function isProductionBelow(file: string, directory: string): boolean {
  const relativePath = posix.relative(directory, file);
  return !relativePath.startsWith('../') && (FOR_PRODUCTION.test(relativePath) || FOR_A_SERVER.test(relativePath));
}

/** Derives a service's name from a folder's. Empty if the folder's name has no usable letter or digit. */
export const nameOfFolder = (folder: string): string => idOf(folder.normalize('NFKD').replaceAll(/\p{M}/gu, ''));
