// Finds the linked files of a copy that is packed in parts, and gives the backup links to them.
import { lstatSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { PROJECT_STORE } from '@idunn/config';
import { type BackupFacts, withWarnings } from '../../backups/manifest.ts';
import { LINKED_TREE } from '../../backups/parts/layout.ts';
import { indexIn } from '../mirror-index.ts';
import { bytesOf, encodePath, type RawPath, rawPath } from '../names.ts';
import type { NameFilter } from '../walk.ts';
import { editedWarnings } from './edited.ts';
import { type LinkedPart, linkIntoBackup } from './in-backup.ts';
import { removeLinks } from './layers.ts';
import { factsOf, fileOf, hasOtherContent, type LinkedDirectory, type LinkedFile, linkedIn } from './linked-file.ts';
import { type FormerOwners, formerOwnersOf, hasOwner, type OwnerAndMode, ownerOf, withFormerOwner } from './owners.ts';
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
  const directories = top === undefined ? linkableIn(root, links, owners) : [...linkedIn(top)];
  const linked = directories.length === 0 ? null : linkIntoBackup(root, file, directories);
  if (linked === null) {
    await removeLinks(join(file, LINKED_TREE));
    const changes = changesIn(root, directories);
    return {
      linked,
      owners: new Map([...owners, ...changes.owners]),
      facts: withWarnings(facts, editedWarnings(changes.edited)),
    };
  }
  const byPath = new Map(directories.map(({ path, files }) => [DATA + path, files]));
  const namesIn: NameFilter = (path, names) => names.filter((name) => byPath.get(path)?.has(name) !== true);
  const shared = { files: linked.files, bytes: linked.bytes, root: dirname(root), liveBytes: linked.liveBytes };
  return { linked, namesIn, owners, facts: { ...facts, linked: shared } };
}

function linkableIn(root: string, rules: LinkRules | undefined, owners: FormerOwners): readonly LinkedDirectory[] {
  const found = new Map<RawPath, Map<RawPath, LinkedFile>>();
  for (const { path, status } of rules === undefined ? [] : linkableFiles(join(root, DATA), rules)) {
    const files = found.get(dirname(path)) ?? new Map<RawPath, LinkedFile>();
    found.set(dirname(path), files.set(basename(path), fileOf(factsOf(withFormerOwner(status, owners)))));
  }
  const live = found.size === 0 ? new Set<number>() : sharedInodesIn(join(dirname(root), DATA));
  return [...found].map(([path, files]) => ({
    path,
    files,
    areCopies: ![...files.values()].some(({ inode }) => live.has(inode)),
  }));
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
