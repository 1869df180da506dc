// The sender's side: one call brings the catalog closer to the tree, and fills the outbox.
import { randomUUID } from 'node:crypto';
import { freeBytesAtSync } from '@idunn/kernel/trees';
import type { BlockCatalog } from './catalog.ts';
import { BLOCK_BYTES, encodeList, nameOfKey, PACK_BLOCKS } from './format.ts';
import type { CutChanges, CutOrders } from './orders.ts';
import { Outbox, PackWriter } from './outbox.ts';
import { dropUnusedPacks, originOf, resendPacks, wastefulPacks } from './packs.ts';
import { Scan } from './scan.ts';

const LIMIT_BYTES = 256 * 1_024 ** 2;
/** A full list is due after this many others. Only a background call writes it. */
const LISTS_PER_FULL = 240;
/** A full list is also due once the lists after it are larger than it, and than this. */
const LEAST_LATER_BYTES = 1_024 ** 2;

export function cut(catalog: BlockCatalog, orders: CutOrders, onWork: () => void): Omit<CutChanges, 'cpuMs'> {
  const { series, stored, tree, isDirect = false, isBackground = false, keys } = orders;
  const outbox = new Outbox(orders.work);
  const answer = (isWhole: boolean, passedBytes = 0): Omit<CutChanges, 'cpuMs'> => {
    catalog.commit();
    tidy(catalog, outbox, orders);
    const { untilMs } = catalog.progress.last ?? {};
    const files = outbox.files().map((file) => (file.kind === 'list' ? { ...file, untilMs } : file));
    const position = files.at(-1)?.kind === 'list' ? (stored ?? 0) + 1 : stored;
    return { kind: 'cut', files, position, isWhole, passedBytes };
  };

  resume(catalog, outbox, orders);
  if (outbox.files().length > 0) return answer(false);
  noteWhatIsDue(catalog, orders);
  const { last, isAhead = false } = catalog.progress;
  if (tree === null) {
    if (stored === null && last !== undefined && !isAhead) writeList(catalog, outbox, orders, last);
    return answer(false);
  }

  if (orders.mustBeEmpty === true && catalog.children('').length > 0) throw new Error('its directory is gone');
  const packs = new PackWriter(catalog, outbox, `${series}/${(stored ?? 0) + 1}`);
  // The packs may lie on the disk of the live data.
  const limitBytes = orders.limitBytes ?? Math.min(LIMIT_BYTES, freeBytesAtSync(orders.work) / 4);
  const limitBlocks = Math.max(1, limitBytes / BLOCK_BYTES);
  const scan = new Scan({ catalog, packs, limitBlocks, reusesPacks: !isDirect, onWork }, tree);
  const isWhole = scan.run();
  packs.close();
  if (scan.hasChanges) catalog.note({ isAhead: true, laterBlocks: (catalog.progress.laterBlocks ?? 0) + packs.blocks });
  const { isFullDue = false, key } = catalog.progress;
  const hasNewKey = key !== nameOfKey(keys[0] ?? '');
  const isDue = isAhead || scan.hasChanges || isFullDue || (hasNewKey && isBackground);
  if (isDue && (isWhole || isDirect)) {
    // Nobody who waits should wait for a full list.
    if (isBackground && !isDirect && (hasNewKey || hasLongTail(catalog))) catalog.note({ isFullDue: true });
    writeList(catalog, outbox, orders, { untilMs: tree.takenMs, label: orders.label });
  }
  return answer(isWhole, scan.passedBytes);
}

/** Makes the catalog fit what the receiver has. A catalog that cannot be made to fit is emptied. */
function resume(catalog: BlockCatalog, outbox: Outbox, orders: CutOrders): void {
  const { series, stored, source = null } = orders;
  tidy(catalog, outbox, orders);
  const { last, series: ownSeries, emptiedAt = null } = catalog.progress;
  // A full copy may take many calls, and has no list until the last one.
  const position = last?.series === series ? last.position : emptiedAt;
  const isListUnsent = outbox.files().some(({ kind }) => kind === 'list');
  if (ownSeries === series && (position === stored || isListUnsent)) return;

  const isReceived = catalog.one('SELECT 1 FROM touched') === undefined;
  const hasSource = source !== null && last?.series === source.series && last.position >= source.position;
  if (stored === null && hasSource && isReceived) {
    // Later packs may never have arrived, and must not be sent any more.
    const isLater = (pack: string): boolean =>
      originOf(pack).series > source.series ||
      (originOf(pack).series === source.series && originOf(pack).position > source.position);
    if (last.position > source.position || catalog.progress.isAhead === true) {
      resendPacks(catalog, isLater);
      catalog.note({ isAhead: true });
    }
  } else catalog.clear();
  catalog.note({ series, emptiedAt: stored, tree: undefined, isFullDue: true });
  catalog.commit();
  tidy(catalog, outbox, orders);
}

