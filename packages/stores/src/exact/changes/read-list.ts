// Brings the receiver's catalog to a list, and notes what its tree then lacks. It touches no file of the tree.
import type { RawPath } from '../names.ts';
import { type BlockCatalog, parentOf } from './catalog.ts';
import { type BlockRun, type ListedTreeEntry, type ListRecord, readHeader, recordsOf } from './format.ts';
import { UNKNOWN } from './segment.ts';

/** As `kept` of a touched entry: whatever is at its path must go. */
export const REPLACED = -1;
/** As the pack of a write: the blocks become zeros. */
export const NO_PACK = '';

export function readList(catalog: BlockCatalog, list: Buffer, keys: readonly string[]): void {
  const [header, { last }] = [readHeader(list, keys), catalog.progress];
  const isFull = header.base === header.position;
  const position = last?.series === header.series ? last.position : null;
  // A list may arrive twice.
  if (!isFull && position !== null && header.position <= position) return;
  if (!isFull && position !== header.position - 1) throw new Error(`the list before ${header.position} is missing`);
  if (!isFull && last?.baseId !== header.baseId)
    throw new Error(`the list ${header.position} does not follow the last`);
  if (isFull) readFull(catalog, recordsOf(list, keys));
  else for (const record of recordsOf(list, keys)) readRecord(catalog, record, false);
  catalog.note({ last: header });
}

/** Reads a full list as the difference from the catalog, whatever list that was at. */
function readFull(catalog: BlockCatalog, records: Iterable<ListRecord>): void {
  catalog.run('DELETE FROM packs');
  catalog.run('CREATE TEMP TABLE IF NOT EXISTS listed (path TEXT, number INTEGER, PRIMARY KEY (path, number))');
  catalog.run('DELETE FROM listed');
  for (const record of records) {
    readRecord(catalog, record, true);
    if (record[0] !== 'pack')
      catalog.run('INSERT INTO listed VALUES (?, ?)', record[1], record[0] === 'blocks' ? record[2] : -1);
  }
  const gone = catalog.all<{ path: RawPath }>('SELECT path FROM entries EXCEPT SELECT path FROM listed');
  for (const { path } of gone) remove(catalog, path);
  const sql = 'SELECT path, number FROM segments EXCEPT SELECT path, number FROM listed';
  for (const { path, number } of catalog.all<{ path: RawPath; number: number }>(sql))
    moveBlocks(catalog, path, number, [], true);
}

function readRecord(catalog: BlockCatalog, record: ListRecord, isFull: boolean): void {
  if (record[0] === 'pack') catalog.run('REPLACE INTO packs VALUES (?, ?, ?)', record[1], record[2], record[3]);
  else if (record[0] === 'entry') putEntry(catalog, record[1], record[2]);
  else if (record[0] === 'blocks') moveBlocks(catalog, record[1], record[2], record[3], isFull);
  else remove(catalog, record[1]);
}

function putEntry(catalog: BlockCatalog, path: RawPath, entry: ListedTreeEntry): void {
  const row = catalog.row(path);
  if (row?.entry === JSON.stringify(entry)) return;
  // Nothing may be written through a link, or outside the tree.
  const isInside = /\/(?!\.\.?$)[^/\0]+$/.test(path) && catalog.entry(parentOf(path))?.kind === 'directory';
  if (path === '' ? entry.kind !== 'directory' : !isInside) throw new Error('a list names a path outside its tree');
  const old: ListedTreeEntry | undefined = row && JSON.parse(row.entry);
  const isSame = old?.kind === entry.kind && old.target === entry.target;
  if (old !== undefined && !isSame) remove(catalog, path);
  catalog.putEntry(path, entry);
  touch(catalog, path, isSame || path === '' ? entry.size : REPLACED);
}

function moveBlocks(
  catalog: BlockCatalog,
  path: RawPath,
  number: number,
  runs: readonly BlockRun[],
  isWhole: boolean,
): void {
  const sql = 'SELECT 1 FROM segments WHERE path = ? AND number = ? AND runs = ?';
  if (isWhole && catalog.one(sql, path, number, JSON.stringify(runs)) !== undefined) return;
  if (catalog.entry(path)?.kind !== 'file') throw new Error('a list gives blocks to what is no file');
  const { segment } = catalog.segment(path, number);
  if (!segment.overlay(runs, isWhole)) return;
  catalog.putSegment(path, number, segment);
  touch(catalog, path, Number.MAX_SAFE_INTEGER);
}

function remove(catalog: BlockCatalog, path: RawPath): void {
  if (catalog.row(path) === undefined) return;
  for (const child of catalog.children(path)) remove(catalog, child);
  catalog.removeEntry(path);
  touch(catalog, path, REPLACED);
}

/** Its directory is touched too, because a change in a directory moves that directory's time. */
export function touch(catalog: BlockCatalog, path: RawPath, kept: number): void {
  const sql = 'INSERT INTO touched VALUES (?, ?) ON CONFLICT DO UPDATE SET kept = min(kept, excluded.kept)';
  catalog.run(sql, path, kept);
  if (path !== '') catalog.run(sql, parentOf(path), Number.MAX_SAFE_INTEGER);
}

/** Lists, by pack, the blocks that have moved and are not written yet. */
export function planWrites(catalog: BlockCatalog): void {
  catalog.run('DELETE FROM writes');
  // `UNKNOWN` is eight zero bytes. The search spares parsing every segment of a huge file for each list.
  const sql = 'SELECT path, number FROM touched JOIN segments USING (path) WHERE instr(digests, zeroblob(8))';
  for (const { path, number } of catalog.each<{ path: RawPath; number: number }>(sql)) {
    const { segment } = catalog.segment(path, number);
    for (const [first, count, pack, index] of segment.runs((block) => segment.digestAt(block) === UNKNOWN))
      catalog.run('INSERT INTO writes VALUES (?, ?, ?, ?, ?, ?)', pack ?? NO_PACK, path, number, first, count, index);
  }
}
