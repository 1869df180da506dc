import type { Digest, Outcome } from '@idunn/kernel';
import { digestBytes, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';

/** A freeze blocks deployments. A hold blocks automatic restarts. */
export type StopKind = 'freeze' | 'hold';

/** The size limit of a freeze or hold file. A larger file counts as unreadable. */
export const STOP_LIMIT_BYTES = 16_384;
/** Represents every target of a fleet. No target can have this name. */
export const WHOLE_FLEET = '_fleet';

const shape = {
  /** The target that the freeze or hold applies to, so that a copied file stops no other target. */
  target: z.string().min(1).max(255),
  state: z.enum(['engaged', 'clear']),
  by: z.string().min(1).max(255),
  reason: z.string().max(1_000),
  since: z.iso.datetime(),
  /** Incremented by each engage or clear. Informational: no decision depends on it. */
  sequence: z.int().positive(),
};
const schemas = {
  freeze: z.strictObject({ schema: z.literal('idunn.freeze/v1'), ...shape }),
  hold: z.strictObject({ schema: z.literal('idunn.hold/v1'), ...shape }),
};
export type StopRecord = z.infer<(typeof schemas)[StopKind]>;

export interface Stop {
  readonly record: StopRecord;
  /** Digest of the record's exact bytes. */
  readonly digest: Digest;
}

/** Decodes the bytes as a record of this kind for this target. */
export function decodeStop(bytes: Buffer, kind: StopKind, target: string): Outcome<Stop> {
  const parsed = schemas[kind].safeParse(jsonOf(bytes));
  if (!parsed.success) return refused(refusal('stop-unreadable', `it is no idunn.${kind}/v1`));
  if (parsed.data.target !== target) {
    return refused(refusal('stop-unreadable', `it is the record of ${parsed.data.target}, not of ${target}`));
  }
  return ok({ record: parsed.data, digest: digestBytes(bytes) });
}

export const encodeStop = (record: StopRecord): Buffer => Buffer.from(`${JSON.stringify(record)}\n`);

function jsonOf(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString('utf8'));
  } catch {
    return null;
  }
}
