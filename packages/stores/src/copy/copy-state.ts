import { existsSync, lstatSync, mkdirSync, type Stats } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { StateStore } from '@idunn/config';
import { freeBytesAtSync, resultCodeOf } from '@idunn/kernel';
import { type CopyMeter, copyMeter } from '@idunn/kernel/helper';
import {
  CopyFindings,
  type CopyReport,
  judgeDatabase,
  newReport,
  pinDirectory,
  pinFile,
  WARNINGS,
} from '@idunn/kernel/state-files';
import { copyDatabase } from './copy-database.ts';
import { makeLike, ownLike } from './copy-file.ts';
import { type CopyAnswer, type CopyOrders, sourceAt } from './copy-orders.ts';
import { copyFileStore } from './copy-tree.ts';
import { countRowsIn } from './count-rows.ts';
import { roomOf } from './sparse.ts';
import { outermost, RESERVE_BYTES } from './stores.ts';
import { onlyIn, walk } from './walk.ts';

/** Copies the existing stores of a state. Checks their size and the free space before writing anything. */
export async function copyState(orders: CopyOrders): Promise<CopyAnswer> {
  if (orders.checksOnly === true) {
    const warnings = new CopyFindings();
    const because = damageIn(orders.from, orders, warnings);
    if (because !== null) return { kind: 'failed', because };
    const rows = orders.countsRows === true && { rows: countRowsIn(orders.from, orders.stores) };
    return { kind: 'copied', bytes: 0, warnings: warnings.texts, ...rows };
  }
  const { to, limitBytes, isKept = false } = orders;
  const stores = outermost(orders.stores);
  const { bytes, roomBytes } = measure(stores, orders);
  if (bytes > limitBytes) return { kind: 'too-large', bytes };
  const freeBytes = freeBytesAtSync(dirname(to));
  if (roomBytes + RESERVE_BYTES > freeBytes) return { kind: 'no-space', bytes: roomBytes, freeBytes };
  for (const store of stores) makeDirectory(dirname(store.path), orders);
  const report = newReport();
  const meter = copyMeter('copying the data', () => bytes);
  for (const store of stores) await copyStore(store, orders, report, meter);
  if (!isKept) return { kind: 'copied', bytes };
  const damage = damageIn(to, orders, report.warnings);
  if (damage !== null) return { kind: 'failed', because: damage };
  const omissions = report.omissions.texts;
  const warnings = report.warnings.texts;
  const servers = report.servers.texts;
  const rows = countRowsIn(to, orders.stores);
  return { kind: 'copied', bytes, losses: report.losses.all, omissions, warnings, servers, rows };
}

/** Describes the first damaged declared database of a private copy; `null` if there is none. */
export function damageIn(
  copy: string,
  { stores, carriesLease, wasSound }: Pick<CopyOrders, 'stores' | 'carriesLease' | 'wasSound'>,
  warnings: CopyFindings,
): string | null {
  for (const { kind, path } of stores) {
    if (kind !== 'sqlite' || !existsSync(join(copy, path))) continue;
    using directory = pinDirectory(copy, dirname(path));
    const verdict = judgeDatabase(`${directory?.path}/${basename(path)}`, 'full', carriesLease);
    if (verdict.kind === 'damaged') return `the database ${path} is damaged: ${verdict.because}`;
    if (verdict.kind !== 'doubtful') continue;
    if (wasSound === true && verdict.isCertain === true)
      return `the rows of ${path} break its schema: ${verdict.because}`;
    warnings.add(path, WARNINGS.doubtful, verdict.because);
  }
  return null;
}

function makeDirectory(path: string, orders: CopyOrders): void {
  if (path !== '.') makeDirectory(dirname(path), orders);
  mkdirSync(join(orders.to, path), { recursive: true, mode: 0o700 });
  using original = pinDirectory(orders.from, path);
  if (original !== null) ownLike(original.status, join(orders.to, path));
}

async function copyStore(
  { kind, path }: StateStore,
  orders: CopyOrders,
  report: CopyReport,
  meter: CopyMeter,
): Promise<void> {
  const target = join(orders.to, path);
  using directory = pinDirectory(orders.from, kind === 'files' ? path : dirname(path));
  if (directory === null) return;
  if (kind === 'files') {
    return await copyFileStore(directory, path, orders, report, (_path, status) => {
      meter(status.isFile() ? status.size : 0);
      return 'copy';
    });
  }
  const name = `${directory.path}/${basename(path)}`;
  using database = pinFile(name);
  if (database === null) return;
  try {
    await copyDatabase(sourceAt(name, orders), target, true);
  } catch (error) {
    // SQLite's own messages name no file.
    if (error instanceof Error && resultCodeOf(error) !== null) error.message = `${path}: ${error.message}`;
    throw error;
  }
  makeLike(database.status, target);
  meter(database.status.size);
}

/** The sizes of all files, and the room that their copies need. Stops counting past the limit. */
function measure(stores: readonly StateStore[], orders: CopyOrders): { bytes: number; roomBytes: number } {
  const sum = { bytes: 0, roomBytes: 0 };
  for (const status of entriesOf(stores, orders)) {
    if (status?.isFile() !== true) continue;
    sum.bytes += status.size;
    sum.roomBytes += roomOf(status);
    if (sum.bytes > orders.limitBytes) break;
  }
  return sum;
}

function* entriesOf(stores: readonly StateStore[], { from: root, only }: CopyOrders): Generator<Stats | undefined> {
  for (const { kind, path } of stores) {
    using directory = pinDirectory(root, kind === 'files' ? path : dirname(path));
    if (directory === null) continue;
    const name = `${directory.path}/${basename(path)}`;
    if (kind === 'files') for (const { status } of walk(directory, undefined, onlyIn(path, only))) yield status;
    else for (const ending of ['', '-wal']) yield lstatSync(`${name}${ending}`, { throwIfNoEntry: false });
  }
}
