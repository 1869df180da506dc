import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { z } from 'zod';

const page = z.base64().exactOptional();

const schema = z.object({
  schema: z.literal('idunn.route-settings/v1'),
  /** Present while every request is answered 503. */
  maintenance: z.object({ since: z.string(), actor: z.string(), reason: z.string().exactOptional() }).exactOptional(),
  /** The service's own pages, as their bytes. */
  pages: z.object({ 502: page, 503: page, 504: page, maintenance: page }).exactOptional(),
  accessLog: z.literal(false).exactOptional(),
  /** The router compresses text. An older router ignores this. */
  compress: z.literal(true).exactOptional(),
  /** The router sets `X-Real-IP`. An older router ignores this. */
  realIp: z.literal(true).exactOptional(),
  /** The router keeps a sample of logged-in requests in memory. An older router ignores this. */
  sampleLogins: z.literal(true).exactOptional(),
  /** Every answer asks search engines not to index it. */
  noindex: z.literal(true).exactOptional(),
  /**
   * Set while the service sleeps. Requests wait as long as all the route's members are among `activations`. In the
   * phase `failed`, the wake has failed, and they get 503.
   */
  sleep: z
    .object({
      phase: z.enum(['drowsy', 'asleep', 'waking', 'failed']),
      activations: z.array(z.string()),
      since: z.string(),
    })
    .exactOptional(),
  /** Who may visit the websites that require a login. Without this, such a website admits nobody. */
  visitors: z
    .object({
      /** The origin at which people log in. `null` if the dashboard has no domain. */
      dashboard: z.url().nullable(),
      /** The seed of the Ed25519 key that signs this service's tokens. */
      key: z.base64().length(44),
      /** The open sessions of the dashboard that may see this service. */
      sessions: z.array(z.string()),
    })
    .exactOptional(),
  /** Forwarding headers pass as they came, from any peer. */
  transparent: z.literal(true).exactOptional(),
});

/**
 * Settings that apply to a target's route whichever build serves. The daemon writes one file for each target that has
 * any, and the router reads it. They are not part of a snapshot, so a change needs no switch.
 */
export type RouteSettings = z.infer<typeof schema>;
export type Sleep = NonNullable<RouteSettings['sleep']>;
export type VisitorSettings = NonNullable<RouteSettings['visitors']>;
export type PageName = 502 | 503 | 504 | 'maintenance';

export const routeSettingsDirectory = (stateFile: string): string => join(dirname(stateFile), 'route-settings');

export const routeSettingsFile = (directory: string, target: string): string => join(directory, `${target}.json`);

/** Returns `null` if the target has no file. Throws if the file cannot be read. */
export function readRouteSettings(directory: string, target: string): RouteSettings | null {
  return unlessMissing(() => schema.parse(JSON.parse(readFileSync(routeSettingsFile(directory, target), 'utf8'))));
}

export const targetsWithRouteSettings = (directory: string): readonly string[] =>
  (unlessMissing(() => readdirSync(directory)) ?? []).flatMap((name) =>
    name.endsWith('.json') ? basename(name, '.json') : [],
  );

function unlessMissing<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}
