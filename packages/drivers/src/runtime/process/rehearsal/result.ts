import type { DatabaseSearch } from '@idunn/kernel/ownership';
import { z } from 'zod';
import { readIfThere } from '../../../system/files.ts';
import type { ProbeWords } from '../../activations/probe-words.ts';

/** What the rehearser is told. */
export interface RehearsalOrders {
  readonly schema: 'idunn.rehearsal-orders/v1';
  /** The program, with what holds its limits before it. */
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly cwd: string;
  /** Started in the same environment once the program is healthy; each must then run for its `settleMs`. */
  readonly companions: readonly {
    readonly name: string;
    readonly argv: readonly string[];
    readonly cwd: string;
    readonly settleMs: number;
  }[];
  readonly probe: ProbeWords;
  readonly endpoint: { readonly host: string; readonly port: number } | null;
  readonly socket: string | null;
  readonly intervalMs: number;
  readonly probeTimeoutMs: number;
  readonly successes: number;
  /** From the start of the program to its verdict. */
  readonly timeoutMs: number;
  readonly result: string;
  readonly search: DatabaseSearch;
}

const resultSchema = z.strictObject({
  schema: z.literal('idunn.rehearsal-result/v1'),
  passed: z.boolean(),
  /** What was found last, in words. */
  said: z.string(),
  /** HTTP status or exit code of the last probe. */
  status: z.int().nullable(),
  /** The begin of the last answer. */
  body: z.string().nullable(),
  /** SQLite files outside the stores. */
  databases: z.array(z.string().max(4_096)).max(5).default([]),
});

/** The verdict of a rehearser that lived to say it. */
export type RehearsalResult = z.infer<typeof resultSchema>;

/** `null` when there is none, or none that can be read. */
export async function readResult(file: string): Promise<RehearsalResult | null> {
  const text = await readIfThere(file);
  if (text === null) return null;
  try {
    return resultSchema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}
