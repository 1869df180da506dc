// Reads what a database's client prints while it counts.
import type { Readable } from 'node:stream';
import type { Estimate, ServerTable } from '@idunn/stores/counts';
import { z } from 'zod';
import type { RunInContainer } from '../postgres/containers.ts';

const OUTPUT_LIMIT_BYTES = 4 * 1_024 ** 2;
/** The last line of a client that has come to its end. */
export const END = 'idunn-counted';

export interface ListedTable extends ServerTable {
  /** How the server's client finds the table again. */
  readonly address: readonly string[];
}

export interface ServerCounter {
  /** Counts the first rows of each table. Throws unless it has listed every table. */
  readonly list: (run: RunInContainer) => Promise<readonly ListedTable[]>;
  /** The server ends the statement after `FULL_COUNT_MS`. */
  readonly countAll: (run: RunInContainer, address: readonly string[]) => Promise<number>;
  /** For a table that could not be counted to its end. Throws if no finding may rest on an estimate. */
  readonly estimate: (run: RunInContainer, table: ListedTable) => Promise<Estimate>;
}

/** Each line gives a table. One without a count is followed by one with it, unless the table cannot be read. */
const tableLine = z.tuple([z.string(), z.string(), z.number().nullable(), z.number()], z.string());

/** The lines before the end mark. That mark decides, because a client's exit code also reports one unreadable table. */
export async function linesOf(run: RunInContainer, ...[argv, options]: Parameters<RunInContainer>): Promise<string[]> {
  let output = '';
  async function read(stream: Readable): Promise<void> {
    for await (const text of stream.setEncoding('utf8')) {
      output += String(text);
      if (output.length > OUTPUT_LIMIT_BYTES) throw new RangeError('its answer is too long');
    }
  }
  const failure = await run(argv, { ...options, read }).catch((error: unknown) => error);
  const lines = output.trimEnd().split('\n');
  if (lines.pop() !== END) throw new Error('its client did not come to the end', { cause: failure });
  return lines;
}

/** The number that a client has printed last, or `NaN`. */
export const numberIn = (lines: readonly string[]): number => Number(lines.findLast((line) => /^\d+$/.test(line)));

export function tablesIn(lines: readonly string[]): readonly ListedTable[] {
  const tables = new Map<string, ListedTable>();
  for (const line of lines.filter((one) => one.startsWith('["'))) {
    const [place, name, count, estimate, ...address] = tableLine.parse(JSON.parse(line));
    tables.set(JSON.stringify([place, name]), { place, name, count, estimate, address });
  }
  return [...tables.values()];
}
