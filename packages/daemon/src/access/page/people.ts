import { askedEntry, type Requester } from '@idunn/authority';
import type { PageRole, Person, PersonLink, PersonRoleRequest } from '@idunn/client';
import {
  type Json,
  type Mutation,
  type Outcome,
  ok,
  type RecordKind,
  refusal,
  refused,
  StoreFault,
  Turns,
} from '@idunn/kernel';
import {
  ACCOUNT_KIND,
  type AccountRecord,
  type Passkey,
  PERSON_KIND,
  type PersonRecord,
  PROVIDER_KEY,
  PROVIDER_KIND,
  type ProviderRecord,
} from './record.ts';
import {
  blockedAccounts,
  followsGroups,
  hasSameAccess,
  isSameName,
  type PeopleRecords,
  releaseAccount,
} from './roster.ts';
import { digestOf, type OpenedSession, type SessionDeps, type SessionStore, SUBJECT } from './sessions.ts';

export const INVITATION_LIFETIME_MS = 3 * 86_400_000;
const PEOPLE_LIMIT = 100;
/** The most passkeys that one person may have. A further one replaces the least recently used. */
const PASSKEYS_LIMIT = 10;

export const NOT_INVITED = refused(
  refusal('login-link-invalid', 'This invitation was used already, has expired, or was withdrawn.', {
    remedy: 'If you have accepted it, log in. Otherwise ask an admin for a new link.',
  }),
);

type EntryBody = Readonly<Record<string, Json>>;

/** What a change of a person's record also writes. */
interface Extras {
  readonly mutations?: readonly Mutation[];
  /** Further fields of the history's entry. */
  readonly body?: EntryBody;
}

export const actorOf = ({ name }: PersonRecord): string => `person:${name}`;
const isoOf = (ms: number | null): string | null => (ms === null ? null : new Date(ms).toISOString());

function rolesOf({ role, services }: PersonRecord): PageRole[] {
  if (role === 'developer') return (services ?? []).map((service) => `steward:${service}` as const);
  return [role === 'admin' ? 'operate' : 'view'];
}

/** The dashboard's people. A change that takes rights away first ends the person's sessions, which hold a copy. */
export class PeopleStore {
  readonly #deps: SessionDeps;
  readonly #sessions: SessionStore;
  readonly #turns = new Turns();
  #cached: PeopleRecords | null = null;

  constructor(deps: SessionDeps, sessions: SessionStore) {
    this.#deps = deps;
    this.#sessions = sessions;
  }

