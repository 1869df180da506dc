import type { RouteContract } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import { writeDurably } from '@idunn/release';
import { readOwnIfThere } from '@idunn/system/files';

/** A site whose route should serve from its link. */
export interface RoutedSite {
  readonly target: string;
  readonly link: string;
  readonly route: RouteContract;
  readonly drainMs: number;
}

const SCHEMA = 'idunn.routed-sites/v1';

/** The sites that have a route. Written before the route changes, so that the next daemon can resume from it (I6). */
export class SiteRouteStore {
  readonly #file: string;
  readonly #turns = new Turns();
  #sites: ReadonlyMap<string, RoutedSite> | null = null;

  constructor(file: string) {
    this.#file = file;
  }

  read(): Outcome<ReadonlyMap<string, RoutedSite>> {
    try {
      this.#sites ??= parse(readOwnIfThere(this.#file));
      return ok(this.#sites);
    } catch (error) {
      return this.#unusable(error);
    }
  }

  /** `null` removes the target. */
  write(target: string, site: RoutedSite | null): Promise<Outcome<'written'>> {
    return this.#turns.take('', async () => {
      const before = this.read();
      if (!before.ok) return before;
      if (JSON.stringify(before.value.get(target) ?? null) === JSON.stringify(site)) return ok('written');
      const next = new Map(before.value);
      if (site === null) next.delete(target);
      else next.set(target, site);
      try {
        await writeDurably(this.#file, `${JSON.stringify({ schema: SCHEMA, sites: [...next.values()] })}\n`, 0o600);
      } catch (error) {
        return this.#unusable(error);
      }
      this.#sites = next;
      return ok('written');
    });
  }

  #unusable(error: unknown): Outcome<never> {
    return refused(refusal('site-routes-unusable', `${this.#file} cannot be used: ${messageOf(error)}.`));
  }
}

function parse(text: string | null): ReadonlyMap<string, RoutedSite> {
  if (text === null) return new Map();
  const { schema, sites } = JSON.parse(text) as { readonly schema: unknown; readonly sites: readonly RoutedSite[] };
  if (schema !== SCHEMA) throw new Error(`its schema is not ${SCHEMA}`);
  return new Map(sites.map((site) => [site.target, site]));
}
