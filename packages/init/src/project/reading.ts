// What a project reads when Compose runs it in a folder. Idunn's own reader finds that, since a laptop may lack Docker.
import { createHmac } from 'node:crypto';
import { posix } from 'node:path';
import { contextPathsRead, readDockerfile } from '@idunn/kernel/dockerfile';
import { loadCompose } from '../compose/load.ts';
import { listed, tableOf } from '../compose/service.ts';
import { besideProject, type FoundProjectFiles } from './files.ts';
import { buildsOf, type FolderMount, isInside, mountsOf, writtenPaths } from './folder.ts';
import type { ProjectVariables } from './values.ts';

export interface FolderBuild {
  readonly context: string;
  readonly dockerfile: string;
  /** The patterns that the Dockerfile copies from this context. `.` stands for all of it. */
  readonly copies: readonly string[];
}

/** All paths are relative to the folder. Only those of `envFiles` and `mounts` may lead out of it. */
export interface ProjectReading {
  /** What Compose reads for the model, apart from `.env` and `envFiles`: compose files, includes, label files. */
  readonly definitions: readonly string[];
  readonly envFiles: readonly { readonly path: string; readonly isRaw: boolean }[];
  readonly secretFiles: readonly string[];
  readonly configFiles: readonly string[];
  readonly builds: readonly FolderBuild[];
  readonly mounts: readonly FolderMount[];
  /** The variables from which secrets and configs take their content, and those that builds inherit. */
  readonly inherited: readonly string[];
  /** The resolved services as a text, which holds secrets. It only serves to tell two readings apart. */
  readonly resolved: string;
}

type Read = (path: string) => string | undefined;

/** Tells values apart without showing them. The salt keeps equal values of different folders from looking alike. */
export const fingerprintOf = (salt: string, value: string | Uint8Array): string =>
  createHmac('sha256', salt).update(value).digest('hex').slice(0, 32);

/** Reads the services whose profiles are on. Throws for a malformed compose file. */
export function readProjectIn(project: FoundProjectFiles, read: Read, shell: ProjectVariables): ProjectReading {
  const { dockerfile } = project;
  if (dockerfile !== undefined) {
    const none = { definitions: [], envFiles: [], secretFiles: [], configFiles: [], mounts: [], inherited: [] };
    return { ...none, builds: [{ context: '.', dockerfile, copies: copiesOf(read(dockerfile)) }], resolved: '' };
  }
  const reader = (path: string) => {
    const text = isInside(path) ? read(path) : undefined;
    return text === undefined ? undefined : { path, text, isTracked: true };
  };
  const { services, inactive, sources, top } = loadCompose(project.files, reader, '', shell);
  const envFilesOf = (some: typeof services) =>
    some
      .flatMap(({ written }) => listed(written['x-env-files']).map(tableOf))
      .map(({ path, format }) => ({ path: posix.normalize(String(path)), isRaw: format === 'raw' }));
  const others = [besideProject(project, '.env'), ...envFilesOf([...services, ...inactive]).map(({ path }) => path)];
  const valuesOf = (section: string, key: string) =>
    Object.values(tableOf(top[section])).map((one) => tableOf(one)[key]);
  const inside = (paths: readonly unknown[]) => [...new Set(writtenPaths(paths).filter(isInside))];

  const builds = services.flatMap((service) =>
    buildsOf(service).map((build) => {
      const inline = tableOf(service.written['build'])['dockerfile_inline'];
      const isMain = build.context === posix.normalize(service.build?.context ?? '');
      const text = typeof inline === 'string' ? inline : reader(build.dockerfile)?.text;
      return { ...build, copies: isMain ? copiesOf(text, service.build?.stage) : ['.'] };
    }),
  );
  const inheritedArguments = services.flatMap(({ written }) =>
    Object.entries(tableOf(tableOf(written['build'])['args'])).flatMap(([name, value]) => (value === null ? name : [])),
  );
  return {
    definitions: inside([
      ...sources.filter((path) => !others.includes(path)),
      ...services.flatMap(({ written }) => listed(written['label_file'])),
    ]),
    envFiles: [...new Map(envFilesOf(services).map((file) => [file.path, file])).values()],
    secretFiles: inside(valuesOf('secrets', 'file')),
    configFiles: inside(valuesOf('configs', 'file')),
    builds,
    mounts: mountsOf(services, top, builds),
    inherited: [
      ...inheritedArguments,
      ...['secrets', 'configs'].flatMap((section) => valuesOf(section, 'environment').flatMap(listed).map(String)),
    ],
    resolved: JSON.stringify([services.map(({ written }) => written), top], (key, value) =>
      key.startsWith('x-') ? undefined : value,
    ),
  };
}

function copiesOf(dockerfile: string | undefined, stage?: string): readonly string[] {
  try {
    const { stages } = readDockerfile(dockerfile ?? '', { stage, args: new Map(), architecture: process.arch });
    const paths = stages.flatMap(({ instructions }) => instructions.flatMap(contextPathsRead));
    // A path with a variable, a quote or an escape could name any file.
    return paths.map((path) => (/[$"'\\]/.test(path) ? '.' : posix.join('.', path, '.').replace(/\/$/, '')));
  } catch {
    return ['.'];
  }
}
