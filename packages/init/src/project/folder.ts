// Finds the files of a folder that a project uses, so that they can be sent to the server. Idunn's own reader does
// this, because only the server has Compose.
import { posix } from 'node:path';
import { valueOf } from '../compose/interpolate.ts';
import { loadCompose } from '../compose/load.ts';
import { type ComposeService, type ComposeTable, listed, tableOf } from '../compose/service.ts';
import type { FoundProjectFiles } from './files.ts';

export interface FolderMount {
  readonly path: string;
  /** No container writes to the mount, or its paths suggest configuration or source code. Other mounts are data. */
  readonly isConfiguration: boolean;
  readonly isWritable: boolean;
}

/** All paths are relative to the folder, and lie inside it. */
export interface FolderUse {
  /** Compose files, Dockerfiles and the like. */
  readonly files: readonly string[];
  /** Env files and the files of secrets, which no commit may hold. */
  readonly secrets: readonly string[];
  readonly builds: readonly { readonly context: string; readonly dockerfile: string }[];
  readonly mounts: readonly FolderMount[];
}

const CONFIGURATION = /^\/etc\/|\b(?:conf|configs?|entrypoint|initdb|scripts|templates|html|public|static|site|src)\b/i;
const DATA = /data\b|^\/var\/(?:lib|log)\/|\b(?:uploads?|storage|media|logs?|backups?|cache|letsencrypt|acme)\b/i;

const normal = (path: string): string => posix.join(path, '.').replace(/(?<=.)\/$/, '');
export const isInside = (path: string): boolean => !/^(?:[/~]|\.\.(?:\/|$))|:/.test(path);
export const writtenPaths = (values: readonly unknown[]): readonly string[] =>
  values.flatMap((one) => (typeof one === 'string' ? normal(valueOf(one).text) : []));
const pathsIn = (values: readonly unknown[]): readonly string[] => writtenPaths(values).filter(isInside);

/** `read` answers the text of a file in the folder. Throws for a malformed compose file. */
export function folderUse(project: FoundProjectFiles, read: (path: string) => string | undefined): FolderUse {
  const { dockerfile } = project;
  if (dockerfile !== undefined)
    return { files: [dockerfile], secrets: [], builds: [{ context: '.', dockerfile }], mounts: [] };
  const { services, inactive, sources, top } = loadCompose(project.files, (path) => {
    const text = isInside(path) ? read(path) : undefined;
    return text === undefined ? undefined : { path, text, isTracked: true };
  });
  const all = [...services, ...inactive];
  const filesOf = (key: string) => Object.values(tableOf(top[key])).map((one) => tableOf(one)['file']);
  const isComposeFile = (path: string): boolean => project.files.includes(path) || /\.(?:ya?ml|json)$/.test(path);
  const builds = all.flatMap(buildsOf);
  return {
    files: pathsIn([
      ...sources.filter(isComposeFile),
      ...builds.map((build) => build.dockerfile),
      ...filesOf('configs'),
      ...all.flatMap(({ written }) => listed(written['label_file'])),
    ]),
    secrets: pathsIn([...sources.filter((path) => !isComposeFile(path)), ...filesOf('secrets')]),
    builds,
    mounts: mountsOf(all, top, builds).filter(({ path }) => isInside(path)),
  };
}

export function buildsOf({ build, written }: ComposeService): FolderUse['builds'] {
  if (build === undefined) return [];
  const further = Object.values(tableOf(tableOf(written['build'])['additional_contexts']));
  return pathsIn([build.context, ...further]).map((context) => ({ context, dockerfile: build.dockerfile }));
}

/** The paths that these services mount, also those outside the folder. */
export function mountsOf(
  services: readonly ComposeService[],
  top: ComposeTable,
  builds: FolderUse['builds'],
): readonly FolderMount[] {
  const [volumes, sourceFolders] = [tableOf(top['volumes']), ['.', ...builds.map(({ context }) => context)]];
  const uses = services
    .flatMap(({ mounts }) => mounts)
    .flatMap(({ type, source, target, isReadOnly }) => {
      const written = type === 'bind' ? source.text : tableOf(tableOf(volumes[source.text])['driver_opts'])['device'];
      return writtenPaths(source.unset ? [] : [written]).map((path) => ({ path, target, isReadOnly }));
    });
  return Array.from(
    Map.groupBy(uses, ({ path }) => path),
    ([path, alike]) => {
      const names = [path, ...alike.map(({ target }) => target)];
      const isNamedSo = names.some((name) => CONFIGURATION.test(name)) && !names.some((name) => DATA.test(name));
      const isWritable = alike.some(({ isReadOnly }) => !isReadOnly);
      return { path, isWritable, isConfiguration: !isWritable || isNamedSo || sourceFolders.includes(path) };
    },
  );
}
