// Where a project lies on the disk, and what it is called in Docker.
import { join, relative } from 'node:path';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { digestBytes } from '@idunn/kernel';
import type { ComposeContext } from './context.ts';

/** The labels of everything that Idunn makes in Docker for a project. */
export const LABEL = {
  fleet: 'idunn.compose.fleet',
  target: 'idunn.compose.target',
  /** This label is set only on a copy. */
  copy: 'idunn.compose.copy',
  /** This label is set only on a container that was made for one run of a job. It has the job's name. */
  job: 'idunn.compose.job',
  /** Compose sets these two labels itself. */
  project: 'com.docker.compose.project',
  service: 'com.docker.compose.service',
} as const;

/** One instance of a project: the live one, or a copy, as for a rehearsal. */
export interface ProjectPlacement {
  readonly target: string;
  /** Compose's project name. It begins every name in Docker. */
  readonly name: string;
  /** Holds every volume and every mounted file. For the live project, it is the state's store. */
  readonly data: string;
  /** A directory in memory that only root can enter. It holds the resolved model and the uploaded files. */
  readonly privateDirectory: string;
  readonly isCopy: boolean;
}

type Machine = Pick<ComposeContext, 'fleet' | 'directories'>;

/** The Compose name of a live project. `_` is a safe separator, because no fleet or target has it in its name. */
export const projectName = ({ fleet }: Pick<Machine, 'fleet'>, target: string): string => `idunn_${fleet}_${target}`;

/**
 * Recognizes a build's container by the random name that Docker gives it, such as `/eager_turing`. Its labels cannot be
 * trusted: they come from a Dockerfile, so a preview could imitate production's (I11).
 */
export const isOfBuild = (containerName: string): boolean => /^\/[a-z]+_[a-z]+\d?$/.test(containerName);

/** Whom a container belongs to: a replica by its number, or the canary of a rollout. */
export type ContainerOwner = number | 'canary';

/**
 * The containers of a further replica and of a canary are *extra* containers. Compose knows each as a service of its
 * own, whose name ends in this suffix. So Compose never counts or removes one while it starts the others. A label would
 * not do, because an image can set labels.
 */
export const extraSuffix = (owner: ContainerOwner, activation: string): string =>
  `.idunn-${owner}-${digestBytes(activation).slice(7, 15)}`;

/** Reads Compose's label for the service. `suffix` is empty for a container of the first replica. */
export function serviceIn(labels: Readonly<Record<string, string>> | null | undefined): {
  readonly service: string;
  readonly owner: ContainerOwner;
  readonly suffix: string;
} {
  const label = labels?.[LABEL.service] ?? '';
  const [suffix = '', owner = '1'] = /\.idunn-(\d+|canary)-[0-9a-f]{8}$/.exec(label) ?? [];
  return {
    service: label.slice(0, label.length - suffix.length),
    owner: owner === 'canary' ? owner : Number(owner),
    suffix,
  };
}

/** Recognizes a job's container. An image could set the job's label, but Compose itself sets the other. */
export const isOfJob = (labels: Readonly<Record<string, string>> | null | undefined): boolean =>
  labels?.[LABEL.job] !== undefined && labels['com.docker.compose.oneoff'] === 'True';

/** The driver's own durable files about a target. They are in no backup. The directory exists for every project. */
export const projectDirectory = ({ directories }: Pick<Machine, 'directories'>, target: string): string =>
  join(directories.state, 'projects', target);

export const dataDirectory = ({ root }: Pick<StateContract, 'root'>): string => join(root, PROJECT_STORE.path);

export function livePlacement(machine: Machine, target: string, state: Pick<StateContract, 'root'>): ProjectPlacement {
  const name = projectName(machine, target);
  return { target, name, data: dataDirectory(state), privateDirectory: privateDirectory(machine, name), isCopy: false };
}

/** `kind` tells apart the copies of one target that may run at the same time. */
export function copyPlacement(machine: Machine, target: string, kind: string, data: string): ProjectPlacement {
  const name = `idunn-${kind}_${machine.fleet}_${target}`;
  return { target, name, data, privateDirectory: privateDirectory(machine, name), isCopy: true };
}

export const privateDirectory = ({ directories }: Machine, name: string): string =>
  join(directories.runtime, 'projects', name);

/** A named volume, relative to the data directory. */
export const volumePath = (name: string): string => join('volumes', name);

/** The folder of a backup's data in which plain Compose runs the project. */
export const PLAIN_PATH = 'plain';

/** While Compose reads a project, it sees the tree at this path. So every relative path of the model begins with it. */
export const TREE_PATH = '/.idunn/beside/1/2/tree';
/** `~` in a compose file. */
export const HOME_PATH = '/.idunn/beside/home';
const BESIDE_PATH = '/.idunn/beside';

export type PathPlace =
  /** In the repository, tracked or not. `inTree` is empty for its root. */
  | { readonly kind: 'tree'; readonly inTree: string; readonly inData: string }
  /** Relative, but outside the repository, such as `../files` or `~/data`. It is state like any other directory. */
  | { readonly kind: 'beside'; readonly inData: string }
  | { readonly kind: 'host' };

const isInside = (path: string): boolean => path !== '..' && !path.startsWith('../');

/** What an absolute path of a resolved model names. `inData` is relative to the data directory. */
export function placeOfPath(path: string): PathPlace {
  const [inTree, beside] = [relative(TREE_PATH, path), relative(BESIDE_PATH, path)];
  if (isInside(inTree)) return { kind: 'tree', inTree, inData: join('files', inTree) };
  return isInside(beside) ? { kind: 'beside', inData: join('beside', beside) } : { kind: 'host' };
}

/** Converts a data path under `beside` back to the path that a compose file in the repository's root would write. */
export function writtenPathOf(inData: string): string {
  const path = join(BESIDE_PATH, '..', inData);
  const inHome = relative(HOME_PATH, path);
  return isInside(inHome) ? join('~', inHome) : relative(TREE_PATH, path);
}
