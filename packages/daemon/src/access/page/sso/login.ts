// Logs a person in through the provider. The provider is asked outside the lock on the people's records, so it delays
// no passkey.

import type { SsoLoginRequest, SsoOffer, SsoStart } from '@idunn/client';
import { type Ids, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { actorOf, NOT_INVITED, type PeopleStore } from '../people.ts';
import type { ProviderRecord } from '../record.ts';
import { type PeopleRecords, putAccount, releaseAccount } from '../roster.ts';
import { IDUNN, type OpenedSession } from '../sessions.ts';
import { judgeLogin, type ProviderLogin } from './admission.ts';
import { type ClientSecrets, isSameClient, readClientSecret } from './client-secret.ts';
import type { SsoClient } from './protocol.ts';

const BY_GROUPS = { ...IDUNN, reason: 'their groups at the provider have changed' };
const ENTRIES = { known: null, changed: 'person.changed', joined: 'person.joined', linked: 'person.account-linked' };

const notAvailable = (reason: string, remedy = 'Log in with a passkey, or ask an admin.'): Outcome<never> =>
  refused(refusal('login-sso-failed', reason, { remedy }));

export type SsoLogin = ReturnType<typeof ssoLogin>;

export function ssoLogin({ ids, secrets }: { ids: Ids; secrets: ClientSecrets }, store: PeopleStore) {
  /** The provider cannot send a browser back to the relay of `idunn open`. */
  const providerAt = async (origin: string): Promise<ProviderRecord | null> =>
    origin.startsWith('https:') ? store.inTurn((_people, { provider }) => provider) : null;

  async function clientAt(origin: string): Promise<Outcome<SsoClient & ProviderRecord>> {
    const provider = await providerAt(origin);
    if (provider === null) return notAvailable('This dashboard has no single sign-on at this address.');
    if (provider.paused) {
      const remedy = 'Ask the server’s owner to resume it: idunn open, and then People.';
      return notAvailable('Single sign-on is paused, because this server was restored from a backup.', remedy);
    }
    const secret = await readClientSecret(secrets, provider);
    return secret === null
      ? notAvailable('The client secret cannot be read.', 'Ask an admin to enter it again, under People.')
      : ok({ ...provider, secret, origin });
  }

  async function admit(roster: PeopleRecords, client: SsoClient, login: ProviderLogin, invitation: string | undefined) {
    const { people, provider } = roster;
    const { origin, issuer } = client;
    if (provider === null || !isSameClient(provider, client)) return notAvailable('The provider was just changed.');
    const invited = invitation === undefined ? undefined : store.invited(people, origin, invitation);
    if (invitation !== undefined && invited === undefined) return NOT_INVITED;
    const verdict = judgeLogin({ ...roster, provider, invited, freshId: ids.fresh('person') }, login);
    if (verdict.kind === 'refused') return refused(verdict.refusal);

    const { person, account } = verdict;
    if (verdict.kind === 'left') {
      await store.dismiss(person, account, people, BY_GROUPS);
      return refused(verdict.refusal);
    }
    if (verdict.kind === 'changed') await store.revoke(person, people, BY_GROUPS);
    // A person has one account, so an invitation that another account accepts releases the earlier one.
    const earlier = roster.accounts.filter(
      (one) => one.person === person.id && (one.issuer !== issuer || one.subject !== login.subject),
    );
    const by = verdict.kind === 'changed' ? BY_GROUPS : { actor: actorOf(person), tenant: 'local' };
    await store.write(ENTRIES[verdict.kind], store.withLogin(person), by, {
      mutations: [...earlier.map(releaseAccount), putAccount(account)],
      body: { issuer, subject: login.subject, groups: account.groups },
    });
    return ok(await store.openSession(person, origin, issuer));
  }

  return {
    offer: async (origin: string): Promise<SsoOffer> => ({ offered: (await providerAt(origin)) !== null }),
    async start(origin: string): Promise<Outcome<SsoStart>> {
      const client = await clientAt(origin);
      return client.ok ? (await import('./protocol.ts')).startLogin(client.value, ids.fresh('attempt')) : client;
    },
    async logIn(origin: string, request: SsoLoginRequest): Promise<Outcome<OpenedSession>> {
      const client = await clientAt(origin);
      if (!client.ok) return client;
      const login = await (await import('./protocol.ts')).finishLogin(client.value, request);
      if (!login.ok) return login;
      return store.inTurn((_people, roster) => admit(roster, client.value, login.value, request.invitation));
    },
  };
}
