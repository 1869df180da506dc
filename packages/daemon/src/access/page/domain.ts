// Serves the dashboard under a domain of its own, and sets or removes that domain.

import type { RequestListener } from 'node:http';
import { askedEntry, type Requester } from '@idunn/authority';
import type { DashboardDomain, DashboardDomainRequest, DeepReadonly } from '@idunn/client';
import { boundWebsites, websitesOf } from '@idunn/config';
import { OWN_ACTIVATION } from '@idunn/host';
import { digestJson, type Outcome, ok, type Refusal, refusal, refused, StoreFault, Turns } from '@idunn/kernel';
import type { CertificateService } from '../../apps/certificates/wiring.ts';
import { ensureAuthority } from '../../apps/domains/authority.ts';
import { checkDns, provesAddress } from '../../apps/domains/dns.ts';
import { domainOf } from '../../apps/domains/name.ts';
import type { DaemonContext } from '../../core/context.ts';
import { listRecords } from '../../core/records.ts';
import type { LookHosts } from '../../deploy/look/looks.ts';
import { admittedDossier } from '../../deploy/verify/dossier.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { DASHBOARD, DOMAIN_KEY, type DomainRecord, dashboardRoute, originOf, readDomain } from './domain-record.ts';
import { listenForPage, type PageListener } from './listener.ts';
import { type SessionStore, SUBJECT } from './sessions.ts';

const RETRY_MS = 5_000;
const PUBLIC = { listen: { host: '0.0.0.0', port: 443 }, redirect: { host: '0.0.0.0', port: 80 } };

export interface DashboardDeps {
  readonly context: DaemonContext;
  readonly host: Hosts['local'];
  readonly certificates: Pick<CertificateService, 'list' | 'follow'>;
}

/** Keeps the dashboard's route in the router. Its one member is a loopback port of this daemon. */
export function dashboardDomain(
  deps: DashboardDeps,
  sessions: SessionStore,
  enter: (origin: string) => RequestListener,
  looks?: LookHosts,
) {
  const { context, host, certificates } = deps;
  const { store, fleet, log, machine } = context;
  const turns = new Turns();
  const onFault = (err: unknown): void => log.error({ part: 'page', err }, 'the dashboard’s domain has a fault');
  let listener: PageListener | null = null;
  let problem: Refusal | null = null;
  let cancelRetry: (() => void) | undefined;
  let isClosed = false;

  async function publish(domain: DomainRecord | null): Promise<Outcome<unknown>> {
    if (domain === null || listener?.origin !== originOf(domain)) {
      listener?.close();
      listener = null;
      if (domain === null) return host.route.remove(DASHBOARD);
      const settings = { listen: { host: '127.0.0.1', port: 0 }, origin: originOf(domain) };
      const opened = await listenForPage(settings, enter(settings.origin), { timers: machine.timers, onFault, looks });
      if (!opened.ok) return opened;
      listener = opened.value;
    }

    const backend = { host: '127.0.0.1', port: listener.port };
    const incarnation = `${DASHBOARD}@${digestJson({ backend, pid: process.pid })}` as const;
    const member = { incarnation, activation: OWN_ACTIVATION, backend };
    // The names of copies are served by a wildcard certificate, so no certificate is ordered for them.
    const names = [domain.name, ...(looks?.publicNames() ?? [])];
    const staged = await host.route.stage(DASHBOARD, { ...dashboardRoute(domain), names }, [member]);
    if (staged.ok) return host.route.publish(staged.value);
    const remedy = 'Free that port, or choose another with --listen. Behind your own proxy, set [page] in fleet.toml.';
    return staged.refusal.code === 'route-listener-unavailable' ? refused({ ...staged.refusal, remedy }) : staged;
  }

  /** Makes the router serve what the record says, and keeps trying. */
  const resume = (): Promise<void> =>
    turns
      .take(DASHBOARD, async () => {
        cancelRetry?.();
        if (isClosed) return;
        const published = await publish(await readDomain(store));
        if (!published.ok && problem === null) onFault(published.refusal);
        problem = published.ok ? null : published.refusal;
        if (published.ok) certificates.follow(DASHBOARD, false);
        else cancelRetry = machine.timers.after(RETRY_MS, () => void resume());
      })
      .catch(onFault);
  looks?.onPublicNames(resume);
  // A router may restart without its routes, so publish again whenever the link to it comes up.
  host.route.subscribe?.((event) => void (listener && event.kind === 'link' && event.state === 'up' && resume()));

  async function change(request: DashboardDomainRequest, by: Requester): Promise<Outcome<unknown>> {
    const before = await readDomain(store);
    const chosen = request.name === null ? ok(null) : await chooseDomain(deps, request.name, request.listen, before);
    // If there was no domain and none is requested, nothing is left to do.
    if (!chosen.ok || (chosen.value ?? before) === null) return chosen;
    const next = chosen.value;
    const authority = next && (await ensureAuthority(fleet, request.agreeToTerms === true));
    if (authority?.ok === false) return authority;

    // Publish first, so that a port in use changes no record. After a crash, the next start follows the record.
    const published = await publish(next);
    if (!published.ok) return published;

    // End the sessions of the old domain, because its next owner could read what browsers have stored for it.
    const oldOrigin = before && originOf(before);
    if (oldOrigin !== (next && originOf(next))) await sessions.endAll(({ origin }) => origin === oldOrigin, by);
    const entry = { subject: SUBJECT, atMs: machine.clock.wallMs(), body: { name: (next ?? before)?.name ?? null } };
    const { kind } = await store.commit({
      mutations: [{ key: DOMAIN_KEY, expect: 'any', next }],
      history: [askedEntry(by, { kind: next ? 'dashboard.domain-set' : 'dashboard.domain-removed', ...entry })],
    });
    if (kind !== 'committed') throw new StoreFault('store-write-failed', `The dashboard’s domain: ${kind}.`);
    certificates.follow(DASHBOARD, true);
    return chosen;
  }

  const certificate = async () => (await certificates.list(DASHBOARD)).certificates[0] ?? null;
  return {
    resume,
    /** Each change is followed by `resume`, which undoes whatever a failed change left in the router. */
    change: async (request: DashboardDomainRequest, by: Requester): Promise<Outcome<unknown>> =>
      (await Promise.all([turns.take(DASHBOARD, () => change(request, by)), resume()]))[0],
    /** The dashboard's origin, or `null` while a browser could not reach it. `idunn open` then uses its relay. */
    origin: async (): Promise<string | null> =>
      listener && problem === null && (await certificate())?.valid ? (listener?.origin ?? null) : null,
    async describe(): Promise<DeepReadonly<DashboardDomain>> {
      const domain = await readDomain(store);
      const current = await certificate();
      const facts = { listenHost: domain?.listen.host, hasCertificate: provesAddress(current) };
      const dns = domain && (await checkDns(domain.name, await host.certificates.addresses(), facts));
      const details = { url: domain && originOf(domain), dns: dns?.detail ?? null, certificate: current };
      return { schema: 'idunn.dashboard-domain/v1', ...details, problem };
    },
    async close(): Promise<void> {
      isClosed = true;
      await resume();
      listener?.close();
    },
  };
}

