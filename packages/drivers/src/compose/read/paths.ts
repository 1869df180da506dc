// The paths that a model mounts. Pure.
import { basename, resolve } from 'node:path';
import type { ProjectFiles } from '@idunn/config';
import { MOUNT_MODES_FILE } from '@idunn/kernel/text';
import type { ProjectSurvey } from '@idunn/release';
import type { ComposeModel } from '../model.ts';
import { placeOfPath, volumePath } from '../names.ts';
import { anonymousVolume, below, pathsOf } from '../run/storage.ts';
import { type TrackedAt, textOf } from './grants/findings.ts';
import type { Tracked } from './tree.ts';

export interface MountedDataPath {
  readonly service: string;
  /** Relative to the data directory. */
  readonly inData: string;
  /** `null` for a path beside the repository. */
  readonly inTree: string | null;
  readonly tracked: Tracked;
  readonly isWritable: boolean;
  /** Where the container sees it. */
  readonly target: string;
}

/** The mounted paths in or beside the repository, including those behind a bind volume. Host paths are left out. */
export const mountedPaths = (model: ComposeModel, trackedAt: TrackedAt): readonly MountedDataPath[] =>
  Object.entries(model.services).flatMap(([service, written]) =>
    pathsOf(model, written).flatMap(({ path, kind, isWritable, target }) => {
      const place = placeOfPath(resolve('/', path));
      if (kind === 'file' || place.kind === 'host') return [];
      const inTree = place.kind === 'tree' ? place.inTree : null;
      const tracked = inTree === null ? 'untracked' : trackedAt(inTree);
      return { service, inData: place.inData, inTree, tracked, isWritable, target };
    }),
  );

/** The named volumes that Idunn keeps, and that a container mounts. */
export function keptVolumes({ services, volumes = {} }: ComposeModel): readonly string[] {
  const mounts = Object.values(services).flatMap((service) => service.volumes ?? []);
  return Object.entries(volumes)
    .filter(
      ([, { external, driver = 'local', driver_opts: options = {} }]) =>
        !external && driver === 'local' && Object.keys(options).length === 0,
    )
    .map(([name]) => name)
    .filter((name) => mounts.some(({ type, source }) => type === 'volume' && source === name));
}

/**
 * The mounted paths that can hold data. Tracked and uploaded files are left out, because each release provides them.
 */
export const dataPaths = (
  mounted: readonly MountedDataPath[],
  uploaded: readonly string[],
): readonly MountedDataPath[] =>
  mounted.filter(({ tracked, isWritable, inTree }) =>
    tracked === 'untracked' ? !uploaded.includes(inTree ?? '/') : tracked === 'directory' && isWritable,
  );

/** Maps each data directory to the anonymous volumes that its containers would use if it were not mounted. */
export function stateVolumes(
  model: ComposeModel,
  paths: readonly MountedDataPath[],
): Record<string, readonly string[]> {
  const kept = keptVolumes(model);
  const named = Object.entries(model.services).flatMap(([service, { volumes = [] }]) =>
    volumes.flatMap(({ type, source = '', target }) =>
      type === 'volume' && kept.includes(source) ? { service, inData: volumePath(source), target: textOf(target) } : [],
    ),
  );
  return Object.fromEntries(
    Array.from(
      Map.groupBy([...named, ...paths], ({ inData }) => inData),
      ([inData, mounts]) => [
        inData,
        mounts.map(({ service, target }) => volumePath(anonymousVolume(service, resolve('/', target)))),
      ],
    ),
  );
}

export const isEnvFile = (path: string): boolean => /^\.env(?:\.[\w.-]+)?$|\.env$/.test(basename(path));

/**
 * The uploaded files in a writable mount, whose changes by a container are kept as data. Env files, compose files and
 * the files of `secrets` are left out, because backups hold the data and must not hold those. Only their edits are
 * kept.
 */
export function writableUploadPaths(
  model: ComposeModel,
  { files, untracked }: Pick<ProjectFiles, 'files' | 'untracked'>,
  trackedAt: TrackedAt,
): readonly string[] {
  const roots = mountedPaths(model, trackedAt).flatMap(({ inTree, isWritable }) => (isWritable ? (inTree ?? []) : []));
  const secrets = untrackedSecretFiles(model, trackedAt).flatMap(({ path, use }) => (use === 'secret' ? path : []));
  const leftOut = [MOUNT_MODES_FILE, ...files, ...secrets];
  return Object.entries(untracked).flatMap(([path, file]) => {
    // An empty file is stored as an env file without variables.
    const hasVariables = isEnvFile(path) || ('variables' in file && file.variables.length > 0);
    const isMounted = !path.startsWith('../') && roots.some((root) => below(root, path) !== null);
    return isMounted && !hasVariables && !leftOut.includes(path) ? path : [];
  });
}

/** The untracked env files that containers mount. Docker would mount an empty directory for a missing one. */
export const mountedEnvFiles = (mounted: readonly MountedDataPath[]): readonly string[] =>
  mounted.flatMap(({ inTree, tracked }) =>
    inTree !== null && tracked === 'untracked' && isEnvFile(inTree) ? inTree : [],
  );

/** The files of secrets and configs that are in the repository, and that Git does not track. */
export const untrackedSecretFiles = (model: ComposeModel, trackedAt: TrackedAt): ProjectSurvey['missingFiles'] =>
  (['secret', 'config'] as const).flatMap((use) =>
    Object.values(model[`${use}s`] ?? {}).flatMap(({ file }) => {
      const place = file === undefined ? null : placeOfPath(resolve('/', textOf(file)));
      return place?.kind === 'tree' && trackedAt(place.inTree) === 'untracked' ? { path: place.inTree, use } : [];
    }),
  );
