import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { GroupRole, SsoRequest } from '@idunn/client';
import { type Outcome, openRecordStore, randomIds } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { createSecretStore, SECRET_KINDS } from '@idunn/system';
import { PeopleStore } from '../access/page/people.ts';
import { PAGE_KINDS } from '../access/page/record.ts';
import { SessionStore } from '../access/page/sessions.ts';
import { ssoLogin } from '../access/page/sso/login.ts';
import { providerSettings } from '../access/page/sso/settings.ts';
import { startTestProvider } from './oidc-provider.ts';

export const ORIGIN = 'https://idunn.example.test';
export const OWNER = { actor: 'login:root', tenant: 'local' };
export const OPS: GroupRole = { group: 'ops', role: 'admin', services: null };
export const WEB: GroupRole = { group: 'web', role: 'developer', services: ['shop'] };

export const valueIn = <T>(outcome: Outcome<T>): T => (outcome.ok ? outcome.value : assert.fail(textOf(outcome)));
export const textOf = (outcome: Outcome<unknown>): string =>
  outcome.ok ? 'ok' : `${outcome.refusal.code}: ${outcome.refusal.reason} ${outcome.refusal.remedy}`;

/** The dashboard's people on a real record store, with a real provider that has the admin ada and the developer bo. */
export async function ssoDashboard(t: TestContext, claimsInIdToken = false) {
  const directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-sso-'));
  const time = new FakeTime();
  const { clock } = time;
  const file = join(directory.path, 'records.sqlite');
  const store = await openRecordStore({ file, kinds: [...PAGE_KINDS, ...SECRET_KINDS], clock });
  let closed: Promise<void> | undefined;
  const closeStore = (): Promise<void> => (closed ??= store.close());
  t.after(() => closeStore().then(() => directory.remove()));
  const secrets = createSecretStore({ records: store, keyFile: join(directory.path, 'secrets.key'), clock });
  const deps = { store, clock, ids: randomIds, secrets };
  const sessions = new SessionStore(deps);
  const people = new PeopleStore(deps, sessions);
  const [sso, settings] = [ssoLogin(deps, people), providerSettings(secrets, people, sessions)];

  async function addProvider() {
    const accounts = { ada: { groups: ['ops'] }, bo: { groups: ['web', 'choir'] }, eve: {} };
    const started = await startTestProvider({ dashboard: ORIGIN, accounts, claimsInIdToken });
    t.after(started.close);
    const { issuer, clientId, clientSecret } = started;
    return { ...started, client: { issuer, clientId, clientSecret } };
  }
  const provider = await addProvider();
  const set = (request: SsoRequest, by = OWNER) => settings.set(request, ORIGIN, by);
  valueIn(await set({ ...provider.client, groups: [OPS, WEB], contact: 'ops@example.test' }));

  /** Goes to the provider and back. Returns what the page would then post. */
  async function travel(user: string, at = provider) {
    const { url, attempt } = valueIn(await sso.start(ORIGIN));
    return { attempt, query: await at.visit(url, user) };
  }
  const logIn = async (user: string, more: { invitation?: string } = {}, at = provider) =>
    sso.logIn(ORIGIN, { ...(await travel(user, at)), ...more });
  async function invite(name: string, by = OWNER) {
    const { url } = valueIn(await people.invite({ name, role: 'viewer', services: null }, ORIGIN, by));
    return { invitation: new URL(url).hash.slice(1) };
  }
  return {
    deps,
    file,
    closeStore,
    time,
    sessions,
    people,
    sso,
    settings,
    provider,
    addProvider,
    set,
    travel,
    logIn,
    invite,
    personOf: async (...login: Parameters<typeof logIn>) => valueIn(await logIn(...login)).record.person,
    loggedIn: async () => (await sessions.list()).map(({ person }) => person?.name ?? '').toSorted(),
    names: () => people.inTurn((all) => all.map(({ name }) => name).toSorted()),
  };
}
