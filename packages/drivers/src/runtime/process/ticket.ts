import type { ManagerContract, StateContract } from '@idunn/config';
import { DIGEST_PATTERN, type Digest } from '@idunn/kernel';
import { type ProcessIdentity, processIdentitySchema } from '@idunn/readiness';
import { createPrivate, placePrivate, readOwnIfThere } from '@idunn/system/files';
import { z } from 'zod';
import type { ProcessFiles } from './process-files.ts';

const digest = z.custom<Digest>((value) => typeof value === 'string' && DIGEST_PATTERN.test(value));

const range = z.strictObject({ uid: z.int(), gid: z.int(), user: z.int().nullable() });

/** The state that the program may write once granted. Stored only if it runs as a user other than the daemon's. */
const stateSchema = z.custom<StateContract>(
  (value) => typeof value === 'object' && value !== null && 'stores' in value,
);

/**
 * Created exclusively before an activation starts: only its creator may spawn the program (I1). It holds what a later
 * daemon needs to find, observe and stop the process.
 */
const ticketSchema = z.strictObject({
  schema: z.literal('idunn.process-ticket/v1'),
  activation: z.string(),
  target: z.string(),
  release: digest,
  bootId: z.string(),
  pidNamespace: z.string(),
  /** Path in the unified hierarchy. */
  controlGroup: z.string().nullable(),
  /** The manager that starts the process. The control group is then known only from the process record. */
  manager: z.exactOptional(
    z.custom<ManagerContract>((value) => typeof value === 'object' && value !== null && 'driver' in value),
  ),
  singleProcess: z.boolean(),
  /** The program serves on a Unix socket. */
  socket: z.exactOptional(z.literal(true)),
  argv: digest,
  /** The size of argv in memory, including the terminating zeros. */
  argvBytes: z.exactOptional(z.int()),
  entry: z.string().nullable(),
  /** For an image: its digest or its archive's. */
  image: z.exactOptional(digest),
  /** The number of the signal that asks an image's first process to stop. It stops the others itself. */
  stopSignal: z.exactOptional(z.int()),
  /** For a script: its digest and its interpreter's. */
  script: z.exactOptional(z.strictObject({ file: digest, runs: digest })),
  /**
   * For a start script that ends in `exec`: the digest of the program that it runs, and the file that this program must
   * be given (`null` if it is that file).
   */
  becomes: z.exactOptional(
    z.strictObject({ runs: digest, file: z.string().nullable(), module: z.exactOptional(z.string()) }),
  ),
  /** The user that the program runs as, if not the daemon's. */
  runs: z.exactOptional(
    z.strictObject({ uid: z.int(), gid: z.int(), stateGid: z.int().nullable(), range: z.exactOptional(range) }),
  ),
  state: z.exactOptional(stateSchema),
  /** No other activation of its target runs as this user at the same time. */
  alone: z.exactOptional(z.boolean()),
  log: z.strictObject({ bytes: z.int(), files: z.int() }),
  /** For a gated start: the launcher, and the argv digest of the wrapper that sets limits before the program runs. */
  gate: z.exactOptional(
    z.strictObject({ launcher: z.strictObject({ argv: digest, entry: z.string() }), passing: digest.nullable() }),
  ),
});
export type Ticket = Readonly<z.infer<typeof ticketSchema>>;

/** `false` when the ticket was taken before. */
export const takeTicket = (files: ProcessFiles, ticket: Ticket): Promise<boolean> =>
  createPrivate(files.ticket, `${JSON.stringify(ticket)}\n`);

/** `null` without a ticket, `damaged` when it was not written whole. */
export const readTicket = ({ ticket }: Pick<ProcessFiles, 'ticket'>): Ticket | null | 'damaged' =>
  readRecord(ticket, ticketSchema);

export const recordProcess = (files: ProcessFiles, identity: ProcessIdentity): Promise<void> =>
  placePrivate(files.process, `${JSON.stringify(identity)}\n`);

/** The identity recorded at the start; `null` if the daemon died before writing it. */
export const readProcess = (files: ProcessFiles): ProcessIdentity | null | 'damaged' =>
  readRecord(files.process, processIdentitySchema);

function readRecord<T>(file: string, schema: z.ZodType<T>): T | null | 'damaged' {
  const text = readOwnIfThere(file);
  if (text === null) return null;
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return 'damaged';
  }
}
