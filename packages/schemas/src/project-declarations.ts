// What a compose file says to other proxies about its websites. It only proposes: the binding grants (I11).
import { z } from 'zod';

export const declaredProtection = z.object({
  /** The proxy's own word, such as `basicauth` or `forwardauth`, or the name of a middleware that the file lacks. */
  kind: z.string(),
  /** Set if the protection is a list of addresses and ranges that Idunn could read. */
  allow: z.exactOptional(z.array(z.string())),
});

/** One domain and path that lead to one container. It holds no password and no hash. */
export const declaredRoute = z.object({
  /** The tool that the declaration was written for. */
  by: z.string(),
  service: z.string(),
  /** `null` if the file does not name the port in the container. */
  port: z.int().nullable(),
  domain: z.string().nullable(),
  /** The route's path prefix, such as `/api`. Empty if it has none. */
  path: z.string(),
  /** The path also matches a part of a segment. */
  matchesText: z.exactOptional(z.literal(true)),
  stripsPath: z.exactOptional(z.literal(true)),
  /** What the proxy puts in front of the path, after any stripping. */
  addsPath: z.exactOptional(z.string()),
  /** The domain to which the proxy redirects this one. */
  redirectsTo: z.exactOptional(z.string()),
  /** Coolify names no domain. Its routes with the same `site` share one. */
  site: z.exactOptional(z.string()),
  protections: z.array(declaredProtection),
  /**
   * Idunn could not read all of this route. So it is not proposed, and its protections count for all that it might
   * match.
   */
  isPartial: z.exactOptional(z.literal(true)),
  /** The project's own container that applies this route. */
  proxy: z.exactOptional(z.string()),
});

/** A reverse proxy that is one of the project's containers. */
export const declaredProxy = z.object({
  service: z.string(),
  title: z.string(),
  /** The containers that only serve the proxy, such as the one that gets its certificates. */
  companions: z.array(z.string()),
  /** Idunn has read all that the proxy does, and the router can do the same. */
  onlyRoutes: z.boolean(),
  /** The proxy answers plain HTTP with a redirect to HTTPS, so behind the router it would redirect to itself. */
  redirectsToHttps: z.boolean(),
});

/** A setting that Idunn cannot read or apply. */
export const unreadSetting = z.object({
  text: z.string(),
  /** Its name in the consent `ignore:NAME`. Omitted if visitors meet the same as under the file's own proxy. */
  name: z.exactOptional(z.string()),
  /** The project's own container that applies it. */
  proxy: z.exactOptional(z.string()),
});

export const projectDeclarations = z.object({
  routes: z.array(declaredRoute),
  unread: z.array(unreadSetting),
  proxies: z.array(declaredProxy),
});

export type DeclaredProtection = z.infer<typeof declaredProtection>;
export type DeclaredRoute = z.infer<typeof declaredRoute>;
export type DeclaredProxy = z.infer<typeof declaredProxy>;
export type UnreadSetting = z.infer<typeof unreadSetting>;
export type ProjectDeclarations = z.infer<typeof projectDeclarations>;

const word = z.string().min(1).max(1_024);
const words = z.array(word).max(256);

/** A website that the operator is asked to confirm, and that the daemon then writes into the binding. */
export const proposedWebsite = z.strictObject({
  /** `SERVICE:PORT`. Only a first website may lack the port. */
  to: word,
  /** Its domains. Without any it gets a port, which it shares with the other websites of its `site`. */
  names: words,
  nameRedirects: z.record(word, word).optional(),
  /** The website's path prefixes. Empty if it serves every path. */
  prefixes: words,
  matchesText: z.boolean().optional(),
  stripsPrefix: z.boolean().optional(),
  addsPrefix: word.optional(),
  site: z.string().max(1_024),
  /** Its address, if it has no domain. With `mayMove`, or without a port, it gets a free port where necessary. */
  listen: z
    .strictObject({ host: word, port: z.int().min(1).max(65_535).optional(), mayMove: z.boolean().optional() })
    .optional(),
  allow: words.optional(),
  /** The declared protections for which the website gets a password. Nobody can log in until the operator sets one. */
  passwordFor: words.optional(),
});
export type ProposedWebsite = z.infer<typeof proposedWebsite>;
