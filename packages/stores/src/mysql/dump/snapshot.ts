import { join } from 'node:path';
import { type Outcome, ok, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { dumpNameOf, noDatabase } from '../../backups/stores.ts';
import { bounded } from '../../copy/findings.ts';
import { whyNoRoomForDump } from '../../server/room.ts';
import { bytesOf } from '../../server/selection.ts';
import type { SnapshotOrder, StoreSnapshot } from '../../store/port.ts';
import type { MysqlDatabase } from '../access.ts';
import { tablesOf } from '../tables.ts';
import { writeDump } from './write.ts';

/** Dumps the state's database as it was at one moment, and counts the rows of that dump. */
export async function dumpDatabase(
  db: MysqlDatabase,
  { work, about }: SnapshotOrder,
  signal: AbortSignal,
): Promise<Outcome<StoreSnapshot>> {
  const found = await db.session.query('SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ?', [db.name]);
  if (found.length === 0) return noDatabase(about.target);
  const cramped = await whyNoRoomForDump(join(work, 'dump'), bytesOf(await tablesOf(db)));
  if (cramped !== null) return refused(cramped);
  const file = join(work, 'dump', dumpNameOf('mysql'));
  const { rows, inexact, brokenViews } = await writeDump(db, { file, signal, mayLock: true });
  return ok({
    dump: file,
    rows: Object.fromEntries([...rows].map(([table, count]) => [`${db.storeId}/${table}`, count])),
    warnings: [
      ...bounded(inexact.map(({ what, remedy }) => `${MARKS.inexactDump}${what}. ${remedy}`)),
      ...bounded(brokenViews.map((view) => `The view ${view} is broken in this backup. A migration can replace it.`)),
    ],
  });
}
