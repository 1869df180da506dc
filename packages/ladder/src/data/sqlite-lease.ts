import { existsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { reading } from './sqlite-database.ts';

/**
 * A copy carries its source's write lease. Before any process can open it, the row is replaced with the destination
 * slot's, under the next epoch and with no holder (I1). Earlier grants are then refused, and the slot's authority
 * grants again. A slot that has no row gets none.
 */
export function keepLease(copy: string, file: string): void {
  const database = new DatabaseSync(copy);
  try {
    if (!hasLease(database)) return;
    const own = existsSync(file)
      ? reading(file, (target) => (hasLease(target) ? leaseOf(target) : undefined))
      : undefined;
    const schema = leaseOf(database)?.['state_schema'];
    database.exec('BEGIN IMMEDIATE; DELETE FROM idunn_lease; DELETE FROM idunn_nonce');
    if (own !== undefined) {
      const { state_id: state, epoch } = own;
      const row = database.prepare('INSERT INTO idunn_lease (id, state_id, epoch, state_schema) VALUES (1, ?, ?, ?)');
      row.run(String(state), Number(epoch) + 1, String(schema ?? own['state_schema']));
    }
    database.exec('COMMIT');
  } finally {
    database.close();
  }
}

const hasLease = (database: DatabaseSync): boolean =>
  database.prepare("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'idunn_lease'").get() !== undefined;

const leaseOf = (database: DatabaseSync) =>
  database.prepare('SELECT state_id, epoch, state_schema FROM idunn_lease WHERE id = 1').get();
