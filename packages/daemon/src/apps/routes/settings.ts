import { posix } from 'node:path';
import {
  admissionsOf,
  askedEntry,
  flipsOf,
  type HomePort,
  lastServed,
  type Requester,
  type TargetRecord,
} from '@idunn/authority';
import type { RouteMaintenance } from '@idunn/client';
import { boundWebsites, compileRoute, errorPagesIn, type RouteContract, websitesOf } from '@idunn/config';
import type { Sleep } from '@idunn/drivers';
import type { WantedRouteSettings } from '@idunn/host';
import { type Outcome, ok, type Refusal, refused, StoreFault } from '@idunn/kernel';
import { createLanes } from '@idunn/release';
import { hasLogin, visitorSettings } from '../../access/visits/admitted.ts';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord, readServicePlan } from '../../core/records.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { asRefused, notAttached, placesOfMachine } from '../../hosts/machines/refusals.ts';
import { whyUnsupported } from './features.ts';
import { samplesLogins } from './logins.ts';

type Maintenance = WantedRouteSettings['maintenance'];

const IDUNN: Requester = { actor: 'idunn', tenant: 'local' };

const hasNeverServed = (record: TargetRecord): boolean =>
  lastServed(record) === null && admissionsOf(record).length + flipsOf(record).length === 0;

/**
 * Decides each target's maintenance, error pages and access log, and sends them to its machine. The settings file on
 * the daemon's machine is the only record of sleep and maintenance, even for a target on another machine. The other
 * settings are derived from the release and the binding.
 */
export class RouteSettingsKeeper {
  readonly #context: DaemonContext;
  readonly #hosts: Hosts;
  readonly #home: HomePort;
  readonly #inTurn = createLanes();
  /** Targets whose machine did not take their settings. */
  readonly #missed = new Set<string>();
  /** Targets whose agent took only the older settings. It gets all of them again when it reconnects. */
  readonly #onOlderAgent = new Set<string>();
  readonly onOlderAgent: ReadonlySet<string> = this.#onOlderAgent;
  readonly #sleeping = new Map<string, Sleep>();
  readonly sleeping: ReadonlyMap<string, Sleep> = this.#sleeping;

  constructor(context: DaemonContext, hosts: Hosts, home: HomePort) {
    this.#home = home;
    this.#context = context;
    this.#hosts = hosts;
    for (const target of hosts.local.routeSettings.targets()) this.#noteSleep(target);
  }

  maintenanceOf(target: string): Maintenance {
    return this.#stored(target)?.maintenance;
  }

