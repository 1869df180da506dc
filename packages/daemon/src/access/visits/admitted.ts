// Derives what a service's router needs for its login: where people log in, the key, and who may visit.

import { hkdfSync } from 'node:crypto';
import type { Fleet } from '@idunn/config';
import type { VisitorSettings } from '@idunn/drivers';
import type { DaemonContext } from '../../core/context.ts';
import { coveredParts } from '../../core/fleet/apps.ts';
import { originOf, readDomain } from '../page/domain-record.ts';
import { SESSION_KINDS, type SessionRecord } from '../page/record.ts';

export const hasLogin = ({ login }: { readonly login?: unknown }): boolean => login !== undefined;

/** Where visitors log in: the dashboard's domain, or else `origin` in `[page]`. */
export async function loginOrigin({ store, fleet }: Pick<DaemonContext, 'store' | 'fleet'>): Promise<string | null> {
  const domain = await readDomain(store);
  return domain ? originOf(domain) : (URL.parse(fleet.last.fleet.page?.origin ?? '')?.origin ?? null);
}

/** A session may visit what it sees in the dashboard, and the previews of that. */
export function mayVisit(
  fleet: Pick<Fleet, 'bindings' | 'parts'>,
  { person }: Pick<SessionRecord, 'person'>,
  target: string,
): boolean {
  const service = fleet.bindings.get(target)?.binding.preview_of ?? target;
  const covers = (app: string): boolean => app === target || [app, ...coveredParts(fleet, app)].includes(service);
  return person?.services?.some(covers) ?? true;
}

/** The open sessions that may visit the service. They come from the store, so no crash can lose a revocation. */
export async function admittedSessions(context: DaemonContext, target: string): Promise<readonly SessionRecord[]> {
  const { store, fleet, machine } = context;
  const stored = await Promise.all(Object.values(SESSION_KINDS).map(({ space, kind }) => store.list(space, kind)));
  return stored
    .flat()
    .map(({ value }) => value as SessionRecord)
    .filter(({ proof, expiresAtMs }) => proof.state === 'open' && expiresAtMs > machine.clock.wallMs())
    .filter((session) => mayVisit(fleet.last.fleet, session, target));
}

/** Each service has a key of its own, so an agent's machine can sign no token for a service that it never had. */
export function visitSeed({ authority }: Pick<DaemonContext, 'authority'>, target: string): string {
  const secret = authority.signingKey.privateKey.export({ format: 'der', type: 'pkcs8' });
  return Buffer.from(hkdfSync('sha256', secret, '', `idunn website login ${target}`, 32)).toString('base64');
}

export async function visitorSettings(context: DaemonContext, target: string): Promise<VisitorSettings> {
  const dashboard = await loginOrigin(context);
  const sessions = dashboard === null ? [] : await admittedSessions(context, target);
  return { dashboard, key: visitSeed(context, target), sessions: sessions.map(({ id }) => id).sort() };
}
