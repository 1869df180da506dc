import { z } from 'zod';
import { instant } from './common.ts';

/**
 * One switch of a static site's symlink. `previous` is the directory that the link named before. `carried` is the
 * digest of the operator's file that was copied next to the site.
 */
export const flip = z.object({
  directory: z.string(),
  previous: z.string().nullable(),
  carried: z.string().nullable(),
});

/** The newest recorded switch of a static site's symbolic link, and what the link and the route point to now. */
export const staticStatus = z.object({
  directory: z.string(),
  release: z.string(),
  build: z.string(),
  revision: z.string(),
  carried: z.string().nullable(),
  flippedAt: instant,
  link: z.string(),
  linked: z.object({ state: z.enum(['release', 'absent', 'foreign', 'unknown']), directory: z.string().nullable() }),
  /** Both are `null` without a route. */
  endpoint: z.string().nullable(),
  served: z.object({ state: z.enum(['release', 'absent', 'unknown']), directory: z.string().nullable() }).nullable(),
});
