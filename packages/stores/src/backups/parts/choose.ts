import type { Stamp } from './shared.ts';

/** Copying and packing one more entry takes about as long as this many more bytes. */
const ENTRY_BYTES = 32_768;
/** The files of a smaller state are quick to copy, so its backup stays one file. */
const SHARED_FROM_BYTES = 16_777_216;
/** The size from which changes get a shared part of their own. Until then, each backup holds them itself. */
const PART_FROM_BYTES = 1_048_576;
export const PARTS_LIMIT = 32;
/** The longest step of a file's times: a tick of the kernel's clock, or a second where they have no fraction. */
const TICK_MS = { fine: 50, coarse: 1_050 } as const;

/** An entry of the state. */
export interface ScannedEntry {
  readonly path: string;
  readonly stamp: Stamp;
}

export interface PartUse<Part, Entry extends ScannedEntry> {
  readonly part: Part;
  /** The fingerprints of all entries that the part holds. */
  readonly stamps: readonly Stamp[];
  /** The entries of the state that the part holds as they are now. */
  readonly used: readonly Entry[];
}

const costOf = (stamps: readonly Stamp[]): number => stamps.reduce((sum, [, size]) => sum + size + ENTRY_BYTES, 0);
const costOfFound = (found: readonly ScannedEntry[]): number => costOf(found.map(({ stamp }) => stamp));

/**
 * Chooses the parts that stay and the entries of a new one; `null` if the state needs no parts. A part goes once half
 * of it is outdated. At the limit, the smaller half of the parts goes.
 */
export function choose<Part, Entry extends ScannedEntry>(
  parts: readonly PartUse<Part, Entry>[],
  changed: readonly ScannedEntry[],
): { readonly kept: readonly PartUse<Part, Entry>[]; readonly copied: readonly ScannedEntry[] } | null {
  if (costOfFound([...changed, ...parts.flatMap(({ used }) => used)]) < SHARED_FROM_BYTES) return null;
  const useful = parts
    .map((use) => ({ use, cost: costOfFound(use.used) }))
    .filter(({ use, cost }) => cost * 2 > costOf(use.stamps))
    .toSorted((a, b) => b.cost - a.cost)
    .map(({ use }) => use);
  const kept = useful.length < PARTS_LIMIT ? useful : useful.slice(0, PARTS_LIMIT / 2);
  const copied = [...changed, ...parts.filter((use) => !kept.includes(use)).flatMap(({ used }) => used)];
  return { kept, copied: costOfFound(copied) < PART_FROM_BYTES ? [] : copied };
}

/** The time from which a write to any of the files is sure to get another ctime than it has. */
export const settledAtMs = (files: readonly ScannedEntry[]): number =>
  files.reduce(
    (latest, { stamp: [, , , , ctimeMs] }) =>
      Math.max(latest, ctimeMs + (ctimeMs % 1_000 === 0 ? TICK_MS.coarse : TICK_MS.fine)),
    0,
  );
