import { askedEntry, type Requester } from '@idunn/authority';
import {
  type Clock,
  digestBytes,
  type HistoryDraft,
  type Ids,
  type JsonObject,
  type Outcome,
  ok,
  type RecordStore,
  refusal,
  refused,
  StoreFault,
  Turns,
} from '@idunn/kernel';
import { type PersonSession, SESSION_KINDS, type SessionRecord } from './record.ts';

export const LINK_LIFETIME_MS = 10 * 60_000;
/** A person's session ends after this time without use. */
export const IDLE_LIMIT_MS = 30 * 86_400_000;
/** A session by single sign-on is not renewed, because only a login tells Idunn whether the provider still agrees. */
export const PROVIDER_SESSION_MS = 12 * 3_600_000;
const RENEW_AFTER_MS = 86_400_000;
const SESSIONS_OF_PERSON_LIMIT = 7;
/** The sessions and unused links of `idunn open` together. */
export const SESSIONS_LIMIT = 256;
/** The history subject for sessions. No target can have this name. */
export const SUBJECT = '_page';
export const IDUNN: Requester = { actor: 'idunn', tenant: 'local' };

/** The credentials that a browser sends. Other ports and sibling hosts can add cookies of the same name. */
export interface Credential {
  readonly origin: string;
  readonly key: string;
  readonly cookies: readonly string[];
}

/** The listener or relay by which a request came. */
export interface Entrance {
  readonly origin: string;
  /** Set for a relayed connection: the id of the only link and session that it may use. */
  readonly only?: string | undefined;
}

export const letsIn = ({ origin, only }: Entrance, record: SessionRecord): boolean =>
  record.origin === origin && (only === undefined || only === record.id);

export const isByProvider = ({ schema }: SessionRecord): boolean => schema === 'idunn.provider-session/v1';

export interface SessionDeps {
  readonly store: Pick<RecordStore, 'list' | 'commit'>;
  readonly clock: Clock;
  readonly ids: Ids;
}

type Grant = Pick<SessionRecord, 'actor' | 'roles' | 'origin'> & { readonly lifetimeMs: number };
type Change = { readonly id: string; readonly next: SessionRecord | null; readonly entry?: HistoryDraft };
export type OpenedSession = { readonly record: SessionRecord; readonly cookie: string; readonly key: string };

export const digestOf = (secret: string): string => digestBytes(Buffer.from(secret));

/** The page's login links and sessions. Cached in memory, so that unauthenticated requests never read the store. */
export class SessionStore {
  readonly #deps: SessionDeps;
  readonly #onEnd = new Set<(id: string) => void>();
  #held: Promise<Map<string, SessionRecord>> | null = null;
  readonly #turns = new Turns();

  constructor(deps: SessionDeps) {
    this.#deps = deps;
  }

  onEnd(listener: (id: string) => void): void {
    this.#onEnd.add(listener);
  }

