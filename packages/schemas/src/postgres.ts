import { z } from 'zod';
import { doctorCheck } from './daemon.ts';

/** The database server of a binding, as the target's machine sees it now. */
export const postgresCheck = z.object({
  schema: z.literal('idunn.postgres-check/v1'),
  target: z.string(),
  /** The kind of server. Omitted for PostgreSQL. */
  kind: z.exactOptional(z.literal('mysql')),
  machine: z.string(),
  /** The program's database, which the first deployment creates. */
  database: z.string(),
  /** The name of the secret that holds Idunn's URL. */
  secret: z.string(),
  /** Where Idunn's URL comes from. `external` means that the binding takes it from a file or a command. */
  url: z.enum(['missing', 'stored', 'external']),
  /** The server's port on loopback. Set only if the URL is one that `idunn setup` stores. */
  localPort: z.exactOptional(z.int()),
  checks: z.array(doctorCheck),
});
export type PostgresCheck = z.infer<typeof postgresCheck>;
