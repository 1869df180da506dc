import { open } from 'node:fs/promises';
import type { DatabaseVerdict, Timers } from '@idunn/kernel';
import { runProgram } from '@idunn/kernel/helper';
import { endOf, newestChain } from './chain.ts';
import type { Check, Comparison } from './inspection.ts';
import { applyPiece, type PieceShelf, type StoredPiece } from './piece-store.ts';

const INSPECTOR = new URL(import.meta.url.endsWith('.ts') ? './inspector.ts' : './inspector.js', import.meta.url);
const INSPECTION_LIMIT_MS = 6 * 3_600_000;

/**
 * Inspects a database in a separate process. Returns a check's verdict, or a comparison's difference if there is one.
 * Nothing may write to the database meanwhile.
 */
export async function inspect(orders: Check, timers: Timers, signal: AbortSignal): Promise<DatabaseVerdict>;
export async function inspect(orders: Comparison, timers: Timers, signal: AbortSignal): Promise<string | null>;
export async function inspect(orders: Check | Comparison, timers: Timers, signal: AbortSignal): Promise<unknown> {
  const context = { activation: 'database-copies', timers, signal, limitMs: INSPECTION_LIMIT_MS };
  const answer = await runProgram<{ kind: 'done'; found: unknown }>(INSPECTOR, orders, context);
  if (answer.kind === 'failed') throw new Error(`${orders.file} could not be inspected: ${answer.because}`);
  return answer.found;
}

/** Builds a database file from a chain that starts with a full piece, and returns its size. */
export async function restore(
  shelf: PieceShelf,
  chain: readonly StoredPiece[],
  path: string,
  signal: AbortSignal,
): Promise<number> {
  await using file = await open(path, 'w', 0o600);
  for await (const [piece, bytes] of shelf.read(chain, signal)) await applyPiece(file, piece, bytes, signal);
  await file.sync();
  return (await file.stat()).size;
}

/** The chain to the last position that was captured at or before `atMs`. `null` if the stored pieces start later. */
export async function chainAt(
  shelf: PieceShelf,
  atMs: number,
): Promise<{ readonly chain: readonly StoredPiece[]; readonly untilMs: number } | null> {
  const pieces = await shelf.list();
  const ordered = pieces.toSorted((a, b) => a.to - b.to);
  let limit = 0;
  for (let [low, high] = [0, ordered.length - 1]; low <= high;) {
    const middle = (low + high) >> 1;
    const head = await shelf.head(ordered[middle] as StoredPiece);
    if (head.untilMs > atMs) high = middle - 1;
    else [low, limit] = [middle + 1, head.to];
  }
  const chain = newestChain(pieces, limit);
  return endOf(chain) === 0 ? null : { chain, untilMs: (await shelf.head(chain.at(-1) as StoredPiece)).untilMs };
}
