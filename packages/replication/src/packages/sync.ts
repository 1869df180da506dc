import { PUSHED_ORIGIN } from '@idunn/config';
import { Loop, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Trouble } from '@idunn/region';
import { isEdited, lastManifest, placeBinding, placeRelatedBinding } from './binding.ts';
import { readCarried, SECRETS_PREFIX } from './carried.ts';
import { placeCertificates } from './certificates.ts';
import { cleanBucket, collectPackages, forgetService } from './collect.ts';
import { downloadCommit, uploadCommit } from './commits.ts';
import { claimOf, isHome, type PackagesOptions } from './context.ts';
import { carriesImages, keyName } from './encrypted.ts';
import { readInventory } from './inventory.ts';
import { KeyWatch } from './key-watch.ts';
import { readRegionKey } from './region-key.ts';
import { KEY_CHANGE } from './rekey.ts';
import { importSecrets, isPublished, publishSecrets, receiveSecrets } from './secrets.ts';
import { uploadPackage } from './store.ts';

/** A home checks the secrets of its services on every fifth tick. */
const TICK_MS = 1_000;
const LOOK_TICKS = 5;
/** How often the bucket is listed for secrets that other machines have sealed. */
export const LIST_MS = 20_000;
const COMMITS_MS = 300_000;
const CLEAN_MS = 6 * 3_600_000;
/** Grace period before cleanup. A deployment stores its package before it reactivates a removed service's claim. */
const STORED_LATELY_MS = 600_000;

export type InTurn = <T>(service: string, work: () => Promise<Outcome<T>>) => Promise<Outcome<T>>;

/** Keeps the secrets, certificates and region key of this machine in step with the bucket, and collects packages. */
export class PackageKeeper {
  readonly key: KeyWatch;
  readonly #options: PackagesOptions;
  readonly #inTurn: InTurn;
  readonly #troubles = new Map<string, Trouble>();
  /** When each task last ran, by task name, on this machine's monotonic clock. */
  readonly #doneMs = new Map<string, number>();
  /** The checks in progress, by service. A check that waits for a download delays no other. */
  readonly #checks = new Map<string, Promise<unknown>>();
  /** How the last exchange of each service's live commit went. */
  readonly #commits = new Map<string, { readonly commit: string; readonly outcome: Outcome<unknown> }>();
  /** By service: the name of a region key, followed by the package that the bucket is known to have under it. */
  readonly #encrypted = new Map<string, string>();
  #ticks = 0;
  readonly #loop: Loop;
  #stopped = false;

