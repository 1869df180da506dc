import { z } from 'zod';
import { word } from '../document/fields.ts';

/** Names the API socket of Podman or Docker, and limits Docker's build cache. */
export const containersTable = z.strictObject({
  socket: word.min(1).max(107).startsWith('/', 'an absolute path').optional(),
  build_cache_bytes: z.union([z.int().min(0), z.literal(false)], 'a number of bytes, or false').optional(),
});
