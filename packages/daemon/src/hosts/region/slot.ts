import { type HomePort, type Requester, WHOLE_FLEET } from '@idunn/authority';
import type { DeepReadonly, DoctorCheck, RegionAnswer } from '@idunn/client';
import { type AnyPlan, launchHas } from '@idunn/config';
import { type Digest, type Outcome, ok, type Refusal, refusal, refused, unless } from '@idunn/kernel';
import type { ReleaseService } from '@idunn/release';
import type { ApiReply } from '../../access/api/serve.ts';
import { admittedDossier } from '../../deploy/verify/dossier.ts';
import type { MemberRequest, MembershipSlot, RegionDeps, RegionMembership } from './membership.ts';

/** The region operations that the API exposes. */
export type RegionParts = Pick<RegionSlot, 'view' | 'look' | 'act' | 'fetchPrevious' | 'doctor'> &
  Partial<Pick<RegionSlot, 'forwarder' | 'buildStatusApi' | 'setMaintenance'>>;

type Progress = Parameters<ReleaseService['seal']>[2];

/** Retry interval for a region that cannot be opened, e.g. because a file is missing. */
const AGAIN_MS = 10_000;

/**
 * Holds the daemon's region membership, set at startup or by `idunn region join`. While it is empty, no claim is known,
 * so no regional service starts and no region code is loaded.
 */
export class RegionSlot implements MembershipSlot {
  readonly #deps: () => RegionDeps;
  readonly #listeners = new Set<(target: string) => void>();
  #membership: RegionMembership | null = null;
  #failure: Refusal | null = null;
  #changes: Promise<unknown> = Promise.resolve();
  #cancelRetry: () => void = () => undefined;
  #isStopped = false;

  readonly home: HomePort = {
    standing: (target) => this.#membership?.region.home.standing(target) ?? { kind: 'unclaimed' },
    announce: async (...request) => {
      const open = this.membership();
      return open.ok ? open.value.announce(...request) : open;
    },
    pin: async (target) => {
      const open = this.membership();
      return open.ok ? open.value.region.home.pin(target) : open;
    },
    others: async (only) => (await this.#membership?.others(only)) ?? new Map(),
    subscribe: (listener) => void this.#listeners.add(listener),
  };

  /** `deps` is lazy, because it includes the engine, and creating the engine needs `home`. */
  constructor(deps: () => RegionDeps) {
    this.#deps = deps;
  }

  membership(): Outcome<RegionMembership> {
    if (this.#membership !== null) return ok(this.#membership);
    return refused(this.#failure ?? refusal('region-missing', 'This machine is in no region.'));
  }

  get forwarder(): RegionMembership['forwarder'] | undefined {
    return this.#membership?.forwarder;
  }

  get buildStatusApi(): RegionMembership['buildStatusApi'] | undefined {
    return this.#membership?.buildStatusApi;
  }

  get setMaintenance(): RegionMembership['setMaintenance'] | undefined {
    return this.#membership?.setMaintenance;
  }

  /** Runs one change of the membership at a time. */
  inTurn<T>(change: () => Promise<T>): Promise<T> {
    const changed = this.#changes.then(change);
    this.#changes = changed.catch(() => undefined);
    return changed;
  }

  /** Opens the region that fleet.toml names, if any. Does not wait for the bucket. Call it inside `inTurn`. */
  async open(): Promise<void> {
    const deps = this.#deps();
    const settings = deps.context.fleet.last.fleet.region;
    this.#cancelRetry();
    if (this.#membership !== null || this.#isStopped) return;
    if (settings === undefined) return this.#fail(await this.#releaseRouter());
    const opened = await (await import('./wiring.ts')).wireRegion(deps, settings);
    if (!opened.ok) return this.#fail(opened.refusal);
    this.#failure = null;
    opened.value.region.home.subscribe((target) => this.#tell(target));
    await opened.value.start();
    this.#membership = opened.value;
    for (const target of deps.context.fleet.last.targets) this.#tell(target);
  }

  /** Called after the machine has left its region. Call it inside `inTurn`. */
  async close(): Promise<void> {
    await this.#membership?.stop();
    this.#membership = null;
    this.#fail(null);
  }

  /** Called when the daemon stops. Routers and copiers keep running. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelRetry();
    await this.#membership?.stop();
  }

  /** The region as this machine last read it, or `null` outside a region. */
  view(): DeepReadonly<RegionAnswer> | null {
    return this.#membership?.view() ?? null;
  }

  async look(): Promise<Outcome<DeepReadonly<RegionAnswer>>> {
    const open = this.membership();
    return open.ok ? ok(await open.value.look()) : open;
  }

  async act(request: MemberRequest, by: Requester, signal: AbortSignal): Promise<Outcome<ApiReply<'askRegion'>>> {
    return (await import('./actions.ts')).act(this.#deps(), this, request, by, signal);
  }

  async fetchPrevious(service: string, to: string | null): Promise<Outcome<unknown>> {
    const membership = this.#membership;
    return membership === null
      ? ok(null)
      : (await import('./rollback.ts')).fetchPrevious(this.#deps(), membership, service, to);
  }

  /**
   * Uploads a release's images while its deployment still has the time of a build. A failure is left to `announce`,
   * which tries again and reports it.
   */
  async sendImages(sealed: Digest, plan: AnyPlan, signal: AbortSignal, progress: Progress): Promise<void> {
    if (this.#membership === null || plan.region === undefined || !launchHas(plan.launch, 'keeps-images')) return;
    progress({ step: 'region', text: 'storing the images in the region’s bucket' });
    await unless(signal, this.#membership.packages.sendImages(plan, sealed)).catch(() => null);
  }

  async doctor(): Promise<readonly DoctorCheck[]> {
    if (this.#membership !== null) return (await import('./doctor.ts')).regionChecks(this.#deps(), this.#membership);
    const failure = this.#failure;
    return failure === null
      ? []
      : [{ check: 'region', verdict: 'bad', detail: failure.reason, remedy: failure.remedy }];
  }

  #releaseRouter(): Promise<Refusal | null> {
    const { drivers, context } = this.#deps();
    const runsHere = async (service: string): Promise<boolean> =>
      (await admittedDossier(context.store, service))?.plan.region !== undefined;
    return drivers.hosts.local.region.releaseStrayRouter(runsHere);
  }

  #tell(target: string): void {
    for (const listener of this.#listeners) listener(target);
  }

  #fail(failure: Refusal | null): void {
    const { engine, context } = this.#deps();
    this.#failure = failure;
    engine.reportRegion(failure === null ? [] : [{ subject: WHOLE_FLEET, code: failure.code, detail: failure.reason }]);
    if (failure === null) return;
    this.#cancelRetry = context.machine.timers.after(AGAIN_MS, () => {
      void this.inTurn(() => context.fleet.read().then(() => this.open()));
    });
  }
}
