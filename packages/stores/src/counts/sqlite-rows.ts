// Counts the rows of a SQLite database by the cells of its B-trees. It reads no row but those of the schema.
import type { CountedSize } from '@idunn/authority';
import { fromSample, type SampledPart, spreadOver, withEstimate } from './estimates.ts';
import { type SqlitePages, withPages } from './sqlite-pages.ts';
import { type SizeTally, sizeOf, TABLE_LIMIT } from './tally.ts';

/** How many pages an estimate reads. Once the database's share is spent, each further table gets the least. */
const PAGE_LIMITS = { table: 256, database: 4_096, least: 8, schema: 1_024 } as const;
/** A sample of a table reads up to so many of its leaves. */
const SAMPLED_LEAVES = 512;
/** SQLite allows no deeper tree. */
const DEPTH_LIMIT = 20;
const TRIES = 5;
const FULL_TRIES = 2;
const PAGE_TYPES = { indexInterior: 2, tableInterior: 5, indexLeaf: 10, tableLeaf: 13 } as const;
const OWN_TABLE = /^(?:sqlite_|idunn_(?:lease|nonce)$)/;
/** The tables in which a full-text or spatial index keeps what it derives from the rows. */
const SHADOW = /_(?:data|idx|docsize|config|segments|segdir|stat|node|rowid|parent)$/;

/** A count reads beyond the limits on pages until `inFull` is aborted. It then takes samples until `inSamples` is. */
type Extent = Readonly<{ inFull: AbortSignal; inSamples: AbortSignal }>;
const FIRST_PAGES: Extent = { inFull: AbortSignal.abort(), inSamples: AbortSignal.abort() };

/** The size of each table, or `null` if the database cannot be read. `name` lies in a pinned directory. */
export async function countSqlite(
  name: string,
  signal: AbortSignal,
  extent: Extent = FIRST_PAGES,
): Promise<readonly CountedSize[] | null> {
  for (let tried = 1; tried <= TRIES; tried++) {
    // A program that keeps writing may leave time only for a sample, or not even for that.
    const inFull = tried <= FULL_TRIES ? extent.inFull : AbortSignal.abort();
    const limited = tried < TRIES ? { ...extent, inFull } : FIRST_PAGES;
    const sizes = await withPages(name, signal, (pages) => countTables(pages, limited)).catch(() => null);
    if (sizes !== null) return sizes;
  }
  return null;
}

async function countTables(pages: SqlitePages, { inFull, inSamples }: Extent): Promise<readonly CountedSize[]> {
  const tables = await readSchema(pages);
  // A virtual table has no root page.
  const isShadow = (name: string): boolean => SHADOW.test(name) && tables.get(name.replace(SHADOW, '')) === 0;
  const sizes: CountedSize[] = [];
  let pagesLeft: number = PAGE_LIMITS.database;
  for (const [name, root] of tables) {
    if (root === 0 || OWN_TABLE.test(name) || isShadow(name)) continue;
    const share = Math.max(PAGE_LIMITS.least, Math.min(PAGE_LIMITS.table, pagesLeft));
    const budget = { pages: share, inFull };
    const size = sizeOf(name, await countCells(pages, root, budget, 0));
    const isSampled = size.estimate !== undefined && !inSamples.aborted;
    sizes.push(isSampled ? withEstimate(size, fromSample(await drawCells(pages, root, SAMPLED_LEAVES, 0))) : size);
    pagesLeft -= share - budget.pages;
  }
  return sizes;
}

/** Counts the rows below a page. Once the budget is spent, the unread children count as much as the read ones. */
async function countCells(
  pages: SqlitePages,
  page: number,
  budget: { pages: number; readonly inFull: AbortSignal },
  depth: number,
): Promise<SizeTally> {
  if (depth > DEPTH_LIMIT) throw new Error('its pages form a circle');
  budget.pages--;
  const node = await readNode(pages, page);
  const [own, { children }] = [rowsIn(node), node];
  const below = { count: 0, estimate: 0, isExact: true };
  let read = 0;
  for (const child of children) {
    if (read > 0 && budget.pages <= 0 && budget.inFull.aborted) break;
    const { count, estimate, isExact } = await countCells(pages, child, budget, depth + 1);
    below.count += count;
    below.estimate += estimate;
    below.isExact &&= isExact;
    read++;
  }
  const estimate = own + (read === 0 ? 0 : (below.estimate * children.length) / read);
  return { count: own + below.count, estimate, isExact: below.isExact && read === children.length };
}

