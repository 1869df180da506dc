import { DATABASE_KINDS } from '@idunn/kernel/server-kinds';
import { z } from 'zod';

/** A database server that Idunn runs, or a container with one. A fact that could not be observed is `null`. */
const database = z.object({
  /** The server's name, or that of its service in the compose file. */
  name: z.string(),
  kind: z.enum(DATABASE_KINDS),
  version: z.string().nullable(),
  /** The size of the server's files on disk. */
  bytes: z.int().nullable(),
  /** The server's address on its machine. In a Compose project, it is the address that the other containers use. */
  host: z.string(),
  port: z.int().nullable(),
  user: z.string().nullable(),
  database: z.string().nullable(),
  /** Whether Idunn knows the password of `user`. */
  hasPassword: z.boolean(),
});

export const databaseList = z.object({ schema: z.literal('idunn.databases/v1'), databases: z.array(database) });
export const databasePasswordRequest = z.strictObject({ name: z.string().max(200) });
export const databasePassword = z.object({ schema: z.literal('idunn.database-password/v1'), password: z.string() });

export type DatabaseList = z.infer<typeof databaseList>;
export type DatabasePassword = z.infer<typeof databasePassword>;
