import { isIP } from 'node:net';
import { KEY_HEADER, OBSERVER, type PageAddress, type People, type PersonRoleRequest } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { RouteShorthandOptions } from 'fastify';
import { send } from '../api/answer.ts';
import type { Serve } from '../api/serve.ts';
import type { PeopleStore } from './people.ts';

interface PeopleDeps {
  readonly store: () => Promise<PeopleStore>;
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

export function peopleRoutes(serve: Serve, { store, address, whyUnknown }: PeopleDeps): void {
  /** The page's origin, or `null` if passkeys cannot work there. They need https and a host name, not an IP address. */
  async function passkeyOrigin(): Promise<string | null> {
    const url = URL.parse((await address()).origin ?? '');
    return url?.protocol === 'https:' && isIP(url.hostname.replaceAll(/[[\]]/g, '')) === 0 ? url.origin : null;
  }
  /** Lists the people, unless the change that came before was refused. */
  async function list(change?: Outcome<unknown>): Promise<Outcome<People>> {
    if (change?.ok === false) return change;
    const [origin, peopleStore] = [await passkeyOrigin(), await store()];
    const people = await peopleStore.inTurn((records) => records.map((person) => peopleStore.describe(person, origin)));
    return ok({ schema: 'idunn.people/v1', origin, people: people.toSorted((a, b) => a.name.localeCompare(b.name)) });
  }
  async function whyInvalid({ role, services }: PersonRoleRequest): Promise<Outcome<never> | null> {
    if (role === 'admin' && services) return invalid('An admin has all services.', 'Name none, or choose developer.');
    if (role === 'developer' && !services) return invalid('A developer needs services.', 'Add --service NAME.');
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
}
