// What a machine observes beyond a page's first response: where the page leads, and whether its assets are there.
import { z } from 'zod';

export const followOrderSchema = z.strictObject({
  /** `rehearsal.skip_paths`. No redirect and no asset leads the machine to such a path. */
  skipped: z.array(z.string()).readonly(),
  /** How long a page that looks broken is asked again, in case the program is still starting. */
  patienceMs: z.int().nonnegative(),
});
export type FollowOrder = z.infer<typeof followOrderSchema>;

/** Where a visitor ends up. A private request has no landing (S1). */
export const landingSchema = z.object({
  /** The last status. It is a redirect's if that leaves the site, or if the redirects never end. */
  status: z.int(),
  /** The last redirect's target, without its query: a path, or a URL outside the site. Absent without a redirect. */
  to: z.string().exactOptional(),
  /** The redirects did not end within the limit. */
  loops: z.literal(true).exactOptional(),
  /**
   * A digest of the page's text, equal for pages with the same words. Absent for a `HEAD`, and for a response without
   * success.
   */
  digest: z.string().exactOptional(),
  /** The page has scripts and almost no text, as a single-page app has at every path. */
  isShell: z.literal(true).exactOptional(),
});
export type Landing = z.infer<typeof landingSchema>;

/** The scripts and styles of its own site that a page names. */
export const pageAssetsSchema = z.object({
  /** How many of the page's scripts and styles were not found to be missing. */
  present: z.object({ script: z.int(), style: z.int() }),
  /** The first few of the missing ones. A status of 200 means that a web page came in the asset's place. */
  missing: z.array(z.object({ kind: z.enum(['script', 'style']), path: z.string(), status: z.int() })).readonly(),
});
export type PageAssets = z.infer<typeof pageAssetsSchema>;
