import { isLoopback, type StateContract } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { addressOf, type DatabaseLogins, parseUrl } from '@idunn/stores';

/** Refuses each URL that would lead a pod to itself instead of the server. */
export const loginsForPods = (logins: DatabaseLogins): DatabaseLogins => ({
  async urlOf(state, login) {
    const url = await logins.urlOf(state, login);
    const server = (url.ok && parseUrl(url.value)) || {};
    const { host = '' } = server;
    if (!isLoopback(host) && !host.startsWith('/')) return url;
    const reason = `Pods cannot reach PostgreSQL at ${addressOf(server)}: that address is local to Idunn’s machine.`;
    const isPooler = login.kind !== 'migration' && state.postgres?.pooler !== undefined;
    const remedy = 'Set state.postgres.pooler in the binding to an address that the cluster’s nodes reach.';
    return refused(refusal('postgres-local-only', reason, isPooler ? { remedy } : {}));
  },
});

/** Tries both addresses of a state: a migration connects directly, and the service perhaps through a pooler. */
export async function checkAddresses(logins: DatabaseLogins, state: StateContract): Promise<Outcome<unknown>> {
  const direct = await logins.urlOf(state, { kind: 'migration', grant: '' });
  return direct.ok ? logins.urlOf(state, { kind: 'service', activation: '' }) : direct;
}

/** The CA certificate file that a login names. A pod gets a copy at the same path. */
export function authorityFileOf(login: { readonly url: string } | undefined): string | null {
  const file = login && parseUrl(login.url)?.['sslrootcert'];
  return file?.startsWith('/') ? file : null;
}
