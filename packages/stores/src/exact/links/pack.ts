// Finds the linked files of a copy that is packed in parts, and gives the backup links to them.
import { lstatSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { PROJECT_STORE } from '@idunn/config';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { type BackupFile, listBackups } from '../../backups/directory.ts';
import { type BackupFacts, hasLiveFiles, withWarnings } from '../../backups/manifest.ts';
import { LINKED_TREE } from '../../backups/parts/layout.ts';
import { statusOf } from '../entries.ts';
import { indexIn } from '../mirror-index.ts';
import { bytesOf, encodePath, type RawPath, rawPath } from '../names.ts';
import type { NameFilter } from '../walk.ts';
import { withDigests } from './digests.ts';
import { editedWarnings } from './edited.ts';
import { type LinkedPart, linkIntoBackup, listInBackup } from './in-backup.ts';
import { removeLinks } from './layers.ts';
import { factsOf, fileOf, hasOtherContent, type LinkedDirectory, type LinkedFile, linkedIn } from './linked-file.ts';
import { type FormerOwners, formerOwnersOf, hasOwner, type OwnerAndMode, ownerOf, withFormerOwner } from './owners.ts';
import { type LinkedSource, readSource } from './place.ts';
import { type LinkRules, linkableFiles } from './rules.ts';
import { sharedInodesIn } from './unshare.ts';

const DATA = PROJECT_STORE.path;

interface LinkingOrders {
  readonly root: string;
  readonly file: string;
  readonly facts: BackupFacts;
  readonly links?: LinkRules | undefined;
}

export interface PackedLinks {
  /** `null` if the backup has no links. */
  readonly linked: LinkedPart | null;
  /** Leaves out the files that the backup has as links. */
  readonly namesIn?: NameFilter;
  /** The owners and modes that the archives must have in place of the present ones. */
  readonly owners: FormerOwners;
  readonly facts: BackupFacts;
}

/**
 * A snapshot's index says which files are linked. Data that a restore has set aside has none, and needs the rules.
 * Either lies directly in the state root.
 */
export async function packLinks({ root, file, facts, links }: LinkingOrders): Promise<PackedLinks> {
  const [top, owners] = [indexIn(root), formerOwnersOf(root)];
  const others = await othersWithLinks(file, facts.target);
  const directories = top === undefined ? linkableIn(root, links, owners, others) : [...linkedIn(top)];
  const isLinked = directories.length > 0 && linkIntoBackup(root, file, directories);
  const linked = isLinked ? listInBackup(file, withDigests(file, directories, others)) : null;
  if (linked === null) {
    await removeLinks(join(file, LINKED_TREE));
    const changes = changesIn(root, directories);
    return {
      linked,
      owners: new Map([...owners, ...changes.owners]),
      facts: withWarnings(facts, editedWarnings(changes.edited)),
    };
  }
  const byPath = Map.groupBy(directories, ({ path }) => DATA + path);
  const namesIn: NameFilter = (path, names) =>
    names.filter((name) => byPath.get(path)?.some(({ files }) => files.has(name)) !== true);
  const shared = { files: linked.files, bytes: linked.bytes, root: dirname(root), liveBytes: linked.liveBytes };
  return { linked, namesIn, owners, facts: { ...facts, linked: shared } };
}

/** The backups with linked files beside `file`, newest first. */
async function othersWithLinks(file: string, target: string): Promise<readonly BackupFile[]> {
  const { backups } = await listBackups(dirname(file), target);
  return backups.filter((backup) => backup.file !== file && backup.manifest.linked !== undefined);
}

/** A directory that has both hard links and shared copies is listed twice, so that no restore links a copy back. */
function linkableIn(
  root: string,
  rules: LinkRules | undefined,
  owners: FormerOwners,
  others: readonly BackupFile[],
): readonly LinkedDirectory[] {
  const found = Array.from(rules === undefined ? [] : linkableFiles(join(root, DATA), rules), ({ path, status }) => ({
    path,
    links: status.nlink,
    file: fileOf(factsOf(withFormerOwner(status, owners))),
  }));
  const live = found.length === 0 ? new Set<number>() : inodesThatMayBeLive(dirname(root), others);
  return [...Map.groupBy(found, ({ path }) => dirname(path))].flatMap(([directory, all]) => {
    const hasHardLinks = all.some(({ file }) => live.has(file.inode));
    // A file that nothing shares can be either. As a hard link it takes no room when it is restored.
    const kinds = Map.groupBy(all, ({ file, links }) => !live.has(file.inode) && !(hasHardLinks && links === 1));
    return [...kinds].map(([areCopies, some]) => ({
      path: directory,
      files: new Map<RawPath, LinkedFile>(some.map(({ path, file }) => [basename(path), file])),
      areCopies,
    }));
  });
}

/** The shared files that are live, or that the restore of another backup or of a snapshot would link back. */
function inodesThatMayBeLive(stateRoot: string, backups: readonly BackupFile[]): ReadonlySet<number> {
  const inodes = new Set(sharedInodesIn(join(stateRoot, DATA)));
  const sources: readonly LinkedSource[] = [
    ...readdirSync(stateRoot, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && entry.name.startsWith(OWN_FILES))
      .map(({ name }) => ({ root: join(stateRoot, name) })),
    ...backups.filter(({ manifest }) => hasLiveFiles(manifest)).map(({ file }) => ({ backup: file })),
  ];
  for (const source of sources) {
    try {
      const { data, directories } = readSource(source);
      for (const { path, files } of directories.filter(({ areCopies }) => !areCopies))
        for (const name of files.keys()) inodes.add(statusOf(bytesOf(`${rawPath(data)}${path}/${name}`))?.ino ?? 0);
    } catch {
      // A backup that is damaged, or was deleted meanwhile, links nothing back.
    }
  }
  return inodes;
}

/** Finds what has happened to hard-linked files since the copy. */
function changesIn(root: string, directories: readonly LinkedDirectory[]) {
  const [edited, owners] = [[] as string[], new Map<number, OwnerAndMode>()];
  for (const { path, files } of directories)
    for (const [name, recorded] of files) {
      const inRoot = `${DATA}${path}/${name}`;
      const status = lstatSync(bytesOf(`${rawPath(root)}/${inRoot}`));
      if (hasOtherContent(recorded, status)) edited.push(encodePath(inRoot));
      if (!hasOwner(status, recorded)) owners.set(status.ino, ownerOf(recorded));
    }
  return { edited, owners };
}
