import { isUtf8 } from 'node:buffer';
import { lstatSync, readdirSync, readlinkSync, type Stats } from 'node:fs';
import { eachInTurn, giveWay } from './give-way.ts';

export type Walked =
  | { readonly kind: 'file'; readonly path: string; readonly bytes: number; readonly executable: boolean }
  | { readonly kind: 'link'; readonly path: string; readonly target: string }
  | { readonly kind: 'directory'; readonly path: string }
  /** A socket, device or pipe, or a name that is not valid UTF-8, decoded on a best-effort basis. */
  | { readonly kind: 'other'; readonly path: string };

type FileListener = (path: string, found: Stats) => void;

/** A tree with more entries is refused before it fills memory. */
export const ENTRIES_LIMIT = 200_000;

export class TreeTooLarge extends Error {
  constructor(root: string) {
    super(`${root} holds more than ${ENTRIES_LIMIT} entries`);
    this.name = 'TreeTooLarge';
  }
}

/**
 * Lists everything under a directory, each directory before its contents, sorted by UTF-16 code units. Links are not
 * followed.
 */
export async function walk(root: string, onFile?: FileListener): Promise<readonly Walked[]> {
  const walked: Walked[] = [];
  const visit = async (base: string): Promise<void> => {
    const rawNames = readdirSync(`${root}/${base}`, 'buffer');
    const invalidNames = rawNames.filter((name) => !isUtf8(name)).map(String);
    const names = rawNames.filter(isUtf8).map(String).toSorted();
    walked.push(
      ...invalidNames.map((name) => ({ kind: 'other', path: base === '' ? name : `${base}/${name}` }) as const),
    );
    if (walked.length + names.length > ENTRIES_LIMIT) throw new TreeTooLarge(root);
    const entries: Walked[] = [];
    await giveWay();
    await eachInTurn(names, (name) => entries.push(describe(root, base === '' ? name : `${base}/${name}`, onFile)));
    for (const entry of entries) {
      walked.push(entry);
      if (entry.kind === 'directory') await visit(entry.path);
    }
  };
  await visit('');
  return walked;
}

function describe(root: string, path: string, onFile?: FileListener): Walked {
  const stat = lstatSync(`${root}/${path}`);
  if (stat.isDirectory()) return { kind: 'directory', path };
  if (stat.isSymbolicLink()) return { kind: 'link', path, target: readlinkSync(`${root}/${path}`) };
  if (!stat.isFile()) return { kind: 'other', path };
  onFile?.(path, stat);
  return { kind: 'file', path, bytes: stat.size, executable: (stat.mode & 0o100) !== 0 };
}
