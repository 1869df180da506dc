import { type DefaultPath, defaultsOf, type TomlTable } from './set.ts';

export interface FilledFile {
  readonly value: TomlTable;
  /** The fields that the file does not write itself. */
  readonly implied: readonly DefaultPath[];
}

/** `false` turns these settings off. The filled file then lacks them. */
const OFF_IF_FALSE = { state: 'backup_schedule', continuity: 'failed_after_ms' } as const;

/** Fills in the defaults of a recipe or a binding. */
export function withDefaults(file: TomlTable): FilledFile {
  const value = structuredClone(file);
  const implied: DefaultPath[] = [];
  for (const [path, usual] of defaultsOf(file)) {
    const [table, key] = [ensureTable(value, path.slice(0, -1)), path.at(-1) ?? ''];
    if (table === null || table[key] !== undefined) continue;
    table[key] = usual;
    implied.push(path);
  }
  for (const [name, key] of Object.entries(OFF_IF_FALSE)) {
    const table: Record<string, unknown> = Object(value[name]);
    if (table[key] === false) delete table[key];
  }
  return { value, implied };
}

/** The table at a path, created if missing. `null` if the file has a plain value there, which validation reports. */
function ensureTable(value: unknown, [first, ...rest]: DefaultPath): Record<string, unknown> | null {
  if (typeof value !== 'object' || value === null) return null;
  const table = value as Record<string, unknown>;
  if (first === undefined) return table;
  table[first] ??= {};
  return ensureTable(table[first], rest);
}