/** Reads leaves from all over the tree below a page. */
async function drawCells(
  pages: SqlitePages,
  page: number,
  leaves: number,
  depth: number,
): Promise<readonly SampledPart[]> {
  if (depth > DEPTH_LIMIT) throw new Error('its pages form a circle');
  const node = await readNode(pages, page);
  const picked = spreadOver(node.children, leaves, page);
  const draws: SampledPart[] = [{ count: rowsIn(node), weight: 1 }];
  for (const child of picked)
    for (const { count, weight } of await drawCells(pages, child, leaves / picked.length, depth + 1))
      draws.push({ count, weight: (weight * node.children.length) / picked.length });
  return draws;
}

/** A table WITHOUT ROWID is stored like an index, which has rows in its interior pages too. */
const rowsIn = ({ type, cells }: TreeNode): number => (type === PAGE_TYPES.tableInterior ? 0 : cells.length);

interface TreeNode {
  readonly type: number;
  /** Where each cell begins in `bytes`. */
  readonly cells: readonly number[];
  readonly children: readonly number[];
  readonly bytes: Buffer;
}

async function readNode(pages: SqlitePages, page: number): Promise<TreeNode> {
  const bytes = await pages.read(page);
  const start = page === 1 ? 100 : 0;
  const type = bytes.readUInt8(start);
  if (!Object.values<number>(PAGE_TYPES).includes(type)) throw new Error(`its page ${page} is damaged`);
  const isLeaf = type >= PAGE_TYPES.indexLeaf;
  const pointers = start + (isLeaf ? 8 : 12);
  const cells = Array.from({ length: bytes.readUInt16BE(start + 3) }, (_, at) => bytes.readUInt16BE(pointers + 2 * at));
  const children = isLeaf ? [] : [...cells, start + 8].map((at) => bytes.readUInt32BE(at));
  return { type, cells, children, bytes };
}

/** Maps each table to its root page. */
async function readSchema(pages: SqlitePages): Promise<ReadonlyMap<string, number>> {
  const tables = new Map<string, number>();
  const queue = [1];
  for (const page of queue) {
    const { type, cells, children, bytes } = await readNode(pages, page);
    queue.push(...children);
    for (const cell of type === PAGE_TYPES.tableLeaf ? cells : []) {
      const table = tableIn(localPayload(bytes.subarray(cell), pages.usableBytes), pages.encoding);
      if (table !== null) tables.set(...table);
    }
    if (queue.length > PAGE_LIMITS.schema || tables.size > TABLE_LIMIT) throw new Error('it has too many tables');
  }
  return tables;
}

/** The part of a row that lies in its cell. The rest is in overflow pages. */
function localPayload(cell: Buffer, usableBytes: number): Buffer {
  const [length, afterLength] = varintAt(cell, 0);
  const [, start] = varintAt(cell, afterLength);
  const [most, least] = [usableBytes - 35, Math.floor(((usableBytes - 12) * 32) / 255) - 23];
  const fitted = least + ((length - least) % (usableBytes - 4));
  return cell.subarray(start, start + (length <= most ? length : fitted <= most ? fitted : least));
}

/** Reads a row of `sqlite_schema`, whose columns are the type, the name, the table's name and the root page. */
function tableIn(record: Buffer, encoding: string): readonly [name: string, root: number] | null {
  let [content, at] = varintAt(record, 0);
  function nextColumn(): Buffer | number {
    const [serial, next] = varintAt(record, at);
    at = next;
    // The serial types 8 and 9 stand for the numbers 0 and 1. Those up to 4 give an integer's bytes.
    if (serial === 0 || serial === 8 || serial === 9) return Number(serial === 9);
    const [start, length] = [content, serial >= 12 ? Math.floor((serial - 12) / 2) : serial];
    content += length;
    if (content > record.length) throw new Error('a name in its schema is too long');
    return serial >= 12 ? record.subarray(start, content) : record.readUIntBE(start, length);
  }
  const text = (column: Buffer | number): string =>
    typeof column === 'number' ? '' : new TextDecoder(encoding).decode(column);
  if (text(nextColumn()) !== 'table') return null;
  const [name, , root] = [nextColumn(), nextColumn(), nextColumn()];
  return [text(name), Number(root)];
}

function varintAt(bytes: Buffer, start: number): [value: number, end: number] {
  let value = 0;
  for (let at = start; ; at++) {
    const byte = bytes.readUInt8(at);
    if (at === start + 8) return [value * 256 + byte, at + 1];
    value = value * 128 + (byte & 127);
    if (byte < 128) return [value, at + 1];
  }
}
