import type { IncomingMessage, ServerResponse } from 'node:http';
import { fileURLToPath } from 'node:url';
import type { Requester } from '@idunn/authority';
import type { LinkRequest, PageAddress, PageLink, Sessions } from '@idunn/client';
import type { PageSettings } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { LookHosts } from '../../deploy/look/looks.ts';
import { isLocalOrigin } from '../../deploy/look/sites.ts';
import { type DashboardDeps, dashboardDomain } from './domain.ts';
import { type GateOptions, pageGate, sessionOf } from './gate.ts';
import { listenForPage, originOfSettings, type PageListener } from './listener.ts';
import type { Passkeys } from './passkeys.ts';
import { PeopleStore } from './people.ts';
import type { SessionRecord } from './record.ts';
import { type Entrance, type SessionDeps, SessionStore } from './sessions.ts';
import type { ClientSecrets } from './sso/client-secret.ts';
import { ssoLogin } from './sso/login.ts';
import { providerSettings } from './sso/settings.ts';

const DEFAULT_LIFETIME_MS = 12 * 3_600_000;

export interface PageOptions
  extends SessionDeps,
    Pick<GateOptions, 'api' | 'timers' | 'log' | 'targetOf' | 'apps' | 'webhook'> {
  readonly secrets: ClientSecrets;
  /** The directory of the built page, if it is not the one of this installation. */
  readonly site?: string;
  readonly domain?: DashboardDeps;
  readonly looks?: LookHosts;
  readonly onSessionEnd?: () => void;
}

const relayOrigin = (port: number): string => new URL(`http://127.0.0.1:${port}`).origin;

const describeSessions = (records: readonly SessionRecord[]): Sessions => ({
  schema: 'idunn.sessions/v1',
  sessions: records
    .toSorted((a, b) => a.createdAtMs - b.createdAtMs)
    .map((record) => {
      const { id, origin, proof, createdAtMs } = record;
      return { id, state: proof.state, ...sessionOf(record), origin, createdAt: new Date(createdAtMs).toISOString() };
    }),
});

/** Opens the web page's listener and its sessions. */
export async function openPage(options: PageOptions) {
  const { site = fileURLToPath(new URL('../../../../web/site', import.meta.url)), timers, log, looks } = options;
  const sessionStore = new SessionStore(options);
  sessionStore.onEnd((id) => looks?.endOpenedBy(id));
  if (options.onSessionEnd) sessionStore.onEnd(options.onSessionEnd);
  const people = new PeopleStore(options, sessionStore);
  let passkeys: Promise<Passkeys> | undefined;
  const entrances = new WeakMap<IncomingMessage, Entrance>();
  const gate = pageGate({
    ...options,
    sessionStore,
    site,
    passkeys: () => (passkeys ??= import('./passkeys.ts').then((module) => module.passkeys(options, people))),
    sso: ssoLogin(options, people),
    entranceOf: (request) => entrances.get(request) ?? { origin: '' },
  });
  await gate.ready();
  const enter = (entrance: Entrance, request: IncomingMessage, response: ServerResponse): void => {
    entrances.set(request, entrance);
    gate.routing(request, response);
  };
  const domain =
    options.domain && dashboardDomain(options.domain, sessionStore, (origin) => enter.bind(null, { origin }), looks);
  const onFault = (err: unknown): void => log.error({ part: 'page', err }, 'the listener of the page has a fault');

  let listening: Promise<Outcome<PageListener | null>> = Promise.resolve(ok(null));
  let appliedSettingsJson = JSON.stringify(null);
  /** Applies the settings to the listener, and retries if listening had failed. */
  const listen = (settings: PageSettings | null): typeof listening =>
    (listening = listening.then((listener) => {
      if (listener.ok && appliedSettingsJson === JSON.stringify(settings)) return listener;
      if (listener.ok) listener.value?.close();
      appliedSettingsJson = JSON.stringify(settings);
      if (settings === null) return ok(null);
      const origin = originOfSettings(settings);
      return listenForPage(settings, (request, response) => enter({ origin }, request, response), {
        timers,
        onFault,
        // A page tells a copy's local name to the hosts of its fonts and scripts, so no stranger may use that name.
        looks: isLocalOrigin(origin) ? looks : undefined,
      });
    }));

  async function currentOrigin(): Promise<string | null> {
    const listener = await listening;
    return (await domain?.origin()) ?? (listener.ok ? listener.value?.origin : null) ?? null;
  }

  return {
    people,
    sso: providerSettings(options.secrets, people, sessionStore),
    domain,
    /** Handles a request that the relay of `idunn open` received on `port`. */
    relayed: (port: number, only: string | undefined, request: IncomingMessage, response: ServerResponse): void =>
      enter({ origin: relayOrigin(port), only }, request, response),
    async address(fleet: string, settings: PageSettings | null): Promise<PageAddress> {
      const listener = await listen(settings);
      const origin = await currentOrigin();
      const problem = listener.ok || origin !== null ? null : listener.refusal;
      return { schema: 'idunn.page/v1', fleet, origin, problem: problem as PageAddress['problem'] };
    },
    async link(request: LinkRequest, by: Requester): Promise<Outcome<PageLink>> {
      const { person, target, port, lifetimeMs = DEFAULT_LIFETIME_MS } = request;
      const origin = port === undefined ? await currentOrigin() : relayOrigin(port);
      if (origin === null) return refused(refusal('request-invalid', 'port: the daemon itself does not listen'));
      const actor = `${by.actor}/page${person === undefined ? '' : `:${person}`}`;
      const roles = [...new Set(request.roles)];
      const created = await sessionStore.link(by, { actor, roles, origin, lifetimeMs });
      if (!created.ok) return created;
      const { record, secret } = created.value;
      // A browser sends no fragment anywhere, so no log, referrer or preview sees the secret.
      const url = `${origin}/${target === undefined ? '' : `services/${target}`}#${secret}`;
      const { expiresAt } = sessionOf(record);
      return ok({ schema: 'idunn.page-link/v1', id: record.id, url, actor, roles, expiresAt, lifetimeMs });
    },
    sessions: async (): Promise<Sessions> => describeSessions(await sessionStore.list()),
    async end(id: string | null, by: Requester): Promise<Outcome<Sessions>> {
      const ended = await sessionStore.end(id, by);
      if (id === null || ended.length > 0) return ok(describeSessions(ended));
      return refused(refusal('session-unknown', `There is no session or unused link ${id}.`));
    },
    async close(): Promise<void> {
      await domain?.close();
      await listen(null);
      await gate.close();
    },
  };
}