  /** Runs one change at a time, so that an invitation works once, and no login overtakes a removal. */
  inTurn<T>(work: (people: readonly PersonRecord[], roster: PeopleRecords) => Promise<T> | T): Promise<T> {
    const read = async ({ space, kind }: RecordKind): Promise<unknown[]> =>
      (await this.#deps.store.list(space, kind)).map(({ value }) => value);
    return this.#turns.take('people', async () => {
      this.#cached ??= {
        people: (await read(PERSON_KIND)) as PersonRecord[],
        accounts: (await read(ACCOUNT_KIND)) as AccountRecord[],
        provider: ((await read(PROVIDER_KIND)) as ProviderRecord[])[0] ?? null,
      };
      return work(this.#cached.people, this.#cached);
    });
  }

  /** Takes the lock on the people's records for a change that only an admin may make. */
  asAdmin<T>(by: Requester, work: (roster: PeopleRecords) => Promise<Outcome<T>>): Promise<Outcome<T>> {
    return this.inTurn((people, roster) => {
      // The caller may have been removed while the request waited for the lock.
      if (by.actor.startsWith('person:') && people.find((one) => actorOf(one) === by.actor)?.role !== 'admin') {
        return refused(refusal('role-insufficient', 'Only an admin may manage people.'));
      }
      return work(roster);
    });
  }

  /** The person whose unused invitation has this secret. */
  invited(people: readonly PersonRecord[], origin: string, secret: string): PersonRecord | undefined {
    const nowMs = this.#deps.clock.wallMs();
    return people.find(
      ({ invitation: one }) => one?.origin === origin && one.secret === digestOf(secret) && one.expiresAtMs > nowMs,
    );
  }

  describe({ name, role, services, passkeys, invitation, lastLoginMs }: PersonRecord, origin: string | null): Person {
    const isInvited = invitation?.origin === origin && invitation.expiresAtMs > this.#deps.clock.wallMs();
    return {
      name,
      role,
      services,
      passkeys: passkeys.filter(({ host }) => host === URL.parse(origin ?? '')?.hostname).length,
      invitedUntil: isoOf(isInvited ? invitation.expiresAtMs : null),
      lastLoginAt: isoOf(lastLoginMs),
    };
  }

  invite({ name, role, services }: PersonRoleRequest, origin: string, by: Requester): Promise<Outcome<PersonLink>> {
    return this.asAdmin(by, async (roster) => {
      const known = roster.people.find((one) => isSameName(one.name, name));
      if (known !== undefined) return refused(refusal('person-exists', `${known.name} is invited already.`));
      if (roster.people.filter((one) => !followsGroups(roster, one)).length >= PEOPLE_LIMIT) {
        const remedy = 'Remove somebody with idunn people remove.';
        return refused(refusal('session-limit', `At most ${PEOPLE_LIMIT} people can be invited.`, { remedy }));
      }
      const blank = { id: this.#deps.ids.fresh('person'), passkeys: [], invitation: null, lastLoginMs: null };
      const person: PersonRecord = { schema: 'idunn.page-person/v1', ...blank, name, role, services };
      return ok(await this.makeLink('person.invited', person, origin, by));
    });
  }

  link(name: string, isLost: boolean, origin: string, by: Requester): Promise<Outcome<PersonLink>> {
    return this.#aboutInvited(name, by, async (person, { people, accounts }) => {
      if (!isLost) return ok(await this.makeLink('person.link-made', person, origin, by));
      await this.revoke(person, people, by);
      const mutations = accounts.filter((one) => one.person === person.id).map(releaseAccount);
      return ok(await this.makeLink('person.reset', { ...person, passkeys: [] }, origin, by, { mutations }));
    });
  }

  change({ name, role, services }: PersonRoleRequest, by: Requester): Promise<Outcome<void>> {
    return this.#aboutInvited(name, by, async (person, { people }) => {
      if (hasSameAccess(person, { role, services })) return ok(undefined);
      await this.revoke(person, people, by);
      return ok(await this.write('person.changed', { ...person, role, services }, by));
    });
  }

  /** This also blocks the person's account at the provider, so that no group lets them in again. */
  remove(name: string, by: Requester): Promise<Outcome<void>> {
    return this.#about(name, by, async (person, { people }) => {
      await this.revoke(person, people, by);
      return ok(await this.write('person.removed', person, by));
    });
  }

  /** Lets a removed person's account in again, if it has a group or an invitation. */
  allow(name: string, by: Requester): Promise<Outcome<void>> {
    return this.asAdmin(by, async (roster) => {
      const account = blockedAccounts(roster).find((one) => isSameName(one.name, name));
      if (account === undefined) return refused(refusal('person-unknown', `No account called ${name} is blocked.`));
      return ok(await this.#commit([releaseAccount(account)], 'person.allowed', { name: account.name }, by));
    });
  }

  /** Takes a removed service from its people and groups, so that they get no later service of the same name. */
  forgetService(target: string, by: Requester): Promise<void> {
    const without = (services: readonly string[] | null) => services?.filter((one) => one !== target) ?? null;
    return this.inTurn(async (people, { provider }) => {
      if (provider?.groups.some(({ services }) => services?.includes(target))) {
        const groups = provider.groups
          .map((one) => ({ ...one, services: without(one.services) }))
          .filter(({ services }) => services?.length !== 0);
        await this.writeProvider({ ...provider, groups }, provider, by);
      }
      for (const person of people) {
        if (!person.services?.includes(target)) continue;
        await this.revoke(person, [], by);
        await this.write('person.changed', { ...person, services: without(person.services) }, by);
      }
    });
  }

  /** Replaces the person's unused link. Call it under the store's lock. */
  async makeLink(
    kind: string,
    person: PersonRecord,
    origin: string,
    by: Requester,
    extras?: Extras,
  ): Promise<PersonLink> {
    const secret = this.#deps.ids.fresh('invite');
    const expiresAtMs = this.#deps.clock.wallMs() + INVITATION_LIFETIME_MS;
    const invitation = { secret: digestOf(secret), origin, expiresAtMs, by: by.actor };
    await this.write(kind, { ...person, invitation }, by, extras);
    const expiresAt = new Date(expiresAtMs).toISOString();
    return { schema: 'idunn.person-link/v1', name: person.name, url: `${origin}/#${secret}`, expiresAt };
  }

  /** Opens a session for a verified passkey. A new one uses up the invitation. Call it under the store's lock. */
  async logIn(person: PersonRecord, passkey: Passkey, origin: string): Promise<OpenedSession> {
    const others = person.passkeys.filter(({ id }) => id !== passkey.id);
    const isNew = others.length === person.passkeys.length;
    const passkeys = [...others, passkey].slice(-PASSKEYS_LIMIT);
    const next = { ...this.withLogin(person), passkeys, ...(isNew && { invitation: null }) };
    await this.write(isNew ? 'person.passkey-added' : null, next, { actor: actorOf(person), tenant: 'local' });
    return this.openSession(person, origin);
  }

  withLogin(person: PersonRecord): PersonRecord {
    return { ...person, lastLoginMs: this.#deps.clock.wallMs() };
  }

  /** `issuer` is set for a login by single sign-on. Call it under the store's lock. */
  openSession(person: PersonRecord, origin: string, issuer?: string): Promise<OpenedSession> {
    const { name, role, services } = person;
    const grant = { actor: actorOf(person), tenant: 'local', origin, roles: rolesOf(person) };
    return this.#sessions.open({ ...grant, person: { name, role, services } }, issuer);
  }

  /**
   * Deletes a person whose groups give no role any more. Unlike a removed one, they may return. Call it under the
   * store's lock.
   */
  async dismiss(
    person: PersonRecord,
    account: AccountRecord,
    people: PeopleRecords['people'],
    by: Requester,
  ): Promise<void> {
    await this.revoke(person, people, by);
    await this.write('person.left', person, by, { mutations: [releaseAccount(account)] });
  }

  /**
   * Ends a person's sessions, and the invitations that they made for others, because they may have kept those links.
   * Call it under the store's lock.
   */
  async revoke(person: PersonRecord, people: readonly PersonRecord[], by: Requester): Promise<void> {
    await this.#sessions.endAll(({ actor }) => actor === actorOf(person), by);
    for (const other of people.filter((one) => one.id !== person.id && one.invitation?.by === actorOf(person))) {
      await this.write('person.link-ended', { ...other, invitation: null }, by);
    }
  }

  /** Writes the person's record, with an entry of this kind in the history. Call it under the store's lock. */
  write(
    kind: string | null,
    person: PersonRecord,
    by: Requester,
    { mutations = [], body }: Extras = {},
  ): Promise<void> {
    const { id, name, role, services } = person;
    const key = { space: PERSON_KIND.space, kind: PERSON_KIND.kind, id };
    const next = kind === 'person.removed' || kind === 'person.left' ? null : person;
    return this.#commit([{ key, expect: 'any', next }, ...mutations], kind, { name, role, services, ...body }, by);
  }

  /** Call it under the store's lock. */
  async writeProvider(next: ProviderRecord | null, before: ProviderRecord | null, by: Requester): Promise<void> {
    const named = next ?? before;
    if (named === null) return;
    const { issuer, clientId, groupsClaim, groups } = named;
    const kind = next === null ? 'dashboard.sso-removed' : 'dashboard.sso-set';
    const body = { name: issuer, clientId, groupsClaim, groups };
    await this.#commit([{ key: PROVIDER_KEY, expect: 'any', next }], kind, body, by);
  }

  #about<T>(name: string, by: Requester, work: Work<T>): Promise<Outcome<T>> {
    return this.asAdmin(by, async (roster) => {
      const person = roster.people.find((one) => isSameName(one.name, name));
      return person ? work(person, roster) : refused(refusal('person-unknown', `Nobody called ${name} is invited.`));
    });
  }

  /** Refuses a person whom groups let in. A passkey or a role of their own would outlast their membership. */
  #aboutInvited<T>(name: string, by: Requester, work: Work<T>): Promise<Outcome<T>> {
    return this.#about(name, by, async (person, roster) => {
      if (!followsGroups(roster, person)) return work(person, roster);
      const remedy = 'Change their groups at the provider. For a passkey, invite them under another name.';
      return refused(refusal('request-invalid', `Groups decide the access of ${person.name}.`, { remedy }));
    });
  }

  async #commit(mutations: readonly Mutation[], kind: string | null, body: EntryBody, by: Requester): Promise<void> {
    const entry = { subject: SUBJECT, atMs: this.#deps.clock.wallMs(), body };
    this.#cached = null;
    const result = await this.#deps.store.commit({
      mutations,
      history: kind === null ? [] : [askedEntry(by, { kind, ...entry })],
    });
    if (result.kind !== 'committed') throw new StoreFault('store-write-failed', `A person’s record: ${result.kind}.`);
  }
}

type Work<T> = (person: PersonRecord, roster: PeopleRecords) => Promise<Outcome<T>>;
