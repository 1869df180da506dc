import { askedEntry, type Requester } from '@idunn/authority';
import type { PageRole, Person, PersonLink, PersonRoleRequest } from '@idunn/client';
import { type Outcome, ok, refusal, refused, StoreFault, Turns } from '@idunn/kernel';
import { type Passkey, PERSON_KIND, type PersonRecord } from './record.ts';
import { digestOf, type OpenedSession, type SessionDeps, type SessionStore, SUBJECT } from './sessions.ts';

export const INVITATION_LIFETIME_MS = 3 * 86_400_000;
const PEOPLE_LIMIT = 100;
/** The most passkeys that one person may have. A further one replaces the least recently used. */
const PASSKEYS_LIMIT = 10;

export const actorOf = ({ name }: PersonRecord): string => `person:${name}`;
const isoOf = (ms: number | null): string | null => (ms === null ? null : new Date(ms).toISOString());

function rolesOf({ role, services }: PersonRecord): PageRole[] {
  if (role === 'developer') return (services ?? []).map((service) => `steward:${service}` as const);
  return [role === 'admin' ? 'operate' : 'view'];
}

/** The invited people. A change that takes rights away first ends the person's sessions, which hold a copy of them. */
export class PeopleStore {
  readonly #deps: SessionDeps;
  readonly #sessions: SessionStore;
  readonly #turns = new Turns();
  #cached: readonly PersonRecord[] | null = null;

  constructor(deps: SessionDeps, sessions: SessionStore) {
    this.#deps = deps;
    this.#sessions = sessions;
  }

  /** Runs one change at a time, so that an invitation works once, and no login overtakes a removal. */
  inTurn<T>(work: (people: readonly PersonRecord[]) => Promise<T> | T): Promise<T> {
    return this.#turns.take('people', async () => {
      const { space, kind } = PERSON_KIND;
      this.#cached ??= (await this.#deps.store.list(space, kind)).map(({ value }) => value as PersonRecord);
      return work(this.#cached);
    });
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
    return this.#asAdmin(name, by, async (known, people) => {
      if (known !== undefined) return refused(refusal('person-exists', `${known.name} is invited already.`));
      if (people.length >= PEOPLE_LIMIT) {
        const remedy = 'Remove somebody with idunn people remove.';
        return refused(refusal('session-limit', `At most ${PEOPLE_LIMIT} people can be invited.`, { remedy }));
      }
      const blank = { id: this.#deps.ids.fresh('person'), passkeys: [], invitation: null, lastLoginMs: null };
      const person: PersonRecord = { schema: 'idunn.page-person/v1', ...blank, name, role, services };
      return ok(await this.makeLink('person.invited', person, origin, by));
    });
  }

  link(name: string, isLost: boolean, origin: string, by: Requester): Promise<Outcome<PersonLink>> {
    return this.#about(name, by, async (person, people) => {
      if (!isLost) return this.makeLink('person.link-made', person, origin, by);
      await this.#revoke(person, people, by);
      return this.makeLink('person.reset', { ...person, passkeys: [] }, origin, by);
    });
  }

  change({ name, role, services }: PersonRoleRequest, by: Requester): Promise<Outcome<void>> {
    return this.#about(name, by, async (person, people) => {
      if (role === person.role && String(services) === String(person.services)) return;
      await this.#revoke(person, people, by);
      await this.#write('person.changed', { ...person, role, services }, by);
    });
  }

  remove(name: string, by: Requester): Promise<Outcome<void>> {
    return this.#about(name, by, async (person, people) => {
      await this.#revoke(person, people, by);
      await this.#write('person.removed', person, by);
    });
  }

  /** Takes a removed service from its people, so that they get no later service of the same name. */
  forgetService(target: string, by: Requester): Promise<void> {
    return this.inTurn(async (people) => {
      for (const person of people) {
        if (!person.services?.includes(target)) continue;
        await this.#revoke(person, [], by);
        const services = person.services.filter((one) => one !== target);
        await this.#write('person.changed', { ...person, services }, by);
      }
    });
  }

  /** Replaces the person's unused link. Call it in a turn. */
  async makeLink(kind: string, person: PersonRecord, origin: string, by: Requester): Promise<PersonLink> {
    const secret = this.#deps.ids.fresh('invite');
    const expiresAtMs = this.#deps.clock.wallMs() + INVITATION_LIFETIME_MS;
    const invitation = { secret: digestOf(secret), origin, expiresAtMs, by: by.actor };
    await this.#write(kind, { ...person, invitation }, by);
    const expiresAt = new Date(expiresAtMs).toISOString();
    return { schema: 'idunn.person-link/v1', name: person.name, url: `${origin}/#${secret}`, expiresAt };
  }

  /** Opens a session for a verified passkey. A new one uses up the invitation. Call it in a turn. */
  async logIn(person: PersonRecord, passkey: Passkey, origin: string): Promise<OpenedSession> {
    const others = person.passkeys.filter(({ id }) => id !== passkey.id);
    const isNew = others.length === person.passkeys.length;
    const passkeys = [...others, passkey].slice(-PASSKEYS_LIMIT);
    const next = { ...person, passkeys, lastLoginMs: this.#deps.clock.wallMs(), ...(isNew && { invitation: null }) };
    const by = { actor: actorOf(person), tenant: 'local' };
    await this.#write(isNew ? 'person.passkey-added' : null, next, by);
    const { name, role, services } = person;
    return this.#sessions.open({ ...by, origin, roles: rolesOf(person), person: { name, role, services } });
  }

  /**
   * Ends a person's sessions, and the invitations that they made for others, because they may have kept those links.
   */
  async #revoke(person: PersonRecord, people: readonly PersonRecord[], by: Requester): Promise<void> {
    await this.#sessions.endAll(({ actor }) => actor === actorOf(person), by);
    for (const other of people.filter((one) => one !== person && one.invitation?.by === actorOf(person))) {
      await this.#write('person.link-ended', { ...other, invitation: null }, by);
    }
  }

  #about<T>(name: string, by: Requester, work: Work<PersonRecord, T>): Promise<Outcome<T>> {
    return this.#asAdmin(name, by, async (person, people) =>
      person ? ok(await work(person, people)) : refused(refusal('person-unknown', `Nobody called ${name} is invited.`)),
    );
  }

  #asAdmin<T>(name: string, by: Requester, work: Work<PersonRecord | undefined, Outcome<T>>): Promise<Outcome<T>> {
    return this.inTurn((people) => {
      // The caller may have been removed while the request waited for its turn.
      if (by.actor.startsWith('person:') && people.find((one) => actorOf(one) === by.actor)?.role !== 'admin') {
        return refused(refusal('role-insufficient', 'Only an admin may manage people.'));
      }
      const named = people.find((one) => one.name.toLowerCase() === name.toLowerCase());
      return work(named, people);
    });
  }

  async #write(kind: string | null, person: PersonRecord, by: Requester): Promise<void> {
    const { id, name, role, services } = person;
    const key = { space: PERSON_KIND.space, kind: PERSON_KIND.kind, id };
    const entry = { subject: SUBJECT, atMs: this.#deps.clock.wallMs(), body: { name, role, services } };
    this.#cached = null;
    const result = await this.#deps.store.commit({
      mutations: [{ key, expect: 'any', next: kind === 'person.removed' ? null : person }],
      history: kind === null ? [] : [askedEntry(by, { kind, ...entry })],
    });
    if (result.kind !== 'committed')
      throw new StoreFault('store-write-failed', `The record of ${name}: ${result.kind}.`);
  }
}

type Work<Named, T> = (person: Named, people: readonly PersonRecord[]) => Promise<T>;
