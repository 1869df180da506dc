import type { Stats } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import type { ArtifactFile } from '@idunn/config';
import { unfitForWindows } from '@idunn/config/document/windows-path';
import { foldedName } from '@idunn/config/names/tree-path';
import { ON_WINDOWS, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { absentAsNull } from './files.ts';

/** Digests cover the executable bit, but Windows has none. There, a list next to the stage's tree records the bits. */
const listPath = (tree: string): string => `${tree}.executables`;

/** A file or link that is about to be written, by its path in the tree. */
export interface ComingFile {
  readonly path: string;
  readonly executable: boolean;
  readonly isLink: boolean;
}

/** Describes the first of these files that Windows cannot store unchanged. Returns `null` if it can store them all. */
export function unfitTree(files: readonly ComingFile[]): string | null {
  const folded = new Map<string, string>();
  for (const { path, isLink } of files) {
    if (isLink) return `${JSON.stringify(path)} is a symbolic link`;
    let prefix = '';
    for (const name of path.split('/')) {
      prefix = prefix === '' ? name : `${prefix}/${name}`;
      const why = unfitForWindows(name);
      if (why !== null) return `${JSON.stringify(prefix)}: ${why}`;
      const first = folded.get(foldedName(prefix)) ?? prefix;
      if (first !== prefix) return `${JSON.stringify(first)} and ${JSON.stringify(prefix)} are one name there`;
      folded.set(foldedName(prefix), prefix);
    }
  }
  return null;
}

/**
 * On Windows, call this before writing a tree. It refuses files that cannot be written exactly, and records the
 * executable bits.
 */
export async function prepareTree(tree: string, coming: () => readonly ComingFile[]): Promise<Outcome<'fit'>> {
  if (!ON_WINDOWS) return ok('fit');
  const files = coming();
  const unfit = unfitTree(files);
  if (unfit !== null) return refused(refusal('unfit-for-windows', `Windows cannot hold these files: ${unfit}.`));
  await writeFile(listPath(tree), files.flatMap(({ path, executable }) => (executable ? path : [])).join('\n'));
  return ok('fit');
}

/** The executable paths that `prepareTree` recorded. Empty on Linux, where the files have the bit. */
export async function notedExecutables(tree: string): Promise<ReadonlySet<string>> {
  const text = ON_WINDOWS ? await readFile(listPath(tree), 'utf8').catch(absentAsNull) : null;
  return new Set(text?.split('\n'));
}

/** Whether a file has the sealed kind, size and, where the system has one, executable bit. */
export const looksAsSealed = (stat: Stats, file: ArtifactFile): boolean =>
  stat.isFile() && stat.size === file.bytes && (ON_WINDOWS || ((stat.mode & 0o100) !== 0) === file.executable);