  async whyUnsupported(target: string, feature: 'maintenance' | 'access log'): Promise<Refusal | null> {
    const { route, machine } = await this.placeOf(target);
    return whyUnsupported(target, route, feature, placesOfMachine(this.#context, machine));
  }

  /** `route` is given for a service that runs on another member of the region. */
  setMaintenance(
    target: string,
    on: boolean,
    by: Requester,
    route?: RouteContract | null,
  ): Promise<Outcome<RouteMaintenance>> {
    return this.#inTurn(target, async () => {
      const unsupported = await (route === undefined
        ? this.whyUnsupported(target, 'maintenance')
        : whyUnsupported(target, route, 'maintenance', []));
      if (on && unsupported !== null) return refused(unsupported);
      const before = this.maintenanceOf(target);
      const changed = on !== (before !== undefined);
      const since = new Date(this.#context.machine.clock.wallMs()).toISOString();
      const requested = { since, actor: by.actor, ...(by.reason !== undefined && { reason: by.reason }) };
      const maintenance = on ? (before ?? requested) : undefined;
      const applied = await this.#apply(target, maintenance);
      if (!applied.ok) {
        // Restore the old settings, so that the status shows nothing that the router may not have applied.
        await this.#apply(target, before);
        return applied;
      }
      if (changed) await this.#record(target, on, by);
      return ok({ schema: 'idunn.route-maintenance/v1', target, maintenance: maintenance ?? null, changed });
    });
  }

  /** Applies what another member of the region has set. Returns `false` if maintenance is no longer `before`. */
  adoptMaintenance(target: string, before: Maintenance, next: Maintenance): Promise<boolean> {
    return this.#inTurn(target, async () => {
      if (this.maintenanceOf(target) !== before) return false;
      const applied = await this.#apply(target, next);
      if (!applied.ok) throw new Error(applied.refusal.reason);
      return true;
    });
  }

  /** Stores a target's sleep state, and throws if that fails. A router that is away reads it when it is back. */
  setSleep(target: string, sleep: Sleep | undefined): Promise<void> {
    return this.#inTurn(target, async () => {
      // The target may have been removed meanwhile.
      if (sleep === undefined && !this.#sleeping.has(target)) return;
      const applied = await this.#apply(target, this.maintenanceOf(target), sleep ?? null);
      this.#noteSleep(target);
      if (!applied.ok && applied.refusal.code === 'route-settings-not-written') throw new Error(applied.refusal.reason);
    });
  }

  #noteSleep(target: string): void {
    const sleep = this.#stored(target)?.sleep;
    if (sleep === undefined) this.#sleeping.delete(target);
    else this.#sleeping.set(target, sleep);
  }

  /** Updates the route's settings from the serving release and the binding. Never throws. */
  follow(target: string): Promise<void> {
    return this.#inTurn(target, async () => {
      const before = this.maintenanceOf(target);
      // Only its home knows the route of a region's service.
      const isAway = !['here', 'unclaimed'].includes(this.#home.standing(target).kind);
      const unsupported = before === undefined || isAway ? null : await this.whyUnsupported(target, 'maintenance');
      const applied = await this.#apply(target, unsupported === null ? before : undefined);
      if (unsupported !== null && this.maintenanceOf(target) === undefined) {
        await this.#record(target, false, { ...IDUNN, reason: unsupported.reason });
      }
      if (!applied.ok && applied.refusal.code !== 'agent-silent') throw new Error(applied.refusal.reason);
    }).catch((err: unknown) => this.#context.log.warn({ err, target }, 'the settings of a route were not renewed'));
  }

  /** A new service, and a new login, need their settings before their first answer. Never throws. */
  async followIfNew(target: string): Promise<void> {
    const record = await readRecord(this.#context.store, 'target', target).catch(() => null);
    const websites = boundWebsites(this.#context.fleet.last.fleet.bindings.get(target)?.binding ?? {});
    if (record !== null && (hasNeverServed(record) || websites.some(hasLogin))) await this.follow(target);
  }

  targetsWithLogin(): readonly string[] {
    return [...this.#hosts.local.routeSettings.targets()].filter((target) => this.#stored(target)?.visitors);
  }

  /** Tells the service's router who may visit now. */
  sendVisitors(target: string): Promise<Outcome<'applied'>> {
    return this.#inTurn(target, () => this.#apply(target, this.maintenanceOf(target)));
  }

  /** Resends the settings that a silent machine missed. Call it when the machine may be back. */
  sendMissed(): void {
    for (const target of new Set([...this.#missed, ...this.#onOlderAgent])) void this.follow(target);
  }

  /** Deletes the settings of a removed target. Another machine deletes its copy with the target's files. */
  forget(target: string): Promise<void> {
    return this.#inTurn(target, async () => {
      this.#missed.delete(target);
      this.#onOlderAgent.delete(target);
      const applied = await this.#hosts.local.routeSettings.apply(target, {});
      this.#noteSleep(target);
      if (!applied.ok) throw new Error(applied.refusal.reason);
    });
  }

  #stored(target: string) {
    return this.#hosts.local.routeSettings.stored(target);
  }

  /** The route that serves or served last, else the one that the binding asks for. */
  async placeOf(target: string): Promise<{ readonly route: RouteContract | null; readonly machine: string }> {
    const { store, fleet, machine } = this.#context;
    const built = await builtLast(store, target);
    const bound = fleet.last.fleet.bindings.get(target);
    if (built !== null) return built.plan;
    return { route: bound ? compileRoute(bound, undefined) : null, machine: bound?.binding.node ?? machine.name };
  }

  async #apply(
    target: string,
    maintenance: Maintenance,
    sleep = this.#stored(target)?.sleep ?? null,
  ): Promise<Outcome<'applied'>> {
    const bound = this.#context.fleet.last.fleet.bindings.get(target)?.binding;
    // Without a valid binding, keep the stored settings. A typing mistake must not turn the access log on.
    const isLogged = bound ? bound.route?.access_log !== false : this.#stored(target)?.accessLog !== false;
    const isHidden = bound ? (bound.preview_of ?? bound.staging_of) !== undefined : this.#stored(target)?.noindex;
    // A removed service gets none of the following, so that it leaves no settings file behind.
    const exists = (await readRecord(this.#context.store, 'target', target)) !== null;
    const setsRealIp = bound?.route?.protocol === 'http' && bound.route.real_ip !== false;
    const realIp = exists && (bound ? setsRealIp : this.#stored(target)?.realIp);
    const noindex = isHidden && exists;
    const [{ route, machine }, pages] = await Promise.all([this.placeOf(target), this.#pagesOf(target)]);
    const compress = exists && (bound ? bound.route?.compress : this.#stored(target)?.compress);
    const sampleLogins = exists && (bound ? samplesLogins(bound) : this.#stored(target)?.sampleLogins);
    const needsVisitors = exists && [...websitesOf(route), ...boundWebsites(bound ?? {})].some(hasLogin);
    const visitors = needsVisitors && (await visitorSettings(this.#context, target));
    // A service that moves to an agent serves there before the records say so.
    if (visitors && bound !== undefined && bound.node !== machine && !this.#hosts.hasFilesHere(bound.node))
      void this.#hosts.on(bound.node).routeSettings?.apply(target, { visitors }).catch(asRefused);

    const baseSettings = {
      ...(maintenance && { maintenance }),
      ...(pages && { pages }),
      ...(sleep && { sleep }),
      ...(!isLogged && { accessLog: false as const }),
    };
    const newerSettings = { ...(noindex && { noindex }), ...(compress && { compress }) };

    this.#missed.delete(target);
    const hasOwnRouter = route !== null && !this.#hosts.hasFilesHere(machine);
    let isOlderAgent = false;
    for (const host of [this.#hosts.local, ...(hasOwnRouter ? [this.#hosts.on(machine)] : [])]) {
      const send = (settings: WantedRouteSettings) => host.routeSettings?.apply(target, settings).catch(asRefused);
      // An agent that cannot report the sample does not know its setting either.
      const logins = sampleLogins && host.traffic?.logins !== undefined && { sampleLogins };
      const settings = { ...baseSettings, ...newerSettings, ...(realIp && { realIp }), ...logins };
      let applied = await send({ ...settings, ...(visitors && { visitors }) });
      // An agent that does not know `visitors` refuses a route with a login too, so nothing is open there.
      if (visitors && applied?.ok === false && applied.refusal.code === 'agent-too-old') applied = await send(settings);
      // An older agent refuses all settings for one unknown field, and those that it knows must still reach it.
      if (realIp && applied?.ok === false && applied.refusal.code === 'agent-too-old') {
        this.#context.log.warn({ target, machine }, 'the agent is too old to set X-Real-IP; upgrade it');
        this.#missed.add(target);
        applied = await send({ ...baseSettings, ...newerSettings });
      }
      if (applied?.ok === false && applied.refusal.code === 'agent-too-old') {
        this.#context.log.warn(
          { target, machine, ...newerSettings },
          'the agent is too old for these settings; upgrade it',
        );
        isOlderAgent = true;
        applied = await send(baseSettings);
      }
      if (applied?.ok === true) continue;
      // `applied` is undefined if the agent has not connected to this daemon yet, and so has no `routeSettings` port.
      this.#missed.add(target);
      return applied ?? refused(notAttached(machine));
    }
    if (isOlderAgent) this.#onOlderAgent.add(target);
    else this.#onOlderAgent.delete(target);
    return ok('applied');
  }

  /** A target that is down keeps the pages of the release that served last. */
  async #pagesOf(target: string): Promise<WantedRouteSettings['pages']> {
    const { store } = this.#context;
    const record = await readRecord(store, 'target', target);
    const served = record === null ? null : lastServed(record);
    const plan = served === null ? null : await readServicePlan(store, served.plan);
    if (served === null || plan?.errorPages === undefined) return undefined;
    const { artifact } = plan.errorPages;
    const sealed = await readRecord(store, 'incarnation', served.incarnation);
    return errorPagesIn(plan, sealed?.release.artifacts ?? []).map(([name, { path, digest }]) => ({
      name,
      release: served.release,
      path: posix.join(artifact, path),
      digest,
    }));
  }

  async #record(target: string, on: boolean, by: Requester): Promise<void> {
    const { store, machine } = this.#context;
    const kind = on ? 'maintenance.on' : 'maintenance.off';
    const entry = askedEntry(by, { kind, subject: target, atMs: machine.clock.wallMs(), body: {} });
    const result = await store.commit({ mutations: [], history: [entry] });
    if (result.kind !== 'committed') throw new StoreFault('store-write-failed', `${kind}: ${result.kind}`);
  }
}
