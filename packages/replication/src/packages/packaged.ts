import { type AnyPlan, boundSecrets, type RouteContract, type SecretGrant } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import { namesIfDirectory } from '@idunn/release';
import { type Carried, readCarried, sourceId } from './carried.ts';
import { changedAtMs, filesOf, packagesDirectory } from './files.ts';
import { PACKAGES_KEPT, readInventory } from './inventory.ts';
import type { MemberContext } from './member.ts';

/** Queries that drivers make about the packages on this machine's disk. They need no bucket. */
export interface PackagedFacts {
  /** The value received from another machine. `null` if there is none, or if the local file was written since. */
  secret(secret: SecretGrant): Promise<Buffer | null>;
  /** The names of a binding's secrets that have a received value. */
  secretNames(service: string): Promise<readonly string[]>;
  /** A route whose certificates came from another machine is served with this machine's copy of them. */
  route(service: string, route: RouteContract): Promise<RouteContract>;
  /** The newest release of a service that another machine has run. `null` if none has. */
  latest(service: string): Promise<{ readonly plan: AnyPlan; readonly release: Digest } | null>;
  /** Whether a release belongs to a retained package. */
  keeps(release: Digest): Promise<boolean>;
}

/** True if the file was written after the last bundle arrived. The operator's file then takes precedence. */
export async function isNewer(file: string, { receivedMs }: Carried): Promise<boolean> {
  return receivedMs === null || ((await changedAtMs(file)) ?? 0) > receivedMs;
}

export function packagedIn({
  fleet,
  directories: { state },
}: Pick<MemberContext, 'fleet' | 'directories'>): PackagedFacts {
  const { root, bindings } = fleet.last.fleet;
  const receivedBundle = async (service: string): Promise<Carried | null> => {
    const carried = await readCarried(state, service);
    return carried?.receivedMs === null ? null : carried;
  };
  const valueIn = (carried: Carried | null, secret: SecretGrant): string | undefined =>
    carried?.bundle.secrets.find(({ source }) => source === sourceId(secret, root))?.value;
  return {
    async secret(secret) {
      const carried = secret.carriedFor === undefined ? null : await receivedBundle(secret.carriedFor);
      // A dependent service prefixes a provider's secret with the provider's name, and may wrap text around the value.
      // Remove both to find the secret in the provider's bundle.
      const { around: _around, ...plain } = secret;
      const asProvided = { ...plain, name: secret.name.replace(`${secret.carriedFor}.`, '') };
      const value = valueIn(carried, secret) ?? valueIn(carried, asProvided);
      if (carried === null || value === undefined) return null;
      return 'file' in secret && (await isNewer(secret.file, carried)) ? null : Buffer.from(value, 'base64');
    },
    async secretNames(service) {
      const binding = bindings.get(service)?.binding;
      if (binding?.region === undefined) return [];
      const carried = await receivedBundle(service);
      return boundSecrets(binding).flatMap((secret) => (valueIn(carried, secret) === undefined ? [] : secret.name));
    },
    async route(service, route) {
      const hasLeft = bindings.has(service) && bindings.get(service)?.binding.region === undefined;
      const hasTls = [route, ...(route.websites ?? [])].some(({ tls }) => tls !== null);
      const carried = hasTls && !hasLeft ? await receivedBundle(service) : null;
      if (carried === null) return route;
      const withCarriedPairs = <Website extends Pick<RouteContract, 'tls'>>(website: Website): Website => {
        const certificates = website.tls?.certificates.map((pair) => {
          const source = sourceId(pair, root);
          const file = filesOf(state, service).pair(source);
          return carried.bundle.pairs.some((carriedPair) => carriedPair.source === source)
            ? { certificate: file, key: file }
            : pair;
        });
        return certificates === undefined ? website : { ...website, tls: { ...website.tls, certificates } };
      };
      return { ...withCarriedPairs(route), ...(route.websites && { websites: route.websites.map(withCarriedPairs) }) };
    },
    async latest(service) {
      if (bindings.get(service)?.binding.region === undefined || (await receivedBundle(service)) === null) return null;
      const newest = (await readInventory(state, service)).held.find(({ isWhole }) => isWhole);
      return newest?.releases[0] === undefined ? null : { plan: newest.plan, release: newest.releases[0] };
    },
    async keeps(release) {
      for (const service of await namesIfDirectory(packagesDirectory(state))) {
        const { held } = await readInventory(state, service);
        if (held.slice(0, PACKAGES_KEPT).some(({ releases }) => releases[0] === release)) return true;
      }
      return false;
    },
  };
}
