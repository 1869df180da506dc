import type { DatabaseContents, ForeignKey, SizedTable } from './survey.ts';

/** Which rows a copy gets. Every table is either whole or empty. */
export interface Selection {
  readonly copiedBytes: number;
  /** Largest first. */
  readonly leftOut: readonly SizedTable[];
  /** The keys from copied rows to tables that are left out. The copy has them as `NOT VALID`. */
  readonly dangling: readonly ForeignKey[];
}

export const bytesOf = (tables: readonly SizedTable[]): number => tables.reduce((sum, { bytes }) => sum + bytes, 0);

/**
 * Takes the smallest tables that fit into the limit, which keeps a framework's list of migrations. A table is also left
 * out if one of its keys would dangle and `mustBeValid`.
 */
export function selectTables(
  { tables, foreignKeys }: Pick<DatabaseContents, 'tables' | 'foreignKeys'>,
  limitBytes: number,
  mustBeValid = (key: ForeignKey): boolean => key.mustBeValid,
): Selection {
  const empty = new Set<string>();
  let freeBytes = limitBytes;
  for (const { name, bytes, isReadable } of tables.toSorted((a, b) => a.bytes - b.bytes)) {
    if (isReadable && bytes <= freeBytes) freeBytes -= bytes;
    else empty.add(name);
  }
  // The loop also visits the names that it adds.
  for (const name of empty) for (const key of foreignKeys) if (key.to === name && mustBeValid(key)) empty.add(key.from);
  const leftOut = tables.filter(({ name }) => empty.has(name)).toSorted((a, b) => b.bytes - a.bytes);
  const dangling = foreignKeys.filter(({ from, to }) => empty.has(to) && !empty.has(from));
  return { copiedBytes: bytesOf(tables) - bytesOf(leftOut), leftOut, dangling };
}
