import { type HomePort, type Requester, WHOLE_FLEET } from '@idunn/authority';
import type { DeepReadonly, DoctorCheck, RegionAnswer, RegionRequest } from '@idunn/client';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { admittedDossier } from '../verify/dossier.ts';
import type { MembershipSlot, RegionDeps, RegionMembership } from './membership.ts';
import { releaseStrayRouter } from './stray-router.ts';

/** What the API speaks for. */
export type RegionParts = Pick<RegionSlot, 'view' | 'look' | 'act' | 'doctor'>;

/** A region that cannot be opened, for a missing file perhaps, is tried again so often. */
const AGAIN_MS = 10_000;

/**
 * Where a daemon's region is put, at its start or by `idunn region join`. While it is empty no claim is known, so no
 * service of a region starts, and none of the region's code is loaded.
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
    announce: async (target, sealed) => {
      const open = this.membership();
      return open.ok ? open.value.region.home.announce(target, sealed) : open;
    },
    subscribe: (listener) => void this.#listeners.add(listener),
  };

  /** `means` is asked only after the engine, which needs `home`, was made. */
  constructor(deps: () => RegionDeps) {
    this.#deps = deps;
  }

  membership(): Outcome<RegionMembership> {
    if (this.#membership !== null) return ok(this.#membership);
    return refused(this.#failure ?? refusal('region-missing', 'This machine is in no region.'));
  }

  /** Runs one change of the membership at a time. */
  inTurn<T>(change: () => Promise<T>): Promise<T> {
    const changed = this.#changes.then(change);
    this.#changes = changed.catch(() => undefined);
    return changed;
  }

  /** Opens the region that fleet.toml names, if it names one. It waits for no bucket. Call it in turn. */
  async open(): Promise<void> {
    const deps = this.#deps();
    const settings = deps.context.fleet.last.fleet.region;
    this.#cancelRetry();
    if (this.#membership !== null || this.#isStopped) return;
    if (settings === undefined) return this.#fail(await this.#releaseRouter());
    const opened = await (await import('./compose.ts')).composeRegion(deps, settings);
    if (!opened.ok) return this.#fail(opened.refusal);
    this.#failure = null;
    opened.value.region.home.subscribe((target) => this.#tell(target));
    await opened.value.start();
    this.#membership = opened.value;
    for (const target of deps.context.fleet.last.targets) this.#tell(target);
  }

  /** The machine has left its region. Call it in turn. */
  async close(): Promise<void> {
    await this.#membership?.stop();
    this.#membership = null;
    this.#fail(null);
  }

  /** The daemon ends. Routers and copiers go on. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelRetry();
    await this.#membership?.stop();
  }

  /** From the local copy; `null` outside a region. */
  view(): DeepReadonly<RegionAnswer> | null {
    return this.#membership?.view() ?? null;
  }

  async look(): Promise<Outcome<DeepReadonly<RegionAnswer>>> {
    const open = this.membership();
    return open.ok ? ok(await open.value.look()) : open;
  }

  async act(request: RegionRequest, by: Requester, signal: AbortSignal): Promise<Outcome<unknown>> {
    return (await import('./actions.ts')).act(this.#deps(), this, request, by, signal);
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
    return releaseStrayRouter(drivers.router.region, runsHere);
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
