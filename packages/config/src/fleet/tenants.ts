import { z } from 'zod';
import { absolutePath, nameOf } from '../document/fields.ts';

/** Records call the operator's tenant `local`, so no other tenant may use that name. */
export const tenantName = nameOf('a tenant').refine((name) => name !== 'local', '"local" is the operator’s tenant');

const socket = z.strictObject({
  path: absolutePath.refine((path) => Buffer.byteLength(path) <= 107, 'the path of a socket has at most 107 bytes'),
  group: z.string().regex(/^[a-z_][a-z0-9_.-]{0,31}$/i, 'the name of a group of this machine'),
  actor: nameOf('an actor'),
  tenant: tenantName,
});

/** The `[[socket]]` tables of fleet.toml. Any member of a socket's group acts as that socket's actor and tenant. */
export const socketTables = z
  .array(socket)
  .max(64)
  .refine((all) => new Set(all.map(({ path }) => path)).size === all.length, 'each socket has a path of its own');

export type TenantSocket = z.infer<typeof socket>;
