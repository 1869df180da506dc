// The fleet's catalogues. Each is fetched when it is first needed, and then answers from its last list.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nearest } from '@idunn/client/words';
import { type CatalogueSettings, DEFAULT_CATALOGUE } from '@idunn/config';
import type { GitSource } from '@idunn/drivers';
import { visibleText } from '@idunn/init';
import { type Clock, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { AppList, CatalogueApp } from '@idunn/schemas';
import {
  type FetchedList,
  type FetchedTemplate,
  fetchCatalogue,
  isListOf,
  logoFile,
  readFetchedList,
} from './fetch.ts';
import { searchApps } from './search.ts';

const FRESH_MS = 24 * 3_600_000;
/** After a failure, requests start no other fetch in the background for this long. */
const RETRY_MS = 5 * 60_000;
const FETCH_LIMIT_MS = 5 * 60_000;
const SUGGESTIONS = 5;

export interface CatalogueDeps {
  readonly source: Pick<GitSource, 'readFolders'>;
  /** Reads fleet.toml again. */
  readonly settings: () => Promise<readonly CatalogueSettings[]>;
  readonly directory: string;
  readonly clock: Clock;
  /** Aborts when the daemon stops. */
  readonly stopped: AbortSignal;
}

export interface FoundTemplate extends FetchedTemplate {
  /** `CATALOGUE/NAME`. */
  readonly app: string;
  readonly catalogue: string;
  readonly origin: string;
  readonly commit: string;
}

interface CatalogueState {
  readonly settings: CatalogueSettings;
  list: FetchedList | null;
  failure: { readonly reason: string; readonly atMs: number } | null;
  fetching: Promise<void> | null;
}

export class Catalogues {
  readonly #deps: CatalogueDeps;
  /** By name. A state is replaced when its settings change. */
  readonly #states = new Map<string, { readonly key: string; readonly state: Promise<CatalogueState> }>();

  constructor(deps: CatalogueDeps) {
    this.#deps = deps;
  }

  async list(query: Parameters<typeof searchApps>[1] = {}): Promise<AppList> {
    const states = await this.#all();
    // A catalogue that is known to fail must not delay the list of the others.
    const hasAny = states.some(({ list }) => list !== null);
    await Promise.all(states.map((state) => this.#freshen(state, !hasAny || state.failure === null)));
    return listOf(states, query);
  }

  async refresh(): Promise<AppList> {
    const states = await this.#all();
    await Promise.all(states.map((state) => this.#fetch(state)));
    return listOf(states, {});
  }

  /** Fetches a catalogue that fleet.toml does not name yet. Once it does, that list is used. */
  async tryOut(settings: CatalogueSettings): Promise<Outcome<unknown>> {
    const state: CatalogueState = { settings, list: null, failure: null, fetching: null };
    await this.#fetch(state);
    this.#states.delete(settings.name);
    const remedy = 'Check the address. For a private repository, give an access token that may read it.';
    return state.failure ? refused(refusal('catalogue-unavailable', state.failure.reason, { remedy })) : ok(null);
  }

  /** Finds `CATALOGUE/NAME`, or `NAME` in the first catalogue that has it. */
  async find(app: string): Promise<Outcome<FoundTemplate>> {
    const [name = '', catalogue] = app
      .toLowerCase()
      .split(/\/(.*)/s, 2)
      .toReversed();
    const states = await this.#all();
    for (const state of states.filter(({ settings }) => settings.name === (catalogue ?? settings.name))) {
      await this.#freshen(state, true);
      const { list, settings, failure } = state;
      // Do not go on to the next catalogue, whose app of that name would be another one.
      if (list === null) {
        const reason = `The catalogue ${settings.name} could not be fetched. ${failure?.reason}`;
        return refused(refusal('catalogue-unavailable', reason));
      }
      const found = list.templates.find((one) => one.name.toLowerCase() === name);
      if (found === undefined) continue;
      const { origin, commit } = list;
      return ok({ ...found, app: `${settings.name}/${found.name}`, catalogue: settings.name, origin, commit });
    }
    const similar = appsLike(states, name).slice(0, SUGGESTIONS);
    const ids = similar.map(({ id }) => id).join(', ');
    const more = ids ? { remedy: `Choose one of ${ids}. For a new app, run idunn catalogue search --refresh.` } : {};
    return refused(refusal('app-unknown', `No catalogue has the app ${visibleText(app)}.`, more));
  }

  async logo(app: string): Promise<Outcome<string>> {
    const found = await this.find(app);
    if (!found.ok) return found;
    const { logo, catalogue } = found.value;
    const bytes = logo && (await readFile(logoFile(join(this.#deps.directory, catalogue), logo.id)).catch(() => null));
    if (logo === null || bytes === null) return refused(refusal('app-unknown', `${found.value.app} has no logo.`));
    return ok(`data:${logo.type};base64,${bytes.toString('base64')}`);
  }

  async #all(): Promise<readonly CatalogueState[]> {
    const load = async (settings: CatalogueSettings): Promise<CatalogueState> => {
      const list = await readFetchedList(join(this.#deps.directory, settings.name));
      return { settings, list: list && isListOf(list, settings) ? list : null, failure: null, fetching: null };
    };
    const stateOf = (settings: CatalogueSettings): Promise<CatalogueState> => {
      const [key, known] = [JSON.stringify(settings), this.#states.get(settings.name)];
      const entry = known?.key === key ? known : { key, state: load(settings) };
      this.#states.set(settings.name, entry);
      return entry.state;
    };
    return Promise.all((await this.#deps.settings()).map(stateOf));
  }

  /** Waits for a fetch only if there is no list yet. An old list is renewed in the background. */
  async #freshen(state: CatalogueState, mayWait: boolean): Promise<void> {
    const { list, failure } = state;
    if (list === null && mayWait) return this.#fetch(state);
    const isOlder = (since: { readonly atMs: number } | null, ms: number): boolean =>
      since === null || Math.abs(this.#deps.clock.wallMs() - since.atMs) >= ms;
    if (isOlder(list, FRESH_MS) && isOlder(failure, RETRY_MS)) void this.#fetch(state);
  }

  /** Requests share one fetch, so the end of a request does not stop it. Never rejects. */
  #fetch(state: CatalogueState): Promise<void> {
    const { source, clock, stopped } = this.#deps;
    const run = async (): Promise<void> => {
      const { settings, list: last } = state;
      const [directory, overdue] = [join(this.#deps.directory, settings.name), AbortSignal.timeout(FETCH_LIMIT_MS)];
      const fetch = { source, settings, directory, last, atMs: clock.wallMs() };
      const fetched = await fetchCatalogue(fetch, AbortSignal.any([stopped, overdue])).catch((error: unknown) =>
        refused(refusal('catalogue-unavailable', `${messageOf(error)}.`)),
      );
      if (fetched.ok) state.list = fetched.value;
      const tooSlow = overdue.aborted && `${settings.origin} took more than ${FETCH_LIMIT_MS / 60_000} minutes.`;
      state.failure = fetched.ok
        ? null
        : { reason: tooSlow || visibleText(fetched.refusal.reason), atMs: clock.wallMs() };
      state.fetching = null;
    };
    state.fetching ??= run();
    return state.fetching;
  }
}

function appOf(catalogue: string, template: FetchedTemplate): CatalogueApp {
  const { logo, text: _text, ...head } = template;
  return { id: `${catalogue}/${head.name}`, catalogue, ...head, hasLogo: logo !== null };
}

/** The apps that a search for the name finds, or else those with the name that was probably meant. */
function appsLike(states: readonly CatalogueState[], name: string): CatalogueApp[] {
  const { apps } = listOf(states, {});
  const found = searchApps(apps, { search: name });
  if (found.length > 0) return found;
  const names = apps.map((app) => app.name.toLowerCase());
  const meant = nearest(name, names);
  return apps.filter((app) => app.name.toLowerCase() === meant);
}

function listOf(states: readonly CatalogueState[], query: Parameters<typeof searchApps>[1]): AppList {
  const apps = states.flatMap(({ settings: { name: catalogue }, list }) =>
    (list?.templates ?? []).map((template) => appOf(catalogue, template)),
  );
  return {
    schema: 'idunn.apps/v1',
    catalogues: states.map(({ settings: { name, origin }, list, failure }) => ({
      name,
      origin,
      credit:
        origin === DEFAULT_CATALOGUE.origin
          ? 'Templates by Coolify’s contributors, from github.com/coollabsio/coolify, under the Apache License 2.0.'
          : `Templates from ${origin}.`,
      commit: list?.commit ?? null,
      fetchedAt: list && new Date(list.atMs).toISOString(),
      failure: failure?.reason ?? null,
    })),
    categories: [...new Set(apps.flatMap(({ category }) => category ?? []))].toSorted(),
    apps: searchApps(apps, query),
  };
}
