// The copier's side of linking: it finds the large folders, and measures what a pass has linked.
import { type LinkRules, linkableFiles, type MirrorEntry, type RawPath } from '@idunn/stores/exact';

/** A folder is large if it has this much in files that could be linked. */
export const LARGE_FOLDER_BYTES = 128 * 1_024 ** 2;

export interface LinkingOrders {
  readonly rules: LinkRules;
  /** The folders that are linked too if they are large. */
  readonly candidates: readonly RawPath[];
  /** The candidates count only if the disk has no room for a copy. */
  readonly needsShortage: boolean;
  /** A directory for the links, if they must not lie in the copy. */
  readonly apartIn?: string | undefined;
}

export interface FoundFolders {
  /** The candidates that are large. */
  readonly large: readonly RawPath[];
  readonly edited: readonly RawPath[];
  readonly sizes: Record<RawPath, LinkedSize>;
  readonly isClone: boolean;
}

type LinkedSize = Readonly<{ files: number; bytes: number }>;

export function isLarge(data: string, folder: RawPath, { copied }: LinkRules): boolean {
  let bytes = 0;
  for (const { status } of linkableFiles(data, { linked: [folder], copied })) {
    bytes += Math.min(status.size, status.blocks * 512);
    if (bytes >= LARGE_FOLDER_BYTES) return true;
  }
  return false;
}

/** The linked files of each of the folders that exists. */
export function sizesIn(top: MirrorEntry, folders: readonly RawPath[]): FoundFolders['sizes'] {
  const sizes = folders.flatMap((folder) => {
    const names = folder.split('/').slice(1);
    const entry = names.reduce<MirrorEntry | undefined>((above, name) => above?.children?.get(name), top);
    return entry === undefined ? [] : [[folder, sizeOf(entry)] as const];
  });
  return Object.fromEntries(sizes);
}

function sizeOf({ linked, children }: MirrorEntry): LinkedSize {
  let { files = 0, bytes = 0 } = linked ?? {};
  for (const child of children?.values() ?? []) {
    const size = sizeOf(child);
    files += size.files;
    bytes += size.bytes;
  }
  return { files, bytes };
}
