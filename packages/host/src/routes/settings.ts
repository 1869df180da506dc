import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { RouteSettings } from '@idunn/drivers';
import { digestBytes, type Outcome, ok } from '@idunn/kernel';
import { createLanes, releaseDirectory } from '@idunn/release';
import type { HostOptions } from '../options.ts';
import type { ErrorPageFile, RouteSettingsPort, WantedRouteSettings } from './port.ts';
import type { HostRouter } from './router.ts';

/** Writes the files from which the router takes each target's maintenance, error pages and access log. */
export class RouteSettingsFiles implements RouteSettingsPort {
  readonly #releases: string;
  readonly #router: HostRouter;
  readonly #inTurn = createLanes();
  readonly #stored = new Map<string, RouteSettings>();

  constructor({ directories, warn }: HostOptions, router: HostRouter) {
    this.#releases = directories.releases;
    this.#router = router;
    for (const target of router.files.targets()) {
      try {
        const settings = router.files.read(target);
        if (settings !== null) this.#stored.set(target, settings);
      } catch (error) {
        warn('routes', `the settings of a route cannot be read: ${String(error)}`, target);
      }
    }
    // A file may have changed while the link to the router was down.
    router.driver.subscribe((event) => {
      if (event.kind === 'link' && event.state === 'up') void router.driver.reloadSettings(null);
    });
  }

  targets(): Iterable<string> {
    return this.#stored.keys();
  }

  stored(target: string): RouteSettings | undefined {
    return this.#stored.get(target);
  }

  apply(target: string, { pages, ...wanted }: WantedRouteSettings): Promise<Outcome<'applied'>> {
    return this.#inTurn(target, async () => {
      const set = { ...wanted, ...(pages && { pages: await this.#read(pages) }) };
      const next = Object.keys(set).length === 0 ? null : ({ schema: 'idunn.route-settings/v1', ...set } as const);
      if (isDeepStrictEqual(next, this.#stored.get(target) ?? null)) return ok('applied');
      const written = await this.#router.files.write(target, next);
      if (!written.ok) return written;
      if (next === null) this.#stored.delete(target);
      else this.#stored.set(target, next);
      const reloaded = this.#router.isUsed() ? await this.#router.driver.reloadSettings(target) : null;
      return reloaded?.ok === false ? reloaded : ok('applied');
    });
  }

  async #read(files: readonly ErrorPageFile[]): Promise<Record<string, string>> {
    const pages: Record<string, string> = {};
    for (const { name, release, path, digest } of files) {
      const bytes = await readFile(join(releaseDirectory(this.#releases, release), path)).catch(() => null);
      // I2: a page that differs from what was sealed is not served.
      if (bytes !== null && digestBytes(bytes) === digest) pages[name] = bytes.toString('base64');
    }
    return pages;
  }
}
