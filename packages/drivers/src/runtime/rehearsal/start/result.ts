import { type InspectionOrders, inspectedProcessSchema, replayedPageSchema } from '@idunn/authority';
import type { DatabaseSearch } from '@idunn/kernel/ownership';
import { readIfThere } from '@idunn/system/files';
import { z } from 'zod';
import type { ProbeWords } from '../../activations/probe-command.ts';
import { type CheckOrder, checkEndSchema } from './check.ts';

/** The rehearser's instructions. */
export interface RehearsalOrders {
  readonly schema: 'idunn.rehearsal-orders/v1';
  /** The program's command, preceded by any wrapper that sets limits. */
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly cwd: string;
  /** The programs that start in the same environment once the service is healthy. Each must run for its `settleMs`. */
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
  /** The time limit from the start of the program to its verdict. */
  readonly timeoutMs: number;
  readonly result: string;
  /** For a look: the socket to which the rehearser relays the program, once that is healthy. */
  readonly inlet?: string;
  readonly search?: DatabaseSearch;
  readonly check?: CheckOrder | undefined;
  readonly processes?: InspectionOrders['processes'];
  /** The requests to send. The companions are checked before them only if `isRehearsal`. */
  readonly replay?: Pick<InspectionOrders, 'requests' | 'repeated'> & {
    /** A fifo with the requests, in place of `requests`. No file may hold private ones (S1). */
    readonly requestsFifo?: string;
    readonly restartMs: number;
    readonly isRehearsal: boolean;
  };
}

const resultSchema = z.strictObject({
  schema: z.literal('idunn.rehearsal-result/v1'),
  passed: z.boolean(),
  /** A readable summary of the last probe. */
  said: z.string(),
  /** HTTP status or exit code of the last probe. */
  status: z.int().nullable(),
  /** The start of the last response. */
  body: z.string().nullable(),
  /** SQLite files outside the stores. */
  databases: z.array(z.string().max(4_096)).max(5).default([]),
  /** The time from the program's start to the verdict, without the requests. */
  programMs: z.number().nonnegative().default(0),
  pages: z.array(replayedPageSchema).optional(),
  processes: z.array(inspectedProcessSchema).optional(),
  check: checkEndSchema.optional(),
  requestsMs: z.number().nonnegative().default(0),
});

/** The result that the rehearser writes, unless it dies first. */
export type RehearsalResult = z.infer<typeof resultSchema>;

/** Returns `null` if the file is missing or unreadable. */
export async function readResult(file: string): Promise<RehearsalResult | null> {
  const text = await readIfThere(file);
  if (text === null) return null;
  try {
    return resultSchema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}
