import { readdir } from 'node:fs/promises';
import type { HomePort } from '@idunn/authority';
import { isFromGit, PUSHED_ORIGIN } from '@idunn/config';
import { betterFirstHome, type Region } from '@idunn/region';
import { builtLast } from '../../deploy/verify/dossier.ts';
import type { RegionDeps } from './membership.ts';
import { tell } from './news.ts';

/**
 * Sends a new service to the member with the most room. Only this machine has its binding and secrets, so it is built
 * and proven here, and an ordinary move follows. If the daemon dies before it asks for the move, the service stays.
 */
export class FirstHomes {
  readonly #deps: RegionDeps;
  readonly #region: Region;
  /** The deployments under way, by target: whether nothing tied the service to this machine when each began. */
  readonly #begun = new Map<string, Promise<boolean>>();
  readonly stop: () => void;

  constructor(deps: RegionDeps, region: Region) {
    this.#deps = deps;
    this.#region = region;
    this.stop = deps.engine.subscribe(({ event, target }) => {
      if (event === 'outcome') this.#begun.delete(target);
      else if (event === 'phase' && !this.#begun.has(target))
        this.#begun.set(
          target,
          this.#isFree(target).catch(() => false),
        );
    });
  }

  readonly announce: HomePort['announce'] = async (service, ...release) => {
    const region = this.#region;
    const announced = await region.home.announce(service, ...release);
    if (!announced.ok || (await this.#begun.get(service)) !== true) return announced;
    this.#begun.set(service, Promise.resolve(false));
    const claim = region.claims().find((candidate) => candidate.service === service);
    const machine = claim === undefined ? null : betterFirstHome(claim, region.peers(), region.claims());
    if (machine !== null && (await region.move(service, machine)).ok) {
      await tell(this.#deps, { kind: 'region.move-asked', subject: service, body: { machine } });
    }
    return announced;
  };

  async #isFree(service: string): Promise<boolean> {
    const { fleet, store } = this.#deps.context;
    const binding = fleet.last.fleet.bindings.get(service)?.binding;
    if (binding?.region === undefined || this.#region.home.standing(service).kind !== 'unclaimed') return false;
    const { source, state } = binding;
    // A server stays where its app is about to be deployed.
    if (source.server !== undefined) return false;
    // Another machine could not deploy again from a repository that only this one has.
    if (isFromGit(source) && (source.origin === PUSHED_ORIGIN || source.origin.startsWith('/'))) return false;
    return (state === undefined || (await isEmpty(state.root))) && (await builtLast(store, service)) === null;
  }
}

const isEmpty = (directory: string): Promise<boolean> =>
  readdir(directory).then(
    (names) => names.every((name) => name === 'lost+found'),
    (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
  );
