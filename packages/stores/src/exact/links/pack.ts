// Finds the linked files of a copy that is packed in parts, and gives the backup links to them.
import { lstatSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { PROJECT_STORE } from '@idunn/config';
import type { BackupFacts } from '../../backups/manifest.ts';
import { LINKED_TREE } from '../../backups/parts/layout.ts';
import { indexIn } from '../mirror-index.ts';
import { bytesOf, encodePath, type RawPath, rawPath } from '../names.ts';
import type { NameFilter } from '../walk.ts';
import { editedWarnings } from './edited.ts';
import { type LinkedPart, linkIntoBackup } from './in-backup.ts';
import { removeLinks } from './layers.ts';
import { factsOf, fileOf, hasOtherContent, type LinkedDirectory, type LinkedFile, linkedIn } from './linked-file.ts';
import { type LinkRules, linkableFiles } from './rules.ts';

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
  readonly facts: BackupFacts;
}

/**
 * A snapshot's index says which files are linked. Data that a restore has set aside has none, and needs the rules.
 * Either lies directly in the state root.
 */
export async function packLinks({ root, file, facts, links }: LinkingOrders): Promise<PackedLinks> {
  const top = indexIn(root);
  const directories = top === undefined ? linkableIn(root, links) : [...linkedIn(top)];
  const linked = directories.length === 0 ? null : linkIntoBackup(root, file, directories);
  if (linked === null) {
    await removeLinks(join(file, LINKED_TREE));
    return {
      linked,
      facts: { ...facts, flaws: [...facts.flaws, ...editedWarnings([...editedIn(root, directories)])] },
    };
  }
  const byPath = new Map(directories.map(({ path, files }) => [DATA + path, files]));
  const namesIn: NameFilter = (path, names) => names.filter((name) => byPath.get(path)?.has(name) !== true);
  const shared = { files: linked.files, bytes: linked.bytes, root: dirname(root) };
  return { linked, namesIn, facts: { ...facts, linked: shared } };
}

function linkableIn(root: string, rules: LinkRules | undefined): readonly LinkedDirectory[] {
  const found = new Map<RawPath, Map<RawPath, LinkedFile>>();
  for (const { path, status } of rules === undefined ? [] : linkableFiles(join(root, DATA), rules)) {
    const files = found.get(dirname(path)) ?? new Map<RawPath, LinkedFile>();
    found.set(dirname(path), files.set(basename(path), fileOf(factsOf(status))));
  }
  return [...found].map(([path, files]) => ({ path, files }));
}

function* editedIn(root: string, directories: readonly LinkedDirectory[]): Generator<string> {
  for (const { path, files } of directories)
    for (const [name, recorded] of files) {
      const inRoot = `${DATA}${path}/${name}`;
      if (hasOtherContent(recorded, lstatSync(bytesOf(`${rawPath(root)}/${inRoot}`)))) yield encodePath(inRoot);
    }
}
