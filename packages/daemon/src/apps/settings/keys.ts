import type { BindingDocument } from '@idunn/config';
import { tomlOf, withSetting } from '@idunn/config/toml';
import { changedKeys } from './save.ts';

/** `undefined` and `null` remove a key. */
export type TableKeys = Readonly<Record<string, unknown>>;

export const nonEmpty = <T extends object>(items: T): T | undefined =>
  Object.keys(items).length > 0 ? items : undefined;

/** Writes keys of one table into `text`. A key that has this value in `saved` already is not rewritten. */
export function withKeys(text: string, saved: BindingDocument['document'], table: string, keys: TableKeys): string {
  return Object.entries(keys).reduce((edited, [key, value = null]) => {
    const before: unknown = Object(saved.value[table])[key] ?? null;
    if (changedKeys({ value: before }, { value }).length === 0) return edited;
    return withSetting(edited, table, key, value === null ? null : tomlOf(value));
  }, text);
}
