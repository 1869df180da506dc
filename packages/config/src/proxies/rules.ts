import { z } from 'zod';
import type { Binding } from '../binding/schema.ts';
import type { ProxyContract } from '../model/plan.ts';

export type BoundRoute = NonNullable<Binding['route']>;

/** What planning knows of one proxy. */
export interface ProxyRules {
  /** Why the proxy cannot do what a field asks, by the field's path, such as `route.tls.acme` or `region`. */
  unmet(route: BoundRoute, said: (field: string) => boolean): Readonly<Record<string, string | false>>;
  /** The proxy cannot tell two builds on one port apart. */
  readonly needsSecondPort: boolean;
  /** In a region the proxy passes requests to the router, and cannot pass h2c. */
  readonly lacksH2cInRegion?: true;
  /** Called only for a route with no unmet fields. */
  contract(route: BoundRoute): ProxyContract;
}

const ip = z.union([z.ipv4(), z.ipv6()]);

/** A host is written into the proxy's configuration verbatim. */
export const unlessIp = (host: string | undefined): string | false =>
  host !== undefined && !ip.safeParse(host).success && 'it needs an IP address';
