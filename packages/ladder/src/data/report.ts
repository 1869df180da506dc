import { type JsonObject, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { type Watermark, watermarkSchema } from './watermark.ts';

const detail = z.string().min(1);
const named = {
  name: z.string().min(1),
  /** Skipping an optional part does not make the dump incomplete. It is still reported. */
  optional: z.boolean(),
};
const count = z.int().min(0);

/**
 * One part of an application's data, and how far it was captured. "Not attempted", "attempted and failed" and
 * "attempted, outcome unknown" are different facts. An unknown `items` is `null`, never 0.
 */
export const partSchema = z.discriminatedUnion('state', [
  z.strictObject({ ...named, state: z.literal('complete'), items: count.nullable() }),
  z.strictObject({ ...named, state: z.literal('partial'), captured: count, expected: count, detail }),
  z.strictObject({ ...named, state: z.literal('skipped'), detail }),
  z.strictObject({ ...named, state: z.literal('failed'), detail }),
  z.strictObject({ ...named, state: z.literal('unknown'), detail }),
]);

export type Part = z.infer<typeof partSchema>;

/** The application's report on its data: every part, whether captured or not. */
export interface DumpReport {
  readonly parts: readonly Part[];
  /** `null` when the application cannot say. */
  readonly watermark: Watermark | null;
  /** Extra data stored with the bundle. Only the application reads it. */
  readonly appMeta: JsonObject;
}

/** Like a dump report, it lists every part. */
export interface LoadReport {
  readonly parts: readonly Part[];
}

export const dumpReportSchema = z.strictObject({
  parts: z.array(partSchema).max(1_000),
  watermark: watermarkSchema.nullable(),
  appMeta: z.record(z.string(), z.json()),
});

export const part = {
  complete: (name: string, items: number | null): Part => ({ name, optional: false, state: 'complete', items }),
  partial: (name: string, captured: number, expected: number, detail: string): Part => ({
    name,
    optional: false,
    state: 'partial',
    captured,
    expected,
    detail,
  }),
  skipped: (name: string, detail: string): Part => ({ name, optional: false, state: 'skipped', detail }),
  failed: (name: string, detail: string): Part => ({ name, optional: false, state: 'failed', detail }),
  unknown: (name: string, detail: string): Part => ({ name, optional: false, state: 'unknown', detail }),
  optional: (of: Part): Part => ({ ...of, optional: true }),
} as const;

/** Whether all that the application declared was captured. */
export type Completeness =
  | { readonly kind: 'complete' }
  | { readonly kind: 'incomplete'; readonly parts: readonly string[] }
  | { readonly kind: 'unknown'; readonly because: string };

export const completenessSchema = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('complete') }),
  z.strictObject({ kind: z.literal('incomplete'), parts: z.array(z.string()) }),
  z.strictObject({ kind: z.literal('unknown'), because: z.string() }),
]);

/** A dump that never ran also has no parts, so an empty list is unknown and never complete. */
export function completeness(parts: readonly Part[]): Completeness {
  if (parts.length === 0) return { kind: 'unknown', because: 'no part was declared' };
  const twice = parts.find(({ name }, index) => parts.findIndex((other) => other.name === name) !== index);
  if (twice !== undefined) return { kind: 'unknown', because: `the part ${twice.name} was declared twice` };
  if (!z.array(partSchema).safeParse(parts).success) return { kind: 'unknown', because: 'a part lacks its detail' };
  const missing = parts.filter((one) => one.state !== 'complete' && !(one.optional && one.state === 'skipped'));
  return missing.length === 0 ? { kind: 'complete' } : { kind: 'incomplete', parts: missing.map(({ name }) => name) };
}

/** One human-readable line for each part. */
export const partLines = (parts: readonly Part[]): readonly string[] => parts.map(partLine);

function partLine(one: Part): string {
  const name = one.optional ? `${one.name} (optional)` : one.name;
  switch (one.state) {
    case 'complete':
      return `${name}: complete, ${one.items === null ? 'an unknown number of items' : `${one.items} items`}`;
    case 'partial':
      return `${name}: partial, ${one.captured} of ${one.expected}: ${one.detail}`;
    case 'skipped':
    case 'failed':
    case 'unknown':
      return `${name}: ${one.state}: ${one.detail}`;
  }
}

/** Refuses anything but a complete report, with a line for each part. */
export function requireComplete(parts: readonly Part[]): Outcome<void> {
  const verdict = completeness(parts);
  if (verdict.kind === 'complete') return ok(undefined);
  const what = verdict.kind === 'unknown' ? verdict.because : `not complete: ${verdict.parts.join(', ')}`;
  return refused(
    refusal('capture-incomplete', `The data is not whole: ${what}.`, { detail: { parts: partLines(parts) } }),
  );
}
