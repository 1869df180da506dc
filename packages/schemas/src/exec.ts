import { z } from 'zod';
import { name, reasonShape } from './command.ts';
import { refusal } from './common.ts';

const windowSize = { columns: z.int().min(0).max(65_535), rows: z.int().min(0).max(65_535) };
const word = z.string().refine((text) => !text.includes('\0'), 'a word holds no zero byte');

export const execRequest = z.strictObject({
  ...reasonShape,
  target: name,
  /** Empty for a shell. */
  command: z.array(word),
  /** The container of a Compose project. Defaults to the website's, or the only one. */
  container: z.exactOptional(word.min(1).max(200)),
  /** Runs the machine's psql on the target's PostgreSQL store. `command` then has its arguments. */
  psql: z.exactOptional(z.literal(true)),
  /** Like `psql`, but runs the client of MySQL or MariaDB. */
  mysql: z.exactOptional(z.literal(true)),
  /** With `psql` or `mysql` in a Compose project, runs the server's dump program instead of its client. */
  dump: z.exactOptional(z.literal(true)),
  /** Lets the command write to the service's data. */
  withLease: z.boolean(),
  /** `type` is the value of `TERM`. */
  terminal: z.strictObject({ ...windowSize, type: word.max(64) }).nullable(),
});

/** Input that a caller sends to a running command. */
export const execInput = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('stdin'), data: z.base64() }),
  z.strictObject({ kind: z.literal('end') }),
  z.strictObject({ kind: z.literal('resize'), ...windowSize }),
  z.strictObject({
    kind: z.literal('signal'),
    signal: z.enum(['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2']),
  }),
]);

const schema = z.literal('idunn.exec-event/v1');

/** One line of the response. `started` comes first and `ended` last. */
export const execEvent = z.discriminatedUnion('event', [
  z.object({ schema, event: z.literal('started'), run: z.string(), activation: z.string(), terminal: z.boolean() }),
  z.object({ schema, event: z.enum(['stdout', 'stderr']), data: z.base64() }),
  /** `refusal` says why Idunn stopped the command. It is `null` if the command exited by itself. */
  z.object({ schema, event: z.literal('ended'), exitCode: z.int().nullable(), refusal: refusal.nullable() }),
]);

export type ExecRequest = z.infer<typeof execRequest>;
export type ExecInput = z.infer<typeof execInput>;
export type ExecEvent = z.infer<typeof execEvent>;
