import { closeSync, openSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { Trails } from '../ledger/trails.ts';

const PREFIX = 'trails-';

/**
 * Stores the last presence sequences in one database for each boot, without disk syncs. A killed process loses nothing
 * that it handed to the kernel, and a power loss starts a new boot with a new file. Files of earlier boots are deleted
 * after their readable rows are copied.
 */
export function openTrails(directory: string, bootId: string): Trails {
  const name = `${PREFIX}${bootId}.sqlite`;
  const path = join(directory, name);
  closeSync(openSync(path, 'a', 0o600));
  const database = new DatabaseSync(path);
  database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF');
  database.exec(
    `CREATE TABLE IF NOT EXISTS trail (activation TEXT PRIMARY KEY, sequence INTEGER NOT NULL, epoch INTEGER NOT NULL)
     STRICT, WITHOUT ROWID`,
  );
  const earlier = readdirSync(directory).filter((file) => file.startsWith(PREFIX) && !file.startsWith(name));
  const carry = database.prepare('INSERT OR IGNORE INTO trail (activation, sequence, epoch) VALUES (?, ?, ?)');
  for (const { activation, sequence, epoch } of earlier.flatMap((file) => trailsIn(join(directory, file)))) {
    carry.run(String(activation), Number(sequence), Number(epoch));
  }
  for (const file of earlier) rmSync(join(directory, file), { force: true });
  const read = database.prepare('SELECT sequence, epoch FROM trail WHERE activation = ?');
  const write = database.prepare('INSERT OR REPLACE INTO trail (activation, sequence, epoch) VALUES (?, ?, ?)');
  const forget = database.prepare('DELETE FROM trail WHERE activation = ?');
  return {
    read(activation) {
      const row = read.get(activation);
      return row === undefined ? null : { sequence: Number(row['sequence']), epoch: Number(row['epoch']) };
    },
    write(activation, { sequence, epoch }) {
      write.run(activation, sequence, epoch);
    },
    forget(activation) {
      forget.run(activation);
    },
    close() {
      database.close();
    },
  };
}

/**
 * Reads the rows of an earlier boot's file. If a power loss corrupted it, there are none, and its activations continue
 * from their next presence.
 */
function trailsIn(path: string): readonly Record<string, unknown>[] {
  if (!path.endsWith('.sqlite')) return [];
  try {
    using earlier = new DatabaseSync(path);
    return earlier.prepare('SELECT activation, sequence, epoch FROM trail').all();
  } catch {
    return [];
  }
}