  constructor(options: PackagesOptions, inTurn: InTurn) {
    this.key = new KeyWatch(options);
    this.#options = options;
    this.#inTurn = inTurn;
    this.#loop = new Loop(options.context.machine, async () => {
      await this.#tick().catch((err: unknown) => options.context.log.error({ part: 'packages', err }, 'a look failed'));
      return TICK_MS;
    });
  }

  async start(): Promise<void> {
    await this.key.start();
    this.#loop.within(TICK_MS);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#loop.end();
  }

  troubles = (): readonly Trouble[] => [...this.#troubles.values()];

  stored(service: string): void {
    this.#doneMs.set(`store ${service}`, this.#options.context.machine.clock.monotonicMs());
  }

  /** Lists the bucket and checks every service now. Resolves when done. */
  async lookAtAll(): Promise<void> {
    await Promise.all(this.#checks.values());
    const versions = await this.#list();
    this.key.tellIfDue();
    await Promise.all(this.#options.claims().map(({ service }) => this.#startCheck(service, versions)));
  }

  /**
   * Waits for a running check and then checks again, because that check may have read the secrets before their last
   * change.
   */
  async lookAt(service: string): Promise<void> {
    await this.#checks.get(service);
    await this.#startCheck(service, null);
  }

  async #tick(): Promise<void> {
    await this.#options.afterCuts?.(TICK_MS);
    const versions = this.#isDue('list', LIST_MS) ? await this.#list() : null;
    const isRound = this.#ticks++ % LOOK_TICKS === 0;
    this.key.tellIfDue();
    for (const { service } of this.#options.claims()) {
      if (versions !== null || (isRound && isHome(this.#options, service))) void this.#startCheck(service, versions);
    }
  }

  #isDue(what: string, everyMs: number): boolean {
    const isDue = this.#sinceMs(what) >= everyMs;
    if (isDue) this.#doneMs.set(what, this.#options.context.machine.clock.monotonicMs());
    return isDue;
  }

  #sinceMs(what: string): number {
    return this.#options.context.machine.clock.monotonicMs() - (this.#doneMs.get(what) ?? -Infinity);
  }

  /** The version tag of every sealed object, or `null` while the bucket is unreachable. */
  async #list(): Promise<ReadonlyMap<string, string> | null> {
    const listed = await this.#options.bucket.list(SECRETS_PREFIX);
    if (listed.kind !== 'seen') return null;
    const versions = new Map(listed.value.map(({ key, version }) => [key, version]));
    const changed = versions.get(KEY_CHANGE);
    if (changed !== undefined) await this.#inTurn(KEY_CHANGE, async () => ok(await this.key.listed(changed)));
    return versions;
  }

  #startCheck(service: string, versions: ReadonlyMap<string, string> | null): Promise<unknown> {
    const running = this.#checks.get(service);
    if (running !== undefined) return running;
    const look = this.#inTurn(service, () =>
      this.#stopped ? Promise.resolve(ok(null)) : this.#syncService(service, versions),
    )
      .then((outcome) => this.#recordTrouble(service, outcome))
      .catch((err: unknown) => this.#options.context.log.error({ part: 'packages', err, service }, 'a look failed'))
      .finally(() => this.#checks.delete(service));
    this.#checks.set(service, look);
    return look;
  }

  #recordTrouble(service: string, outcome: Outcome<unknown>): void {
    // An unreachable bucket is reported once, for the whole machine.
    if (outcome.ok || outcome.refusal.code === 'bucket-unreachable') this.#troubles.delete(service);
    else this.#troubles.set(service, { subject: service, code: outcome.refusal.code, detail: outcome.refusal.reason });
  }

  /** Does one check of a service. `versions` is `null` without a fresh listing, and the clean-ups are then skipped. */
  async #syncService(service: string, versions: ReadonlyMap<string, string> | null): Promise<Outcome<unknown>> {
    const options = this.#options;
    const { state } = options.context.directories;
    const isRemoved = claimOf(options, service)?.wanted === 'removed';
    if (isRemoved && this.#sinceMs(`store ${service}`) < STORED_LATELY_MS) return ok(null);
    if (versions !== null && this.#isDue(`clean ${service}`, CLEAN_MS)) await cleanBucket(options, service);
    if (isRemoved) return forgetService(options, service);

    await placeRelatedBinding(options, service);
    const carriedBefore = await readCarried(state, service);
    const version = (versions === null ? carriedBefore?.version : versions.get(SECRETS_PREFIX + service)) ?? null;
    const exchanged = await this.#exchangeSecrets(service, version, carriedBefore?.version ?? null);
    const carried = await readCarried(state, service);
    if (carried !== null) await placeCertificates(options, service, carried);
    if (versions !== null) await collectPackages(options, service);
    const renewed = exchanged.ok && versions !== null ? await this.#encryptAgain(service) : exchanged;
    if (versions !== null) await this.#exchangeCommit(service);

    const checked = renewed.ok ? await this.#checkBinding(service) : renewed;
    // Report the first failure: of the secrets, then of the binding, then of the last exchange of the commit.
    return checked.ok ? (this.#commits.get(service)?.outcome ?? checked) : checked;
  }

  /** The home uploads an encrypted package again after a rekey, because a member that joins later lacks the old key. */
  async #encryptAgain(service: string): Promise<Outcome<unknown>> {
    const options = this.#options;
    const { state } = options.context.directories;
    const live = (await readInventory(state, service)).held.find(
      (one) => one.package === claimOf(options, service)?.release,
    );
    if (live?.releases[0] === undefined || !carriesImages(live.plan) || !isHome(options, service)) return ok(null);
    const key = await readRegionKey(state);
    if (!key.ok || this.#encrypted.get(service) === keyName(key.value) + live.package) return key;
    const committed = await uploadCommit(options, live.plan);
    const uploaded = committed.ok ? await uploadPackage(options, service, live.package, live.releases[0]) : committed;
    if (!uploaded.ok) return uploaded;
    if (this.#encrypted.get(service)?.startsWith(keyName(key.value)) === false) this.#doneMs.delete(`clean ${service}`);
    this.#encrypted.set(service, keyName(key.value) + live.package);
    return uploaded;
  }

  /**
   * Uploads or downloads the live commit if it is missing. An earlier download may have failed, or an older Idunn may
   * have stored the package without its commit.
   */
  async #exchangeCommit(service: string): Promise<void> {
    const options = this.#options;
    const { held } = await readInventory(options.context.directories.state, service);
    const plan = held.find((entry) => entry.package === claimOf(options, service)?.release)?.plan;
    if (plan === undefined) return void this.#commits.delete(service);
    const { commit, origin } = plan.source;
    if (!this.#isDue(`commit ${service}`, COMMITS_MS) && this.#commits.get(service)?.commit === commit) return;
    const uploaded = await uploadCommit(options, plan);
    // The home downloads only pushed commits, because it may read any other commit from its own directory.
    const isNeeded = origin === PUSHED_ORIGIN || !isHome(options, service);
    const outcome = uploaded.ok && isNeeded ? await downloadCommit(options, plan) : uploaded;
    this.#commits.set(service, { commit, outcome });
  }

  async #exchangeSecrets(
    service: string,
    version: string | null,
    localVersion: string | null,
  ): Promise<Outcome<unknown>> {
    const options = this.#options;
    if (isHome(options, service)) {
      return (await isPublished(options, service, version)) ? ok(null) : publishSecrets(options, service, null);
    }
    const received = version === localVersion ? ok(null) : await receiveSecrets(options, service);
    // A standby imports at once, because its start does not wait for a slow bucket.
    const isStandby = options.context.fleet.last.fleet.bindings.get(service)?.binding.region !== undefined;
    return received.ok && isStandby ? importSecrets(options, service) : received;
  }

  /**
   * Reports an edited binding, because the edit would be a surprise after a move to this machine. On the home an edit
   * is normal: it is the next deployment.
   */
  async #checkBinding(service: string): Promise<Outcome<unknown>> {
    const { context } = this.#options;
    const manifest = await lastManifest(this.#options, service);
    if (manifest === null || isHome(this.#options, service)) return ok(null);
    const placed = await placeBinding(this.#options, manifest, 'if-missing');
    const file = context.fleet.last.fleet.bindings.get(service)?.document.file ?? `The binding of ${service}`;
    if (!placed.ok || !(await isEdited(context, service))) return placed;
    return refused(refusal('binding-differs', `${file} is in no package of ${service}, so it is not replaced.`));
  }
}
