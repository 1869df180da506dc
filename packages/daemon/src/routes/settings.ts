import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { askedEntry, lastServed, type Requester } from '@idunn/authority';
import type { RouteMaintenance } from '@idunn/client';
import type { RouteFiles, RouterDriver, RouteSettings } from '@idunn/drivers';
import { digestBytes, type Outcome, ok, refused, StoreFault } from '@idunn/kernel';
import { compileRoute, createLanes, errorPagesIn, type RouteContract, releaseDirectory } from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import { readRecord, readServicePlan } from '../records.ts';
import { builtLast } from '../verify/dossier.ts';
import { whyUnsupported } from './features.ts';

type Maintenance = RouteSettings['maintenance'];

const IDUNN: Requester = { actor: 'idunn', tenant: 'local' };

/**
 * Keeps the file from which the router takes a target's maintenance, error pages and access log. The file is the only
 * record of maintenance, so the router holds it without a daemon. The rest follows the release and the binding.
 */
export class RouteSettingsKeeper {
  readonly #context: DaemonContext;
  readonly #files: RouteFiles;
  readonly #router: Pick<RouterDriver, 'reloadSettings' | 'subscribe'>;
  readonly #inTurn = createLanes();
  readonly #settings = new Map<string, RouteSettings>();

  constructor(context: DaemonContext, files: RouteFiles, router: Pick<RouterDriver, 'reloadSettings' | 'subscribe'>) {
    this.#context = context;
    this.#files = files;
    this.#router = router;
    for (const target of files.targets()) {
      try {
        const settings = files.read(target);
        if (settings !== null) this.#settings.set(target, settings);
      } catch (err) {
        context.log.warn({ err, target }, 'the settings of a route cannot be read');
      }
    }
    // A file may have changed while the router could not be told, also under the last daemon.
    void router.reloadSettings(null);
    router.subscribe((event) => {
      if (event.kind === 'link' && event.state === 'up') void router.reloadSettings(null);
    });
  }

  maintenanceOf(target: string): Maintenance {
    return this.#settings.get(target)?.maintenance;
  }

  /** The route that serves or served last, else the one that the binding asks for. */
  async routeOf(target: string): Promise<RouteContract | null> {
    const { store, fleet } = this.#context;
    const built = await builtLast(store, target);
    const bound = fleet.last.fleet.bindings.get(target);
    return built === null ? (bound === undefined ? null : compileRoute(bound, undefined)) : built.plan.route;
  }

  setMaintenance(target: string, on: boolean, by: Requester): Promise<Outcome<RouteMaintenance>> {
    return this.#inTurn(target, async () => {
      const why = on ? whyUnsupported(target, await this.routeOf(target), 'maintenance') : null;
      if (why !== null) return refused(why);
      const before = this.#settings.get(target);
      const changed = on !== (before?.maintenance !== undefined);
      const since = new Date(this.#context.machine.clock.wallMs()).toISOString();
      const asked = { since, actor: by.actor, ...(by.reason !== undefined && { reason: by.reason }) };
      const maintenance = on ? (before?.maintenance ?? asked) : undefined;
      const kept = await this.#keep(target, { ...before, maintenance });
      if (!kept.ok) return kept;
      const told = await this.#router.reloadSettings(target);
      if (!told.ok) {
        // The status must not claim what the router may not do.
        await this.#keep(target, { ...before });
        void this.#router.reloadSettings(target);
        return told;
      }
      if (changed) await this.#record(target, on, by);
      return ok({ schema: 'idunn.route-maintenance/v1', target, maintenance: maintenance ?? null, changed });
    });
  }

  /** Follows the release that serves, and the binding. It never throws. */
  follow(target: string): Promise<void> {
    return this.#inTurn(target, async () => {
      const before = this.#settings.get(target);
      const bound = this.#context.fleet.last.fleet.bindings.get(target)?.binding;
      // A typing mistake in the binding must not turn the log on.
      const isLogged = bound === undefined ? before?.accessLog !== false : bound.route?.access_log !== false;
      const why = before?.maintenance ? whyUnsupported(target, await this.routeOf(target), 'maintenance') : null;
      const kept = await this.#keep(target, {
        maintenance: why === null ? before?.maintenance : undefined,
        pages: await this.#pagesOf(target),
        accessLog: isLogged ? undefined : false,
      });
      if (!kept.ok) throw new Error(kept.refusal.reason);
      if (why !== null) await this.#record(target, false, { ...IDUNN, reason: why.reason });
      if (kept.value === 'changed') await this.#router.reloadSettings(target);
    }).catch((err: unknown) => this.#context.log.warn({ err, target }, 'the settings of a route were not renewed'));
  }

  /** For a target that is removed. */
  forget(target: string): Promise<void> {
    return this.#inTurn(target, async () => {
      const kept = await this.#keep(target, {});
      if (!kept.ok) throw new Error(kept.refusal.reason);
      if (kept.value === 'changed') await this.#router.reloadSettings(target);
    });
  }

  async #keep(
    target: string,
    { maintenance, pages, accessLog }: { readonly [Name in keyof RouteSettings]?: RouteSettings[Name] | undefined },
  ): Promise<Outcome<'changed' | 'unchanged'>> {
    const set = {
      ...(maintenance && { maintenance }),
      ...(pages && { pages }),
      ...(accessLog === false && { accessLog }),
    };
    const next: RouteSettings | null =
      Object.keys(set).length === 0 ? null : { schema: 'idunn.route-settings/v1', ...set };
    if (isDeepStrictEqual(next, this.#settings.get(target) ?? null)) return ok('unchanged');
    const written = await this.#files.write(target, next);
    if (!written.ok) return written;
    if (next === null) this.#settings.delete(target);
    else this.#settings.set(target, next);
    return ok('changed');
  }

  /** A target that is down keeps the pages of the release that served last. */
  async #pagesOf(target: string): Promise<RouteSettings['pages']> {
    const { store, directories } = this.#context;
    const record = await readRecord(store, 'target', target);
    const served = record === null ? null : lastServed(record);
    const plan = served === null ? null : await readServicePlan(store, served.plan);
    if (served === null || plan?.errorPages === undefined) return undefined;
    const sealed = await readRecord(store, 'incarnation', served.incarnation);
    const artifact = join(releaseDirectory(directories.releases, served.release), plan.errorPages.artifact);
    const pages: Record<string, string> = {};
    for (const [name, { path, digest }] of errorPagesIn(plan, sealed?.release.artifacts ?? [])) {
      const bytes = await readFile(join(artifact, path)).catch(() => null);
      // I2: a page that is not as it was sealed is not served.
      if (bytes !== null && digestBytes(bytes) === digest) pages[name] = bytes.toString('base64');
    }
    return pages;
  }

  async #record(target: string, on: boolean, by: Requester): Promise<void> {
    const { store, machine } = this.#context;
    const kind = on ? 'maintenance.on' : 'maintenance.off';
    const entry = askedEntry(by, { kind, subject: target, atMs: machine.clock.wallMs(), body: {} });
    const result = await store.commit({ mutations: [], history: [entry] });
    if (result.kind !== 'committed') throw new StoreFault('store-write-failed', `${kind}: ${result.kind}`);
  }
}
