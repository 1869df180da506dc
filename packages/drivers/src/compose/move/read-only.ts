// Finds the untracked files that an old project only reads. They are no data of its own: a person or a program on the
// server provides them. So a take-over stores them, as a first `up` does, or asks before it makes a copy that nothing
// updates.
import { lstat, opendir, realpath } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { consentTo, type Question, readPlainFile } from '@idunn/kernel';
import { mountModeText, SECRET_LIMIT_BYTES, STORED_FILES_LIMIT } from '@idunn/kernel/text';
import type { ProjectSurvey } from '@idunn/release';
import { pathName } from '../read/changes.ts';
import type { InspectedProject } from '../read/inspect.ts';
import { type MountedDataPath, mountedPaths } from '../read/paths.ts';
import { trackedAt } from '../read/tree.ts';
import { below } from '../run/storage.ts';
import type { PlainContainer } from './plain-project.ts';

/** Each stored file is a secret, of which a service may have 256. */
const ALL_FILES_LIMIT = 128;

type MountedFile = NonNullable<NonNullable<ProjectSurvey['oldProject']>['mountedFiles']>[number];
type OldContainers = readonly Pick<PlainContainer, 'service' | 'mounts'>[];
type Inspection = Pick<InspectedProject, 'model'> & {
  readonly reading: {
    readonly tree: string;
    readonly project: Pick<InspectedProject['reading']['project'], 'untracked'>;
  };
};

interface ReadOnlyMount {
  readonly mount: MountedDataPath;
  /** Where the old project has it. */
  readonly source: string;
  /** The files there that neither Git nor the binding has, relative to `source`. The list ends past the limit. */
  readonly lacking: readonly string[];
}

/** The files to store, from each mount of which all can be stored. */
export async function readOnlyFiles(containers: OldContainers, inspection: Inspection): Promise<MountedFile[]> {
  const files: MountedFile[] = [];
  for (const { mount, source, lacking } of await readOnlyMounts(containers, inspection)) {
    const { inTree } = mount;
    if (inTree === null || lacking.length > STORED_FILES_LIMIT) continue;
    const read = await Promise.all(lacking.map((name) => storable(join(source, name), join(inTree, name))));
    if (files.length + read.length <= ALL_FILES_LIMIT && read.every((file) => file !== null)) files.push(...read);
  }
  return files;
}

/** One question for each mount whose files the take-over would copy. */
export async function readOnlyQuestions(
  target: string,
  containers: OldContainers,
  inspection: Inspection,
): Promise<readonly Question[]> {
  const mounts = await readOnlyMounts(containers, inspection);
  // An empty folder beside the project may be waiting for files. One inside it gets them from a later `up`.
  return mounts
    .filter(({ mount, lacking }) => mount.inTree === null || lacking.length > 0)
    .map(({ mount, source }) => ({
      consent: consentTo('copy', pathName(mount)),
      danger:
        `The project only reads ${pathName(mount)}, so something else on the server fills it. ${target} would get ` +
        `a copy that nothing updates, and that backups hold unencrypted. To go on reading it, mount it as ${source}.`,
    }));
}

async function readOnlyMounts(containers: OldContainers, { model, reading }: Inspection): Promise<ReadOnlyMount[]> {
  if (model === null || containers.length === 0) return [];
  const tracked = (path: string) => trackedAt(reading.tree, path);
  const mounted = mountedPaths(model, tracked);
  const found: ReadOnlyMount[] = [];
  for (const mount of mounted) {
    const { inData, inTree } = mount;
    const isData = mounted.some((other) => other.isWritable && below(other.inData, inData) !== null);
    if (isData || found.some((one) => one.mount.inData === inData)) continue;
    const source = await oldSourceOf(containers, mount);
    if (!source) continue;

    // A mount of its own decides about each path in it.
    const skips = (name: string): boolean =>
      name === '.git' || (name !== '' && mounted.some((other) => other.inData === join(inData, name)));
    const isProvided = (path: string): boolean =>
      tracked(path) !== 'untracked' || Object.hasOwn(reading.project.untracked, path);
    const lacking: string[] = [];
    for await (const name of filesBelow(source, '', skips)) {
      if (inTree !== null && isProvided(join(inTree, name))) continue;
      if (lacking.push(name) > STORED_FILES_LIMIT) break;
    }
    found.push({ mount, source, lacking });
  }
  return found;
}

/** The path on the machine that the old project has bound at the same place. */
export async function oldSourceOf(
  containers: OldContainers,
  { service, target }: MountedDataPath,
): Promise<string | null> {
  const old = containers
    .flatMap((container) => (container.service === service ? container.mounts : []))
    .find(({ Type, Destination }) => Type === 'bind' && resolve('/', Destination) === resolve('/', target));
  return old === undefined ? null : realpath(old.Source).catch(() => null);
}

/** Follows no link, so a link counts as a file. */
async function* filesBelow(root: string, name: string, skips: (name: string) => boolean): AsyncGenerator<string> {
  const status = skips(name) ? null : await lstat(join(root, name)).catch(() => null);
  if (status === null) return;
  if (!status.isDirectory()) return yield name;
  for await (const entry of await opendir(join(root, name))) yield* filesBelow(root, join(name, entry.name), skips);
}

/** `null` for a link, a socket, or a file that is too large. */
async function storable(file: string, path: string): Promise<MountedFile | null> {
  const status = await lstat(file).catch(() => null);
  if (!status?.isFile() || status.size > SECRET_LIMIT_BYTES) return null;
  const bytes = await readPlainFile(file, { limitBytes: SECRET_LIMIT_BYTES }).catch(() => null);
  const { uid, gid, mode } = status;
  return bytes && { path, content: bytes.toString('base64'), mode: mountModeText({ kind: 'file', uid, gid, mode }) };
}
