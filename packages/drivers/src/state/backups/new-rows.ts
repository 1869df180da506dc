import { closeSync, existsSync, mkdirSync, openSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { StateContract } from '@idunn/release';
import { leaseCarriers } from '../../system/user/lease-carriers.ts';
import { openAnySchema } from '../copy/copy-database.ts';
import { isEncrypted } from '../copy/sqlite-files.ts';
import { CREATE_TABLES, HAS_TABLES, INSERT_ROW } from '../sqlite-lease/tables.ts';

export interface NewRow {
  readonly epoch: number;
  readonly stateSchema: string;
}

/**
 * Gives the private copy of a state its lease rows, which name nobody (I1). A store that the backup lacks begins empty.
 * A database that carries no row now, but did once, gets the new one too: its program may compare rows again one day.
 */
export function writeNewRows(copy: string, state: StateContract, row: NewRow): void {
  const carriers = leaseCarriers(state);
  for (const store of new Set([...state.stores, ...carriers])) {
    const path = join(copy, store.path);
    const carries = carriers.includes(store);
    mkdirSync(store.kind === 'files' ? path : dirname(path), { recursive: true, mode: 0o700 });
    if (carries) closeSync(openSync(path, 'a', 0o600));
    if (store.kind === 'sqlite' && existsSync(path)) writeRow(path, state.stateId, row, carries);
  }
}

function writeRow(file: string, stateId: string, { epoch, stateSchema }: NewRow, carries: boolean): void {
  if (!carries && isEncrypted({ name: file, isForeign: false })) return;
  const database = openAnySchema(file, 0);
  try {
    if (carries) database.exec(`PRAGMA journal_mode = WAL; ${CREATE_TABLES}`);
    else if (database.prepare(HAS_TABLES).get()?.['tables'] !== 2) return;
    database.exec('DELETE FROM idunn_lease; DELETE FROM idunn_nonce');
    database.prepare(INSERT_ROW).run(stateId, epoch, null, null, stateSchema);
  } finally {
    database.close();
  }
}