/** Checks that no service has the name. By default the dashboard shares the address of the services' domains. */
async function chooseDomain(
  { context: { fleet, store, machine }, host }: DashboardDeps,
  typed: string,
  listen: DomainRecord['listen'] | undefined,
  before: DomainRecord | null,
): Promise<Outcome<DomainRecord>> {
  const name = domainOf(typed);
  if (!name.ok) return name;
  const { bindings } = (await fleet.read()).fleet;
  const recorded = (await listRecords(store, 'target', null)).map(({ target }) => target);
  for (const target of new Set([...bindings.keys(), ...recorded])) {
    const live = host.routeOfSite(target) ?? (await admittedDossier(store, target))?.plan.route;
    const websites = [...websitesOf(live), ...boundWebsites(bindings.get(target)?.binding ?? {})];
    if (!websites.some(({ names }) => names.includes(name.value))) continue;
    const remedy = `Choose a name of its own for the dashboard, such as idunn.${name.value}.`;
    return refused(refusal('domain-taken', `The service ${target} has ${name.value}.`, { remedy }));
  }

  const routes = [...bindings.values()]
    .flatMap(({ binding }) => (binding.node === machine.name ? boundWebsites(binding) : []))
    .filter(({ tls, listen }) => tls && (tls.acme || listen.port === 443));
  // The addresses in order of preference: the dashboard's current one, a service's on port 443, a service's on another
  // port, and the default.
  const places = [before ?? [], routes.filter((one) => one.listen.port === 443), routes, PUBLIC].flat();
  const place = places.find((one) => listen === undefined || digestJson(one.listen) === digestJson(listen));
  const addresses = { listen: listen ?? (place ?? PUBLIC).listen, redirect: place?.redirect ?? null };
  return ok({ schema: 'idunn.page-domain/v1', name: name.value, ...addresses });
}
