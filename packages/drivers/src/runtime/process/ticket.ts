import { DIGEST_PATTERN, type Digest } from '@idunn/kernel';
import { type ProcessIdentity, processIdentitySchema } from '@idunn/readiness';
import type { ManagerContract, StateContract } from '@idunn/release';
import { z } from 'zod';
import { createPrivate, placePrivate, readOwnIfThere } from '../../system/files.ts';
import type { ProcessFiles } from './process-files.ts';

const digest = z.custom<Digest>((value) => typeof value === 'string' && DIGEST_PATTERN.test(value));

/** The state that the program may write under its grant; kept where its user is not the daemon's own. */
const stateSchema = z.custom<StateContract>(
  (value) => typeof value === 'object' && value !== null && 'stores' in value,
);

/**
 * Created exclusively before the one start of an activation: who has created it may spawn, and nobody else ever (I1).
 * It keeps what a later daemon needs to find, observe and stop the process.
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
  /** Who starts it in the daemon's place. Its group is then known only from the recorded process. */
  manager: z.exactOptional(
    z.custom<ManagerContract>((value) => typeof value === 'object' && value !== null && 'driver' in value),
  ),
  singleProcess: z.boolean(),
  /** It serves on a Unix socket. */
  socket: z.exactOptional(z.literal(true)),
  argv: digest,
  /** So long is the memory of argv, the end of each word included. */
  argvBytes: z.exactOptional(z.int()),
  entry: z.string().nullable(),
  /** Of an image: its digest, or that of its archive. */
  image: z.exactOptional(digest),
  /** Of a script: its own digest, and that of the program that executes it. */
  script: z.exactOptional(z.strictObject({ file: digest, runs: digest })),
  /**
   * Of a start script that ends in `exec`: the program that executes then, and the file that its words name; `null`
   * where the file is that program.
   */
  becomes: z.exactOptional(
    z.strictObject({ runs: digest, file: z.string().nullable(), module: z.exactOptional(z.string()) }),
  ),
  /** Whom it runs as, where that is not the daemon's own user. */
  runs: z.exactOptional(z.strictObject({ uid: z.int(), gid: z.int(), stateGid: z.int().nullable() })),
  state: z.exactOptional(stateSchema),
  /** No other activation of its target runs as this user at the same time. */
  alone: z.exactOptional(z.boolean()),
  log: z.strictObject({ bytes: z.int(), files: z.int() }),
  /** Of a gated start: its launcher, and digest of the argv of what holds the limits on the way to the program. */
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

/** The identity that the start recorded; `null` when it died before it could. */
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