/** Leaves only what the catalog has committed for the next list of the series. */
function tidy(catalog: BlockCatalog, outbox: Outbox, { series, stored }: CutOrders): void {
  const [{ last }, next] = [catalog.progress, (stored ?? 0) + 1];
  outbox.tidy(({ kind, name }) =>
    kind === 'list'
      ? last?.series === series && last.position === next && Number(name) === next
      : name.startsWith(`${series}/${next}/`) && catalog.one('SELECT 1 FROM packs WHERE name = ?', name) !== undefined,
  );
}

/** Notes what the caller has found missing in the store. */
function noteWhatIsDue(catalog: BlockCatalog, { present, isFullDue = false }: CutOrders): void {
  if (isFullDue) catalog.note({ isFullDue });
  if (present === undefined) return;
  const stored = new Set(present);
  const lost = catalog.all<{ name: string }>('SELECT name FROM packs').some(({ name }) => !stored.has(name));
  if (!lost) return;
  catalog.note({ isFullDue: true });
  if (resendPacks(catalog, (pack) => !stored.has(pack))) catalog.note({ isAhead: true });
}

/** Whether the lists after the last full one have become too many or too large. */
function hasLongTail({ progress }: BlockCatalog): boolean {
  const { last, fullBytes = 0, laterBytes = 0 } = progress;
  const lists = last === undefined ? 0 : last.position - last.base;
  return lists >= LISTS_PER_FULL || laterBytes > Math.max(fullBytes, LEAST_LATER_BYTES);
}

function writeList(
  catalog: BlockCatalog,
  outbox: Outbox,
  { series, stored, keys: [key = ''], isBackground, isDirect }: CutOrders,
  { untilMs, label }: Readonly<{ untilMs: number; label?: string | undefined }>,
): void {
  const { last, isFullDue = false, laterBytes = 0, laterBlocks = 0 } = catalog.progress;
  const position = (stored ?? 0) + 1;
  const { base, baseId } = isFullDue || last === undefined ? { base: position, baseId: randomUUID() } : last;
  const header = { series, position, base, baseId, untilMs, label };
  const packs = isFullDue ? dropUnusedPacks(catalog) : [];
  const bytes = outbox.draft(position, encodeList(header, isFullDue ? allRecords(catalog) : pending(catalog), key));
  catalog.run('DELETE FROM pending');
  catalog.note({ last: header, isAhead: false, isFullDue: false, laterBytes: laterBytes + bytes });
  if (!isFullDue) return;

  catalog.note({ fullBytes: bytes, laterBytes: 0, laterBlocks: 0, key: nameOfKey(key) });
  if (isBackground !== true || isDirect === true) return;
  const wasteful = wastefulPacks(packs, Math.max(laterBlocks / 2, PACK_BLOCKS));
  if (wasteful.size > 0) resendPacks(catalog, (pack) => wasteful.has(pack));
}

function* pending(catalog: BlockCatalog): Generator<string> {
  for (const { record } of catalog.each<{ record: string }>('SELECT record FROM pending ORDER BY id')) yield record;
}

/** The packs, and then each entry with its blocks. A directory comes before its entries. */
function* allRecords(catalog: BlockCatalog): Generator<string> {
  for (const { name, key, blocks } of catalog.each<Record<string, unknown>>('SELECT name, key, blocks FROM packs'))
    yield JSON.stringify(['pack', name, key, blocks]);
  const rows = catalog.each<{ path: string; entry: string; number: number | null; runs: string }>(
    'SELECT path, entry, number, runs FROM entries LEFT JOIN segments USING (path) ORDER BY path, number',
  );
  let lastPath: string | undefined;
  for (const { path, entry, number, runs } of rows) {
    if (path !== lastPath) yield `["entry",${JSON.stringify(path)},${entry}]`;
    if (number !== null) yield `["blocks",${JSON.stringify(path)},${number},${runs}]`;
    lastPath = path;
  }
}
