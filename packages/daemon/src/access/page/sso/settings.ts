// Sets, changes and removes the provider. A change applies at once to the people whose groups decide their role.

import type { Requester } from '@idunn/authority';
import type { SsoRequest, SsoSettings } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { actorOf, type PeopleStore } from '../people.ts';
import { CALLBACK_PATH, type PersonRecord, type ProviderRecord } from '../record.ts';
import { accountOf, hasSameAccess, type PeopleRecords } from '../roster.ts';
import { isByProvider, type SessionStore } from '../sessions.ts';
import { accessOf, EDITABLE_CLAIMS, type GroupAccess } from './claims.ts';
import { type ClientSecrets, isSameClient, removeOtherSecrets, storeClientSecret } from './client-secret.ts';

const DEFAULTS = { groupsClaim: 'groups', groups: [], scopes: [], contact: '' };

const invalid = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('request-invalid', reason, { remedy }));
const INCOMPLETE = invalid(
  'A new provider needs its issuer, a client ID and that client’s secret.',
  'Give all three: idunn dashboard sso ISSUER --client-id ID asks for the secret.',
);
const LOCKS_OUT = invalid(
  'After this change you could no longer log in as an admin.',
  'First invite yourself as an admin with a passkey, or make the change after idunn open.',
);

const withoutSchema = ({ schema: _schema, ...settings }: ProviderRecord) => settings;

/** The access that a person's account gives under the `next` settings. `null` if it gives none. */
function accessUnder(next: ProviderRecord | null, roster: PeopleRecords, person: PersonRecord): GroupAccess | null {
  const account = accountOf(roster, person);
  if (next === null || account === undefined || !isSameClient(next, roster.provider)) return null;
  if (account.groups === null) return person;
  return next.groupsClaim === roster.provider?.groupsClaim ? accessOf(next.groups, account.groups) : null;
}

export type ProviderSettings = ReturnType<typeof providerSettings>;

export function providerSettings(secrets: ClientSecrets, store: PeopleStore, sessions: SessionStore) {
  const current = (): Promise<ProviderRecord | null> => store.inTurn((_people, { provider }) => provider);

  function locksOut(next: ProviderRecord | null, roster: PeopleRecords, by: Requester, origin: string | null): boolean {
    const own = roster.people.find((one) => actorOf(one) === by.actor);
    if (own === undefined || store.describe(own, origin).passkeys > 0) return false;
    return accessUnder(next, roster, own)?.role !== 'admin';
  }

  /** Takes rights away before it writes the settings, so that a crash leaves nobody with more than they give. */
  async function apply(next: ProviderRecord | null, roster: PeopleRecords, by: Requester): Promise<void> {
    if (!isSameClient(next, roster.provider)) await sessions.endAll(isByProvider, by);
    for (const person of roster.people) {
      const account = accountOf(roster, person);
      if (!account?.groups) continue;
      const access = accessUnder(next, roster, person);
      if (access === null) await store.dismiss(person, account, roster.people, by);
      else if (!hasSameAccess(person, access)) {
        await store.revoke(person, roster.people, by);
        await store.write('person.changed', { ...person, ...access }, by);
      }
    }
    await store.writeProvider(next, roster.provider, by);
    await removeOtherSecrets(secrets, next, by);
  }

  /** Asks the provider only about new credentials, so that an admin can change the groups while it is down. */
  async function chooseClient(request: SsoRequest, origin: string) {
    const before = await current();
    const { issuer = before?.issuer, clientId = before?.clientId, clientSecret: secret } = request;
    if (issuer === undefined || clientId === undefined) return INCOMPLETE;
    if (secret === undefined) return isSameClient({ issuer, clientId }, before) ? ok({ issuer, clientId }) : INCOMPLETE;
    const checked = await (await import('./protocol.ts')).checkProvider({ issuer, clientId, secret, origin });
    return checked.ok ? ok({ issuer: checked.value, clientId }) : checked;
  }

  return {
    async describe(origin: string | null): Promise<SsoSettings> {
      const provider = await current();
      const redirectUri = origin && origin + CALLBACK_PATH;
      return { schema: 'idunn.sso/v1', redirectUri, provider: provider && withoutSchema(provider) };
    },
    async set(request: SsoRequest, origin: string, by: Requester): Promise<Outcome<void>> {
      const { clientSecret, reason: _reason, ...given } = request;
      if (EDITABLE_CLAIMS.includes(given.groupsClaim ?? '')) {
        const reason = `Users can often edit their own ${given.groupsClaim}, so it must not decide a role.`;
        return invalid(reason, 'Choose a claim such as groups or roles, or invite each person.');
      }
      const client = await chooseClient(request, origin);
      if (!client.ok) return client;
      return store.asAdmin(by, async (roster) => {
        const fields = { ...DEFAULTS, ...roster.provider, ...given, ...client.value, paused: false };
        const next: ProviderRecord = { schema: 'idunn.page-provider/v1', ...fields };
        if (locksOut(next, roster, by, origin)) return LOCKS_OUT;
        if (clientSecret !== undefined) {
          const stored = await storeClientSecret(secrets, next, clientSecret, by);
          if (!stored.ok) return stored;
        } else if (!isSameClient(next, roster.provider)) return INCOMPLETE;
        return ok(await apply(next, roster, by));
      });
    },
    remove: (origin: string | null, by: Requester): Promise<Outcome<void>> =>
      store.asAdmin(by, async (roster) =>
        locksOut(null, roster, by, origin) ? LOCKS_OUT : ok(await apply(null, roster, by)),
      ),
  };
}
