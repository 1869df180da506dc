import type { Connection } from 'mysql2';

/** The values of a row, as the server sends them. */
export type RawRow = readonly (Buffer | null)[];

/** The connection pauses while this many bytes wait for their reader. */
const BATCH_BYTES = 131_072;
/** About what a value costs in memory beside its bytes. */
const VALUE_BYTES = 16;

/** Yields the rows of a query in batches. A reader that stops early must close the connection. */
export async function* streamRows(connection: Connection, sql: string): AsyncGenerator<readonly RawRow[]> {
  const batch: RawRow[] = [];
  const progress = { bytes: 0, isOver: false, error: null as Error | null, wake: (): void => {} };
  function end(error: Error | null = null): void {
    progress.isOver = true;
    progress.error ??= error;
    progress.wake();
  }
  function add(row: RawRow): void {
    batch.push(row);
    for (const value of row) progress.bytes += VALUE_BYTES + (value?.length ?? 0);
    if (progress.bytes < BATCH_BYTES) return;
    connection.pause();
    progress.wake();
  }
  // The library reports a lost connection as an event of the connection, and not of the query.
  connection.on('error', end);
  try {
    const query = connection.query({ sql, rowsAsArray: true, typeCast: false });
    query.on('result', (row) => add(row as unknown as RawRow));
    query.on('error', end).on('end', () => end());
    while (!progress.isOver) {
      await new Promise<void>((resolve) => {
        progress.wake = resolve;
        progress.bytes = 0;
        connection.resume();
      });
      yield batch.splice(0);
    }
    if (progress.error !== null) throw progress.error;
  } finally {
    connection.off('error', end);
  }
}
