// Traefik gives a request to the router with the highest priority, and Idunn to the longest prefix. Pure.
import { isUnderPrefix } from '@idunn/config';
import type { DeclaredRoute } from '@idunn/release';
import type { ProxyReading } from './reading.ts';

export interface RankedReading {
  readonly options: ReadonlyMap<string, string>;
  /** Empty if the router listens on all. */
  readonly entryPoints: readonly string[];
  readonly reading: ProxyReading;
}

/** Without the option, a longer rule has the higher priority. */
const priorityOf = ({ options }: RankedReading): number =>
  Number(options.get('priority')) || (options.get('rule') ?? '').length;

const hasTls = ({ options }: RankedReading): boolean =>
  [...options].some(([key, value]) => key.startsWith('tls') && value !== 'false');

const outranks = (one: RankedReading, other: RankedReading): boolean =>
  priorityOf(one) > priorityOf(other) &&
  hasTls(one) === hasTls(other) &&
  (one.entryPoints.length === 0 ||
    (other.entryPoints.length > 0 && other.entryPoints.every((name) => one.entryPoints.includes(name))));

const covers = (one: DeclaredRoute, other: DeclaredRoute): boolean =>
  !one.isPartial &&
  !one.protections.some(({ kind }) => kind === 'clientip') &&
  [null, other.domain].includes(one.domain) &&
  one.path !== other.path &&
  (one.matchesText ? other.path.startsWith(one.path) : isUnderPrefix(other.path, one.path));

/** Leaves out the open routes to which Traefik would send no request. As websites, they would open their paths. */
export const withoutOutranked = (routers: readonly RankedReading[]): readonly ProxyReading[] =>
  routers.map((router) => {
    const above = routers.filter((one) => outranks(one, router)).flatMap(({ reading }) => reading.routes);
    const isReached = (route: DeclaredRoute): boolean =>
      route.protections.length > 0 || !above.some((one) => covers(one, route));
    return { ...router.reading, routes: router.reading.routes.filter(isReached) };
  });
