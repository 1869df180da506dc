export interface TableSize {
  readonly name: string;
  readonly bytes: number;
  readonly isReadable: boolean;
}

export interface TableLink {
  readonly from: string;
  readonly to: string;
  readonly mustBeValid: boolean;
}

export interface Selectable<Table, Key> {
  readonly tables: readonly Table[];
  readonly foreignKeys: readonly Key[];
}

/** Which rows a copy gets. Every table is either whole or empty. */
export interface Selection<Table = TableSize, Key = TableLink> {
  readonly copiedBytes: number;
  /** The tables that stay empty, largest first. */
  readonly leftOut: readonly Table[];
  /** The keys from copied rows to tables that are left out. The copy has them as `NOT VALID`. */
  readonly dangling: readonly Key[];
}

export const bytesOf = (tables: readonly TableSize[]): number => tables.reduce((sum, { bytes }) => sum + bytes, 0);

/**
 * Takes the smallest tables that fit into the limit, which keeps a framework's list of migrations. A table is also left
 * out if one of its keys would dangle and `mustBeValid`.
 */
export function selectTables<Table extends TableSize, Key extends TableLink>(
  { tables, foreignKeys }: Selectable<Table, Key>,
  limitBytes: number,
  mustBeValid = (key: Key): boolean => key.mustBeValid,
): Selection<Table, Key> {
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
