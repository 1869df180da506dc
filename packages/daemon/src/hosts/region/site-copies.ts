// Serves the static sites of other members from this machine's disk, through the driver that serves its own.

import { basename, join } from 'node:path';
import { flipsOf, type SitePort, servedSite } from '@idunn/authority';
import { isStaticPlan, type StaticPlan } from '@idunn/config';
import { type Digest, type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { SiteCopies, SiteCopy } from '@idunn/region';
import { namesIfDirectory } from '@idunn/release';
import { keepText, type RegionPackages, readText } from '@idunn/replication/packages';
import { readRecord } from '../../core/records.ts';
import type { RegionDeps } from './membership.ts';

const SCHEMA = 'idunn.site-copy/v1';
const NEVER = new AbortController().signal;

/** Written before the copy is made, so that it can be removed even when its package is gone (I6). */
interface CopyRecord extends SiteCopy {
  readonly schema: typeof SCHEMA;
  /** The name of its release directory. */
  readonly id: string;
  readonly plan: StaticPlan;
  readonly build: Digest;
}

export class OwnSiteCopies implements SiteCopies {
  readonly #deps: RegionDeps;
  readonly #packages: Pick<RegionPackages, 'local'>;
  readonly #directory: string;
  readonly #records = new Map<string, CopyRecord>();
  readonly #listeners = new Set<(service: string) => void>();
  readonly #turns = new Turns();

  constructor(deps: RegionDeps, packages: Pick<RegionPackages, 'local'>) {
    this.#deps = deps;
    this.#packages = packages;
    this.#directory = join(deps.context.directories.state, 'site-copies');
  }

  /** A record that cannot be read is left out. Its copy is then made again. */
  async load(): Promise<void> {
    for (const name of (await namesIfDirectory(this.#directory)).filter((one) => one.endsWith('.json'))) {
      try {
        const record: CopyRecord = JSON.parse((await readText(join(this.#directory, name))) ?? '');
        if (record.schema === SCHEMA) this.#records.set(basename(name, '.json'), record);
      } catch (err) {
        this.#deps.context.log.warn({ part: 'region', err, name }, 'the record of a site’s copy cannot be read');
      }
    }
  }

  of(service: string): SiteCopy | null {
    return this.#records.get(service) ?? null;
  }

  subscribe(listener: (service: string) => void): void {
    this.#listeners.add(listener);
  }

  serve(service: string, release: Digest): Promise<Outcome<'served'>> {
    const { context, drivers, engine } = this.#deps;
    return this.#turns.take(service, async () => {
      const local = await this.#packages.local(service, release);
      if (!local.ok) return local;
      const [{ plan, release: sealed }, driver] = [local.value, drivers.hosts.local.site];
      if (driver === undefined || !isStaticPlan(plan)) {
        return refused(refusal('site-unsupported', `This machine cannot serve ${service} as a static site.`));
      }
      const permitted = engine.releases.permit(sealed.build);
      if (!permitted.ok) return permitted;

      // An earlier directory of this release may have been pruned down to its hashed files, so only a retry reuses one.
      const before = this.#records.get(service);
      const id = before?.release === release ? before.id : context.machine.ids.fresh('copy');
      const record: CopyRecord = { schema: SCHEMA, release, isServed: false, id, plan, build: sealed.build };
      await this.#write(service, record);
      await drivers.routeSettings.follow(service);
      const published = await publish(driver, { id, plan, release: sealed.release });
      if (!published.ok) return published;
      await this.#write(service, { ...record, isServed: true });
      await driver.prune(plan, await this.#ownDirectories(service));
      return ok('served');
    });
  }

  drop(service: string): Promise<Outcome<'dropped'>> {
    const { context, drivers } = this.#deps;
    return this.#turns.take(service, async () => {
      const [record, driver] = [this.#records.get(service), drivers.hosts.local.site];
      if (record === undefined) return ok('dropped');
      const target = await readRecord(context.store, 'target', service);
      // An arrival has taken over the link and the route, and prunes the copy's directories itself.
      if (driver !== undefined && (target && servedSite(target)) === null) {
        await this.#write(service, { ...record, isServed: false });
        const withdrawn = await driver.withdraw(service, record.plan);
        if (!withdrawn.ok) return withdrawn;
        await driver.prune(record.plan, await this.#ownDirectories(service));
      }
      await removeTree(this.#fileOf(service));
      this.#records.delete(service);
      return ok('dropped');
    });
  }

  /** A revoked build gets no further request, even if its home is dead and the claim still names it (I13). */
  dropRevoked(): Promise<void> {
    return this.#dropWhere(({ build }) => !this.#deps.engine.releases.permit(build).ok);
  }

  /** For a machine that leaves its region. Nothing would tell it of the next release. */
  dropAll(): Promise<void> {
    return this.#dropWhere(() => true);
  }

  async #dropWhere(test: (record: CopyRecord) => boolean): Promise<void> {
    for (const [service] of [...this.#records].filter(([, record]) => test(record))) {
      const dropped = await this.drop(service).catch((fault: unknown) =>
        refused(refusal('engine-fault', String(fault))),
      );
      const because = dropped.ok ? null : dropped.refusal.reason;
      if (because) this.#deps.context.log.warn({ part: 'region', service, because }, 'a site’s copy was not removed');
      for (const listener of this.#listeners) listener(service);
    }
  }

  /** The directories from this machine's time as the site's home, which its records still name. */
  async #ownDirectories(service: string): Promise<readonly string[]> {
    const target = await readRecord(this.#deps.context.store, 'target', service);
    return target === null ? [] : flipsOf(target).map(({ directory }) => directory);
  }

  #fileOf(service: string): string {
    return join(this.#directory, `${service}.json`);
  }

  async #write(service: string, record: CopyRecord): Promise<void> {
    await keepText(this.#fileOf(service), `${JSON.stringify(record)}\n`);
    this.#records.set(service, record);
  }
}

/** The steps of a site's deployment that need no build. */
async function publish(driver: SitePort, site: Parameters<SitePort['flip']>[0]): Promise<Outcome<unknown>> {
  const installed = await driver.install(site, NEVER);
  const checked = installed.ok ? await driver.check(site, NEVER) : installed;
  const flipped = checked.ok ? await driver.flip(site) : checked;
  const served = flipped.ok ? await driver.serve(site.plan) : flipped;
  // The route is published, but the router passes even Idunn's own request to the home until it is told of the copy.
  // The check has shown that the file server can read it.
  return !served.ok && served.refusal.code === 'site-not-served' ? ok(null) : served;
}
