import { DEFAULTS_NAME, type DefaultPath, defaultsOf, type TomlTable } from './set.ts';

export interface FilledFile {
  readonly value: TomlTable;
  /** The fields that the file does not write itself. */
  readonly implied: readonly DefaultPath[];
}

/** A file without `defaults` turns these settings off by omitting them. A file with `defaults` writes `false`. */
const OFF_IF_FALSE: DefaultPath = ['backup_schedule', 'failed_after_ms'];

/** Fills in the defaults that a recipe or a binding names. A file that names no known set is returned unchanged. */
export function withDefaults(file: TomlTable): FilledFile {
  if (file['defaults'] !== DEFAULTS_NAME) return { value: file, implied: [] };
  const value = structuredClone(file);
  const implied: DefaultPath[] = [];
  for (const [path, usual] of defaultsOf(file)) {
    const [table, key] = [ensureTable(value, path.slice(0, -1)), path.at(-1) ?? ''];
    if (table === null) continue;
    if (table[key] === false && OFF_IF_FALSE.includes(key)) delete table[key];
    else if (table[key] === undefined) {
      table[key] = usual;
      implied.push(path);
    }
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
