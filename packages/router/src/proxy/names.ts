import { placesOf } from '../model/place.ts';
import { Paths } from './paths.ts';
import type { LiveRoute } from './route.ts';
import type { LiveWebsite } from './website.ts';

/** The routes of one address. Their websites are told apart by the names that they serve there now. */
export class Names {
  readonly #text: string;
  readonly #routes = new Set<LiveRoute>();
  #index: ReadonlyMap<string, Paths> | null = null;

  constructor(text: string) {
    this.#text = text;
  }

  get size(): number {
    return this.#routes.size;
  }

  /** The target that all routes here belong to, if there is one. */
  get onlyTarget(): string | undefined {
    const [target, ...others] = new Set(Array.from(this.#routes, (route) => route.target));
    return others.length === 0 ? target : undefined;
  }

  has(route: LiveRoute): boolean {
    return this.#routes.has(route);
  }

  add(route: LiveRoute): void {
    this.#routes.add(route);
    this.#index = null;
  }

  delete(route: LiveRoute): void {
    this.#routes.delete(route);
    this.#index = null;
  }

  /** Call this when one of the routes changes what it serves. */
  changed(): void {
    this.#index = null;
  }

  /** Any website that is served at this address. */
  get first(): LiveWebsite | undefined {
    return (this.#served.get('') ?? this.#served.values().next().value)?.main;
  }

  /** The website that represents this name when the path is not known. */
  find(name: string): LiveWebsite | undefined {
    return this.pathsOf(name)?.main;
  }

  /**
   * The websites for this name: an exact match, then a `*.` wildcard for its first label, then those without names.
   * Returns `undefined` if none matches.
   */
  pathsOf(name: string): Paths | undefined {
    const index = this.#served;
    const nameless = index.get('');
    if (nameless !== undefined && index.size === 1) return nameless;
    return index.get(name) ?? index.get(name.replace(/^[^.]*/, '*')) ?? nameless;
  }

  get #served(): ReadonlyMap<string, Paths> {
    if (this.#index !== null) return this.#index;
    const index = new Map<string, Paths>();
    for (const route of this.#routes) {
      for (const place of placesOf(route.contract)) {
        const website = route.website(place.website);
        if (place.text !== this.#text || website === undefined) continue;
        for (const name of place.names.length === 0 ? [''] : place.names) {
          const paths = index.get(name) ?? new Paths(website);
          paths.add(website, place.prefixes);
          index.set(name, paths);
        }
      }
    }
    this.#index = index;
    return index;
  }
}
