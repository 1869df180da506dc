import type { RouteContract } from '@idunn/config';
import { type Outcome, type RecordKind, type RecordStore, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';

/** The dashboard's name among routes and certificates. No service can have it. */
export const DASHBOARD = '_dashboard';

const address = z.strictObject({ host: z.string(), port: z.int() });
const domainRecord = z.strictObject({
  schema: z.literal('idunn.page-domain/v1'),
  name: z.string(),
  listen: address,
  redirect: address.nullable(),
});
export type DomainRecord = z.infer<typeof domainRecord>;

const DOMAIN_KIND: RecordKind = {
  space: 'catalogue',
  kind: 'page-domain',
  versions: { 'idunn.page-domain/v1': domainRecord },
};
export const DOMAIN_KINDS: readonly RecordKind[] = [DOMAIN_KIND];
export const DOMAIN_KEY = { space: DOMAIN_KIND.space, kind: DOMAIN_KIND.kind, id: 'dashboard' };

type Store = Pick<RecordStore, 'get'>;

export const readDomain = async (store: Store): Promise<DomainRecord | null> =>
  ((await store.get(DOMAIN_KEY))?.value ?? null) as DomainRecord | null;

export const originOf = ({ name, listen }: DomainRecord): string => new URL(`https://${name}:${listen.port}`).origin;

export const dashboardRoute = ({ name, listen, redirect }: DomainRecord): RouteContract => ({
  name: DASHBOARD,
  listen,
  protocol: 'http',
  names: [name],
  tls: { certificates: [], acme: true },
  redirect,
  proxyProtocol: false,
  idleMs: 3_600_000,
  holdMs: 5_000,
  holdRequests: 256,
  holdBytes: 1024 * 1024,
});

/** Refuses the dashboard's domain for a service, which could use people's sessions even under its own path prefix. */
export async function whyDashboardName(store: Store, names: readonly string[]): Promise<Outcome<never> | null> {
  const name = names.length === 0 ? undefined : (await readDomain(store))?.name;
  if (name === undefined || !names.includes(name)) return null;
  const remedy = 'Choose another name, or move the dashboard: idunn dashboard domain NAME.';
  return refused(refusal('route-listener-unavailable', `${name} is the dashboard’s domain.`, { remedy }));
}
