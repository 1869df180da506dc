import { isIP } from 'node:net';
import { KEY_HEADER, OBSERVER, type PageAddress, type People, type Person, type SsoSettings } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { RouteShorthandOptions } from 'fastify';
import { send } from '../api/answer.ts';
import type { Serve } from '../api/serve.ts';
import type { PeopleStore } from './people.ts';
import { accountOf, blockedAccounts } from './roster.ts';
import type { ProviderSettings } from './sso/settings.ts';

interface PeopleDeps {
  readonly store: () => Promise<PeopleStore>;
  readonly sso: () => Promise<ProviderSettings>;
  readonly address: () => Promise<PageAddress>;
  readonly whyUnknown: (services: readonly string[]) => Promise<Outcome<never> | null>;
}

const NO_DOMAIN = refused(refusal('dashboard-domain-needed', 'The dashboard has no domain with a certificate yet.'));
const invalid = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('request-invalid', reason, { remedy }));

/**
 * Refuses a restricted ssh key, as the ssh bridge already does. Any role on the page would give the key more rights.
 */
export const NO_KEY: RouteShorthandOptions = {
  preHandler({ headers }, reply, next) {
    if (!(KEY_HEADER in headers)) return next();
    void send(reply, refused(refusal('access-denied', 'A restricted key gets no link to the page.')));
  },
};

export function peopleRoutes(serve: Serve, { store, sso, address, whyUnknown }: PeopleDeps): void {
  /** The page's origin, or `null` if passkeys cannot work there. They need https and a host name, not an IP address. */
  async function passkeyOrigin(): Promise<string | null> {
    const url = URL.parse((await address()).origin ?? '');
    return url?.protocol === 'https:' && isIP(url.hostname.replaceAll(/[[\]]/g, '')) === 0 ? url.origin : null;
  }
  /** Lists the people, unless the change that came before was refused. */
  async function list(change?: Outcome<unknown>): Promise<Outcome<People>> {
    if (change?.ok === false) return change;
    const [origin, peopleStore] = [await passkeyOrigin(), await store()];
    return peopleStore.inTurn((records, roster) => {
      const people = records.map((person): Person => {
        const account = accountOf(roster, person);
        const described = peopleStore.describe(person, origin);
        return account ? { ...described, sso: account.groups === null ? 'invitation' : 'groups' } : described;
      });
      const blocked = blockedAccounts(roster).map(({ name }) => name);
      return ok({
        schema: 'idunn.people/v1',
        origin,
        people: people.toSorted((a, b) => a.name.localeCompare(b.name)),
        ...(blocked.length > 0 && { blocked: blocked.toSorted() }),
      });
    });
  }
  async function showSso(change?: Outcome<unknown>): Promise<Outcome<SsoSettings>> {
    return change?.ok === false ? change : ok(await (await sso()).describe(await passkeyOrigin()));
  }
  async function whyInvalid(
    { role, services }: Pick<Person, 'role' | 'services'>,
    how = 'Add --service NAME.',
  ): Promise<Outcome<never> | null> {
    if (role === 'admin' && services) return invalid('An admin has all services.', 'Name none, or choose developer.');
    if (role === 'developer' && !services) return invalid('A developer needs services.', how);
    if (services?.includes(OBSERVER)) return invalid('The observer is a part of Idunn.', 'Name your own services.');
    return whyUnknown(services ?? []);
  }

  serve('listPeople', NO_KEY, () => list());
  serve('invitePerson', NO_KEY, async ({ body, by }) => {
    const [invalidRole, origin] = [await whyInvalid(body), await passkeyOrigin()];
    return invalidRole ?? (origin === null ? NO_DOMAIN : (await store()).invite(body, origin, await by()));
  });
  serve('linkPerson', NO_KEY, async ({ body: { name, lost = false }, by }) => {
    const origin = await passkeyOrigin();
    return origin === null ? NO_DOMAIN : (await store()).link(name, lost, origin, await by());
  });
  serve('changePerson', NO_KEY, async ({ body, by }) =>
    list((await whyInvalid(body)) ?? (await (await store()).change(body, await by()))),
  );
  serve('removePerson', NO_KEY, async ({ body, by }) => list(await (await store()).remove(body.name, await by())));
  serve('allowPerson', NO_KEY, async ({ body, by }) => list(await (await store()).allow(body.name, await by())));

  serve('getSso', NO_KEY, () => showSso());
  serve('setSso', NO_KEY, async ({ body, by }) => {
    for (const one of body.groups ?? []) {
      const invalidRole = await whyInvalid(one, `Name them: --group ${one.group}=developer:SERVICE.`);
      if (invalidRole !== null) return invalidRole;
    }
    const origin = await passkeyOrigin();
    return origin === null ? NO_DOMAIN : showSso(await (await sso()).set(body, origin, await by()));
  });
  serve('removeSso', NO_KEY, async ({ by }) => showSso(await (await sso()).remove(await passkeyOrigin(), await by())));
}
