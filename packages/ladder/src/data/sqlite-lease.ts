import { existsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { reading } from './sqlite-database.ts';

/**
 * Gives the database `copy` the write lease of `file`, the slot's database that it will replace. A copy arrives with
 * its source's lease row. Before any process can open the copy, that row is replaced by the slot's row, with the next
 * epoch and no holder (I1). Earlier grants are then refused, and the slot's authority grants again. If the slot has no
 * lease row, the copy is left without one.
 */
export function keepLease(copy: string, file: string): void {
  const database = new DatabaseSync(copy);
  try {
    if (!hasLease(database)) return;
    const slotLease = existsSync(file)
      ? reading(file, (target) => (hasLease(target) ? leaseOf(target) : undefined))
      : undefined;
    const schema = leaseOf(database)?.['state_schema'];
    database.exec('BEGIN IMMEDIATE; DELETE FROM idunn_lease; DELETE FROM idunn_nonce');
    if (slotLease !== undefined) {
      const { state_id: state, epoch } = slotLease;
      const row = database.prepare('INSERT INTO idunn_lease (id, state_id, epoch, state_schema) VALUES (1, ?, ?, ?)');
      row.run(String(state), Number(epoch) + 1, String(schema ?? slotLease['state_schema']));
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
