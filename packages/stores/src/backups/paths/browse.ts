// Describes one level of a backup, in the names that its user knows.
import { dirname } from 'node:path';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { ancestorsOf } from './ancestors.ts';
import type { ArchiveContents, ContentsEntry } from './contents.ts';
import { liveStatus } from './live.ts';
import { pathNamesOf } from './names.ts';
import { needsNoStop, type PathSelection, select, whyNotReplaced } from './selection.ts';

export interface BrowseQuery {
  readonly path?: string;
  readonly search?: string;
  readonly offset: number;
  readonly limit: number;
}

interface BrowsedEntry {
  readonly path: string;
  readonly type: 'volume' | (typeof TYPES)[keyof typeof TYPES];
  readonly bytes: number;
  readonly files: number;
  readonly modifiedAt: string;
  readonly isMissing: boolean;
}

/** The API's `backupContents` describes the fields. */
export interface BrowsedBackup {
  readonly takenAt: string;
  readonly entry: BrowsedEntry | null;
  readonly inPlace:
    | { readonly kind: 'add' }
    | { readonly kind: 'replace'; readonly hasDatabase: boolean }
    | { readonly kind: 'refused'; readonly refusal: Readonly<Record<'code' | 'reason' | 'remedy', string>> }
    | null;
  readonly entries: readonly BrowsedEntry[];
  readonly total: number;
}

const TYPES = { directory: 'folder', file: 'file', link: 'file', symlink: 'link', fifo: 'pipe' } as const;

export function browse(contents: ArchiveContents, state: StateContract, query: BrowseQuery): Outcome<BrowsedBackup> {
  const { path, search = '', offset, limit } = query;
  const selected = path === undefined ? ok(null) : select(contents, state, path);
  if (!selected.ok) return selected;
  const selection = selected.value;
  const names = pathNamesOf(state);
  const all = selection?.entries ?? [...contents.entries.values()];

  const [nameStart, text] = [selection === null ? 0 : selection.name.length + 1, search.toLowerCase()];
  const rank = (entry: ContentsEntry): number => (names.isVolume(entry.path) ? 0 : entry.type === 'directory' ? 1 : 2);
  const children = all
    .filter((entry) => (selection === null ? names.isTop(entry.path) : dirname(entry.path) === selection.entry.path))
    .filter((entry) => names.nameOf(entry.path).slice(nameStart).toLowerCase().includes(text))
    .toSorted((one, other) => rank(one) - rank(other) || (one.path < other.path ? -1 : 1));
  const shown = children.slice(offset, offset + limit);

  const totals = totalsOf(selection === null ? shown : [selection.entry, ...shown], all);
  const describe = (entry: ContentsEntry): BrowsedEntry => ({
    path: names.nameOf(entry.path),
    type: names.isVolume(entry.path) ? 'volume' : TYPES[entry.type],
    ...(totals.get(entry.path) ?? { bytes: 0, files: 0 }),
    modifiedAt: new Date(entry.mtimeMs).toISOString(),
    isMissing: liveStatus(state, entry.path) === null,
  });
  return ok({
    takenAt: contents.manifest.takenAt,
    entry: selection && describe(selection.entry),
    inPlace: selection && wayBack(contents, state, selection),
    entries: shown.map(describe),
    total: children.length,
  });
}

/** Adds up the files of `all` at and below each of `tops`. */
function totalsOf(tops: readonly ContentsEntry[], all: readonly ContentsEntry[]) {
  const totals = new Map(tops.map(({ path }) => [path, { bytes: 0, files: 0 }]));
  for (const { path, type, size } of all) {
    if (type === 'directory') continue;
    for (const total of [...ancestorsOf(path), path].flatMap((one) => totals.get(one) ?? [])) {
      total.bytes += size;
      total.files += 1;
    }
  }
  return totals;
}

function wayBack(contents: ArchiveContents, state: StateContract, selection: PathSelection): BrowsedBackup['inPlace'] {
  const why = whyNotReplaced(contents, state, selection);
  if (why !== null) return { kind: 'refused', refusal: { code: why.code, reason: why.reason, remedy: why.remedy } };
  return needsNoStop(state, selection) ? { kind: 'add' } : { kind: 'replace', hasDatabase: selection.hasDatabase };
}
