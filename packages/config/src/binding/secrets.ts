import { z } from 'zod';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { durationMs, environmentName, machinePath, secretName, slotName, target, word } from '../document/fields.ts';

const reference = z.strictObject({ secret: secretName });

/** A variable that takes its value from a secret. Without a `[secret.NAME]` table, the secret is a stored one. */
export type SecretReference = z.infer<typeof reference>;

export const isSecretReference = (value: unknown): value is SecretReference =>
  typeof value === 'object' && value !== null && 'secret' in value;

export const wordOrSecret = z.union([word, reference], 'a text, or { secret = "NAME" }');
/** The program gets the variable even if its recipe does not ask for it. */
const always = z.boolean().optional();
/** The text stays in the binding, although it looks like a secret. */
const isPublic = z.boolean().optional();
export const launchWordOrSecret = z.union(
  [
    word,
    z.strictObject({ slot: slotName }),
    z.strictObject({ text: word, always, public: isPublic }),
    reference.extend({ always }),
  ],
  'a text, { slot = "…" }, { text = "…" } or { secret = "NAME" }',
);

/** `[secret.NAME]`: where the value comes from. */
export const secretTable = z.strictObject({
  file: machinePath.optional(),
  stored: z.literal(true).optional(),
  /** With `stored`: the first plan that needs the secret stores a random value, unless one is set. */
  generate: z.literal(true).optional(),
  /** The URL of Idunn's own login on this server of the fleet. */
  server: target.optional(),
  command: z.tuple([machinePath], word).optional(),
  environment: z.record(environmentName, wordOrSecret).optional(),
  timeout_ms: durationMs(120_000).optional(),
});
type Tables = Readonly<Record<string, z.infer<typeof secretTable>>>;

export function checkSecretTables(document: Document, tables: Tables = {}): readonly ConfigFault[] {
  return Object.entries(tables).flatMap(([name, table]) => {
    const fault = (field: readonly string[], message: string): ConfigFault => {
      const path = ['secret', name, ...field];
      return faultAt(document, path, 'invalid-value', `${path.join('.')}: ${message}`);
    };
    if ([table.file, table.stored, table.command, table.server].filter((source) => source !== undefined).length !== 1) {
      return [fault([], 'a secret has exactly one of file, command, server and stored = true')];
    }
    if (table.generate === true && table.stored === undefined) return [fault(['generate'], 'it needs stored = true')];
    if (table.command === undefined) {
      const idle = (['environment', 'timeout_ms'] as const).filter((field) => table[field] !== undefined);
      return idle.map((field) => fault([field], 'it belongs to a command'));
    }
    return Object.entries(table.environment ?? {})
      .filter(([, value]) => isSecretReference(value) && tables[value.secret]?.command !== undefined)
      .map(([variable]) => fault(['environment', variable], 'a command gets only stored secrets and files'));
  });
}
