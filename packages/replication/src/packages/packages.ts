import { basename, dirname } from 'node:path';
import { type AnyPlan, explicitWaits, parseBinding, withMoveHold } from '@idunn/config';
import { type Digest, findProgram, type Outcome, ok, within } from '@idunn/kernel';
import { FORMAT_4, type Needs, type Trouble } from '@idunn/region';
import { createLanes, rebased } from '@idunn/release';
import { type CarriedDataVersion, type LiveVersion, readCarried } from './carried.ts';
import { followCommit } from './commits.ts';
import { claimOf, isHome, orNotKept, type PackagesOptions } from './context.ts';
import { versionOfCopy } from './data-versions.ts';
import { carriesImages } from './encrypted.ts';
import { fetchManifest } from './fetch.ts';
import { checkPlanFitsFloor } from './floor.ts';
import { describeImages, downloadImages, uploadImages } from './images.ts';
import { installEarlier, installPackage } from './install.ts';
import { readInventory } from './inventory.ts';
import { architectureNeed, isEngineNeed, keptManifest, NEWER_IDUNN } from './manifest.ts';
import { packagedIn } from './packaged.ts';
import type { LocalPackage, RegionPackages } from './port.ts';
import type { RegionKey } from './region-key.ts';
import { changeKey, KEY_CHANGE, type Rekeyed } from './rekey.ts';
import { importSecrets, receiveSecrets } from './secrets.ts';
import { storePackage } from './store.ts';
import { type InTurn, LIST_MS, PackageKeeper } from './sync.ts';
import { liveVersions } from './versions.ts';

export interface PackageService extends RegionPackages {
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Exchanges secrets, certificates and the region key with the bucket now. */
  refresh(): Promise<void>;
  handOver(service: string): Promise<void>;
  /** Imports the newest secrets of a service that is arriving. Returns quickly, whether or not that succeeds. */
  takeOver(service: string): Promise<void>;
  /** The live version and the one before, on whichever machines they ran. */
  versions(service: string): Promise<readonly LiveVersion[]>;
  /** The version of the data that comes with a package, as the last home sent it. */
  dataVersion(service: string, release: Digest): Promise<CarriedDataVersion | undefined>;
  installEarlier(service: string, release: Digest): Promise<Outcome<LocalPackage>>;
  /** Uploads the images of a sealed release ahead of its package, which has only the time of a start. */
  sendImages(plan: AnyPlan, sealed: Digest): Promise<Outcome<unknown>>;
  troubles(): readonly Trouble[];
  /** Gives every member that has not left a new region key. */
  rekey(): Promise<Outcome<Rekeyed>>;
  /** Calls `listener` when the routers must switch to a new region key. */
  onRekey(listener: (key: RegionKey) => void): void;
}

/** How long a service that leaves or arrives waits for its last secrets to be stored or fetched. */
const LAST_SECRETS_MS = 2_000;