  async list(): Promise<readonly SessionRecord[]> {
    const all = [...(await this.#records()).values()];
    return all.filter(({ expiresAtMs }) => expiresAtMs > this.#deps.clock.wallMs());
  }

  async find({ origin, key, cookies }: Credential): Promise<SessionRecord | null> {
    const [ofKey, ofCookies] = [digestOf(key), cookies.map(digestOf)];
    const fits = ({ proof }: SessionRecord): boolean =>
      proof.state === 'open' && proof.key === ofKey && ofCookies.includes(proof.cookie);
    return (await this.list()).find((one) => one.origin === origin && fits(one)) ?? null;
  }

  /** A service on another port gets the cookie too, so the request must also bring a secret of its own. */
  async findByCookie(origin: string, cookies: readonly string[]): Promise<SessionRecord | null> {
    const digests = cookies.map(digestOf);
    const fits = ({ proof }: SessionRecord): boolean => proof.state === 'open' && digests.includes(proof.cookie);
    return (await this.list()).find((one) => one.origin === origin && fits(one)) ?? null;
  }

  link(by: Requester, { lifetimeMs, ...grant }: Grant): Promise<Outcome<{ record: SessionRecord; secret: string }>> {
    return this.#inTurn(async () => {
      if ((await this.list()).filter(({ person }) => !person).length >= SESSIONS_LIMIT) {
        return refused(refusal('session-limit', `The fleet has ${SESSIONS_LIMIT} sessions and unused links.`));
      }
      const { clock, ids } = this.#deps;
      const secret = ids.fresh('link');
      const record: SessionRecord = {
        schema: 'idunn.page-session/v1',
        id: ids.fresh('ses').slice(0, 16),
        ...grant,
        tenant: by.tenant,
        createdAtMs: clock.wallMs(),
        expiresAtMs: clock.wallMs() + LINK_LIFETIME_MS,
        proof: { state: 'link', secret: digestOf(secret), lifetimeMs },
      };
      const { actor, roles, origin } = grant;
      await this.#commit([this.#change('link.made', by, record, record, { for: actor, roles, origin })]);
      return ok({ record, secret });
    });
  }

  /** Redeems a login link. `null` if this listener or relay has no such link. */
  logIn(entrance: Entrance, secret: string): Promise<OpenedSession | null> {
    return this.#inTurn(async () => {
      const digest = digestOf(secret);
      const link = (await this.list()).find(({ proof }) => proof.state === 'link' && proof.secret === digest);
      if (link?.proof.state !== 'link' || !letsIn(entrance, link)) return null;
      const { clock, ids } = this.#deps;
      const [cookie, key] = [ids.fresh('cookie'), ids.fresh('key')];
      const record: SessionRecord = {
        ...link,
        expiresAtMs: clock.wallMs() + link.proof.lifetimeMs,
        proof: { state: 'open', cookie: digestOf(cookie), key: digestOf(key) },
      };
      const expiresAt = new Date(record.expiresAtMs).toISOString();
      await this.#commit([this.#change('session.opened', link, link, record, { roles: link.roles, expiresAt })]);
      return { record, cookie, key };
    });
  }

  /** Opens a session for a person. Beyond the limit, it ends that person's least recently used ones. */
  open(
    grant: Pick<PersonSession, 'actor' | 'tenant' | 'roles' | 'origin' | 'person'>,
    issuer?: string,
  ): Promise<OpenedSession> {
    return this.#inTurn(async () => {
      const { clock, ids } = this.#deps;
      const [cookie, key] = [ids.fresh('cookie'), ids.fresh('key')];
      const record: SessionRecord = {
        schema: issuer === undefined ? 'idunn.person-session/v1' : 'idunn.provider-session/v1',
        id: ids.fresh('ses').slice(0, 16),
        ...grant,
        createdAtMs: clock.wallMs(),
        expiresAtMs: clock.wallMs() + (issuer === undefined ? IDLE_LIMIT_MS : PROVIDER_SESSION_MS),
        proof: { state: 'open', cookie: digestOf(cookie), key: digestOf(key) },
      };
      const own = (await this.list()).filter(({ actor }) => actor === grant.actor);
      const surplus = own.toSorted((a, b) => b.expiresAtMs - a.expiresAtMs).slice(SESSIONS_OF_PERSON_LIMIT - 1);
      const body = { roles: grant.roles, ...(issuer !== undefined && { issuer }) };
      const opened = this.#change('session.opened', record, record, record, body);
      await this.#commit([...surplus.map((one) => this.#ending(one, 'ended', IDUNN)), opened]);
      return { record, cookie, key };
    });
  }

  /** Extends a passkey's session, at most once a day. */
  async renew(record: SessionRecord): Promise<void> {
    const expiresAtMs = this.#deps.clock.wallMs() + IDLE_LIMIT_MS;
    if (!record.person || isByProvider(record) || expiresAtMs - record.expiresAtMs < RENEW_AFTER_MS) return;
    await this.#inTurn(async () => {
      const isCurrent = (await this.list()).includes(record);
      if (isCurrent) await this.#commit([{ id: record.id, next: { ...record, expiresAtMs } }]);
    });
  }

  /** Ends one session, or all if `id` is `null`. Returns the ended sessions. */
  end(id: string | null, by: Requester): Promise<readonly SessionRecord[]> {
    return this.endAll((one) => id === null || one.id === id, by);
  }

  endAll(isMeant: (record: SessionRecord) => boolean, by: Requester): Promise<readonly SessionRecord[]> {
    return this.#inTurn(async () => {
      const ended = (await this.list()).filter(isMeant);
      await this.#commit(ended.map((one) => this.#ending(one, 'ended', by)));
      return ended;
    });
  }

  #ending(record: SessionRecord, how: 'ended' | 'expired', by: Requester): Change {
    const noun = record.proof.state === 'link' ? 'link' : 'session';
    return this.#change(`${noun}.${how}`, by, record, null, { for: record.actor });
  }

  #change(kind: string, by: Requester, { id }: SessionRecord, next: Change['next'], body: JsonObject): Change {
    const atMs = this.#deps.clock.wallMs();
    return { id, next, entry: askedEntry(by, { kind, subject: SUBJECT, atMs, body: { name: id, ...body } }) };
  }

  /** Every write also deletes the expired sessions. */
  async #commit(asked: readonly Change[]): Promise<void> {
    const { store, clock } = this.#deps;
    const records = await this.#records();
    const changes = [...records.values()]
      .filter(({ id, expiresAtMs }) => expiresAtMs <= clock.wallMs() && !asked.some((one) => one.id === id))
      .map((one) => this.#ending(one, 'expired', IDUNN))
      .concat(asked);
    if (changes.length === 0) return;
    const result = await store.commit({
      mutations: changes.map(({ id, next }) => {
        const { space, kind } = SESSION_KINDS[(next ?? records.get(id))?.schema ?? 'idunn.page-session/v1'];
        return { key: { space, kind, id }, expect: 'any', next };
      }),
      history: changes.flatMap(({ entry }) => entry ?? []),
    });
    for (const { id, next } of changes) {
      if (next !== null) records.set(id, next);
      else if (records.delete(id)) for (const listener of this.#onEnd) listener(id);
    }
    if (result.kind === 'committed') return;
    this.#held = null;
    throw new StoreFault('store-write-failed', `It is not known whether a session was recorded: ${result.kind}.`);
  }

  #records(): Promise<Map<string, SessionRecord>> {
    const kinds = Object.values(SESSION_KINDS);
    this.#held ??= Promise.all(kinds.map(({ space, kind }) => this.#deps.store.list(space, kind))).then(
      (stored) => new Map(stored.flat().map(({ key, value }) => [key.id, value as SessionRecord])),
      (fault: unknown) => {
        this.#held = null;
        throw fault;
      },
    );
    return this.#held;
  }

  /** One change at a time: of two browsers with one link, only the first finds it. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    return this.#turns.take('sessions', work);
  }
}
