import { quoted } from '../toml/format.ts';
import { withSetting, withSettingAfter } from '../toml/keys.ts';

/** What `idunn env set` writes. */
export type WrittenVariable = { readonly text: string; readonly public?: true } | { readonly secret: string };

/**
 * Returns the text of a binding with one variable set, or removed if `value` is `null`. Everything else is preserved,
 * including comments. The text must be valid TOML with Unix line endings, and the name must be a bare key.
 */
export const withVariable = (text: string, name: string, value: WrittenVariable | null): string =>
  withSetting(text, 'environment', name, value && variableText(value));

/** Returns the text of a binding with one more text under `[workload]`, or with a new value. It must name a driver. */
export const withWorkloadText = (text: string, key: string, value: string): string =>
  withSettingAfter(text, 'workload', 'driver', key, quoted(value));

function variableText(value: WrittenVariable): string {
  if ('secret' in value) return `{ secret = ${quoted(value.secret)}, always = true }`;
  return `{ text = ${quoted(value.text)}, always = true${value.public ? ', public = true' : ''} }`;
}