export function createPackages(options: PackagesOptions): PackageService {
  const { context } = options;
  const { state } = context.directories;
  const { clock, timers } = context.machine;
  const lanes = createLanes();
  const inTurn: InTurn = (service, work) => lanes(service, () => orNotKept(work));
  const keeper = new PackageKeeper(options, inTurn);

  /** Fetches and imports a service's secrets. If the fetch fails, the bundle on this machine is enough (I9). */
  async function takeSecrets(service: string): Promise<Outcome<unknown>> {
    const carried = await readCarried(state, service);
    const isOwnBundle = isHome(options, service) && carried?.bundle.stamp === claimOf(options, service)?.stamp;
    const received = isOwnBundle ? ok(null) : await receiveSecrets(options, service);
    return received.ok || carried !== null ? importSecrets(options, service) : received;
  }

  const local = (service: string, release: Digest): Promise<Outcome<LocalPackage>> =>
    inTurn(service, async () => {
      const installed = await installPackage(options, service, release);
      const followed = installed.ok ? await followCommit(options, installed.value.plan) : installed;
      const secrets = followed.ok ? await takeSecrets(service) : followed;
      return secrets.ok ? installed : secrets;
    });

  /** Fetches an installed package's image. Call it after the secrets have come, because a registry may need a login. */
  async function withImage(installed: Outcome<LocalPackage>, release: Digest): Promise<Outcome<LocalPackage>> {
    if (!installed.ok) return installed;
    const [{ plan }, sealed] = [installed.value, installed.value.release.release];
    const manifest = carriesImages(plan) ? await keptManifest(state, plan.target, release) : null;
    const fetched = await (manifest === null
      ? options.drivers.fetchImage(plan, sealed)
      : orNotKept(() => downloadImages(options, manifest, sealed)));
    return fetched.ok ? installed : fetched;
  }

  return {
    local,
    versions: (service) => liveVersions(options, service),
    async dataVersion(service, release) {
      // An older Idunn could not read an arrival with it.
      if ((options.floor?.() ?? 1) < FORMAT_4) return undefined;
      const sent = (await readCarried(state, service))?.bundle.dataVersions?.find((one) => one.package === release);
      return sent && versionOfCopy(sent, claimOf(options, service)?.source?.copy);
    },
    installEarlier: async (service, release) =>
      withImage(await inTurn(service, () => installEarlier(options, service, release)), release),
    async sendImages(plan, sealed) {
      const fits = checkPlanFitsFloor(plan, options.floor?.());
      const described = fits.ok ? await orNotKept(() => describeImages(options, plan, sealed)) : fits;
      return described.ok ? uploadImages(options, plan.target, described.value) : described;
    },
    store: (service, sealed) =>
      inTurn(service, () => {
        keeper.stored(service);
        return storePackage(options, service, sealed);
      }),
    async install(service, release) {
      const installed = await withImage(await local(service, release), release);
      return installed.ok ? ok('installed') : installed;
    },
    async storesOf(service) {
      const plan = (await readInventory(state, service)).held.find(({ isWhole }) => isWhole)?.plan;
      return plan?.region === undefined ? null : { state: plan.launch ? plan.state : null, region: plan.region, plan };
    },
    routeOf: (service, release) =>
      orNotKept(async () => {
        const localManifest = await keptManifest(state, service, release);
        const manifest =
          localManifest === null
            ? await inTurn(service, () => fetchManifest(options, service, release))
            : ok(localManifest);
        if (!manifest.ok) return manifest;
        if (localManifest === null) void keeper.lookAt(service);
        const route = rebased(manifest.value.plan.route, manifest.value.fleetRoot, context.fleet.last.fleet.root);
        const bound = parseBinding(manifest.value.binding, `${service}.toml`);
        const explicit = bound.ok ? explicitWaits(bound.value) : [];
        return ok(
          route &&
            withMoveHold(await packagedIn(context).route(service, route), explicit, carriesImages(manifest.value.plan)),
        );
      }),
    start: () => keeper.start(),
    stop: () => keeper.stop(),
    refresh: () => keeper.lookAtAll(),
    async handOver(service) {
      await within(timers, LAST_SECRETS_MS, keeper.lookAt(service));
    },
    async takeOver(service) {
      const taking = inTurn(service, () => takeSecrets(service));
      const taken = await within(timers, LAST_SECRETS_MS, taking);
      if (taken !== 'late' && taken.ok) return;
      const because = taken === 'late' ? 'the bucket is slow' : taken.refusal.reason;
      context.log.error({ part: 'packages', service, because }, 'starting with the secrets that this machine has');
    },
    troubles: keeper.troubles,
    onRekey: keeper.key.onRekey,
    async rekey() {
      // The routers switch only after every member has had time to list the bucket.
      const changed = await inTurn(KEY_CHANGE, () => changeKey(options, clock.wallMs() + LIST_MS + 5_000));
      if (changed.ok) await keeper.lookAtAll();
      return changed;
    },
  };
}

/** The needs that this machine lacks, but for the container engine's. A root daemon creates missing users itself. */
export function lacking({ interpreters, users }: Pick<Needs, 'interpreters' | 'users'>): readonly string[] {
  const isAvailable = (need: string): boolean =>
    [architectureNeed(process.arch), NEWER_IDUNN].includes(need) || findProgram(basename(need), dirname(need)) !== null;
  const programs = interpreters.filter((need) => !isEngineNeed(need));
  return [...programs.filter((need) => !isAvailable(need)), ...(process.geteuid?.() === 0 ? [] : users)];
}
