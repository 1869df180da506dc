import type { HomeStanding } from '@idunn/authority';
import { canonicalJson } from '@idunn/kernel';
import { decideService } from '../../decisions/decide-service.ts';
import type { Idle } from '../../decisions/service/action.ts';
import { known, type ServiceEvidence } from '../../decisions/service/evidence.ts';
import { isDeposed, liveTenure, standingOf } from '../../decisions/service/may-run.ts';
import { readEveryMs } from '../../decisions/service/reading.ts';
import { edgeOf, followedOf } from '../../decisions/service/report.ts';
import { servedHere } from '../../decisions/service/site.ts';
import type { Cut } from '../../model/beat.ts';
import type { Claim } from '../../model/claim.ts';
import type { Tenure } from '../../model/tenure.ts';
import type { ClaimsContext } from './context.ts';
import { CutTimer } from './cut-timer.ts';
import { EdgeKeeper } from './edge-reconciler.ts';
import { unpin } from './pin.ts';
import { ServiceState } from './service-state.ts';

const UNSURE_READ_MS = 250;
/** More actions than this without a pause indicate a bug, which must not starve the daemon. */
const ACTIONS_IN_A_ROW = 100;

/** Drives one service on this machine: reads, decides and acts, one action at a time. */
export class ServiceActor {
  readonly state: ServiceState;
  trouble: Idle['trouble'];
  cut: Cut | null = null;
  readonly #context: ClaimsContext;
  readonly #service: string;
  readonly #edge: EdgeKeeper;
  #workQueue: Promise<unknown> = Promise.resolve();
  #isQueued = false;
  #fencedStamp: number | null = null;
  #standing = '';
  #progress = '';
  #timer: { readonly atMs: number; readonly cancel: () => void } | null = null;
  #readAtMs = Number.NEGATIVE_INFINITY;
  #readySinceMs: number | null = null;
  #cutTimer: CutTimer | null = null;

  constructor(context: ClaimsContext, service: string, tenure: Tenure | null) {
    this.#context = context;
    this.#service = service;
    this.#edge = new EdgeKeeper(context.ports.traffic, service);
    this.state = new ServiceState(context, service, tenure, () => this.wake());
  }

  standing(): HomeStanding {
    return standingOf(this.state.evidence());
  }

  /**
   * Call this when something may have changed. It updates the routing and the permission to start, and schedules the
   * claim's next read, without waiting for a running action.
   */
  wake(): void {
    if (this.#context.isStopped()) return;
    this.#publish(this.state.evidence());
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.inTurn(() => this.#drive()).catch((fault: unknown) => {
      this.trouble = { code: 'engine-fault', detail: `The region's engine failed: ${String(fault)}.` };
    });
  }

  /** Runs `work` while no action is running. */
  inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#workQueue.then(work);
    this.#workQueue = result.catch(() => undefined);
    return result;
  }

  stop(): void {
    this.#timer?.cancel();
  }

  async #drive(): Promise<void> {
    const { ports } = this.#context;
    this.#isQueued = false;
    for (let count = 0; count < ACTIONS_IN_A_ROW; count += 1) {
      await this.state.look();
      if (this.#context.isStopped()) return;
      const evidence = { ...this.state.evidence(), freshId: ports.ids.fresh('write') };
      const { version } = this.state.view;
      const decision = decideService(evidence);
      this.#publish(evidence);
      this.trouble = decision.kind === 'idle' ? decision.trouble : undefined;
      if (decision.kind === 'idle') return;
      // The router must know of the move before it loses or gains a member.
      if (['leave', 'arrive', 'drop-site'].includes(decision.kind)) await this.#edge.keep(undefined);
      if (decision.kind === 'leave' && evidence.tenure?.phase === 'leaving') {
        await ports.packages.handOver?.(this.#service);
        this.#cutTimer = new CutTimer(evidence.tenure.claim.stamp, ports.clock.monotonicMs());
      }
      if (decision.kind === 'unpin') await unpin(this.#context, this.state, this.#service);
      else await this.state.act(decision, version);
    }
  }

  #publish(evidence: ServiceEvidence): void {
    const claim = known(evidence.claim);
    const standing = canonicalJson(standingOf(evidence));
    if (standing !== this.#standing) {
      this.#standing = standing;
      this.#context.standingChanged(this.#service);
    }

    this.#fenceAtOnce(evidence);
    if (evidence.sending !== null && claim !== null && claim.next !== null)
      this.#context.ports.copies.hasten?.(this.#service);
    const [edge, site] = claim === null ? [] : [edgeOf(claim, evidence.peers), servedHere(evidence, claim)];
    void this.#edge.keep(edge && site ? { ...edge, site } : edge);
    if (claim !== null) void this.#timeCut(claim);
    this.#schedule(evidence);
    this.#context.reportChanged();
    if (claim !== null && evidence.siblings !== undefined) this.#wakeSiblings(evidence, claim);
  }

  /** The services of a set wait for each other while requests are held, so each step wakes the others at once. */
  #wakeSiblings({ tenure, local, memory }: ServiceEvidence, claim: Claim): void {
    const progress = [claim.write, tenure?.phase, known(local)?.state, Object.keys(memory.failed)].join();
    if (progress === this.#progress) return;
    this.#progress = progress;
    for (const sibling of this.#context.siblingsOf(claim)) sibling.wake();
  }

  /** A home that lost its claim stops its program at once, before any queued action or record write. */
  #fenceAtOnce(evidence: ServiceEvidence): void {
    const live = liveTenure(evidence);
    if (live === null || live.claim.stamp === this.#fencedStamp || !isDeposed(evidence, live)) return;
    this.#fencedStamp = live.claim.stamp;
    const tryAgain = (): void => {
      this.#fencedStamp = null;
    };
    this.#context.ports.services.leave(this.#service).then((left) => left.ok || tryAgain(), tryAgain);
  }

  /** Once a move away from this machine is over, records how long it interrupted the service. */
  async #timeCut(claim: Claim): Promise<void> {
    const { clock, services } = this.#context.ports;
    const cutTimer = this.#cutTimer;
    const cutMs = cutTimer?.read(claim, clock.monotonicMs()) ?? null;
    if (cutTimer === null || cutMs === null) return;
    this.#cutTimer = null;
    const counts = await services.switchReport(this.#service).catch(() => null);
    const { held, failed } = counts?.kind === 'seen' ? counts.value : { held: null, failed: null };
    this.cut = { service: this.#service, stamp: cutTimer.stamp, cutMs, held, failed };
    this.#context.reportChanged();
  }

  /** One timer covers both the next read of the claim and the end of a backoff. */
  #schedule(evidence: ServiceEvidence): void {
    const { clock, timers } = this.#context.ports;
    const nowMs = clock.monotonicMs();
    this.#readySinceMs = followedOf(evidence)?.state === 'ready' ? (this.#readySinceMs ?? nowMs) : null;
    const wantedEveryMs = readEveryMs(evidence, nowMs - (this.#readySinceMs ?? nowMs)) ?? Number.POSITIVE_INFINITY;
    const everyMs = this.state.view.isUnsure ? Math.min(wantedEveryMs, UNSURE_READ_MS) : wantedEveryMs;
    if (everyMs < Number.POSITIVE_INFINITY && nowMs >= this.#readAtMs + everyMs) {
      this.#readAtMs = nowMs;
      this.state.view.read().catch(() => undefined);
    }

    const readInMs = everyMs < Number.POSITIVE_INFINITY ? this.#readAtMs + everyMs - nowMs : everyMs;
    const atMs = nowMs + Math.max(1, Math.min(readInMs, this.state.restEndsInMs() ?? Number.POSITIVE_INFINITY));
    // Keep the running timer if it fires soon enough.
    if (atMs >= (this.#timer?.atMs ?? Number.POSITIVE_INFINITY)) return;
    this.#timer?.cancel();
    const cancel = timers.after(atMs - nowMs, () => {
      this.#timer = null;
      this.wake();
    });
    this.#timer = { atMs, cancel };
  }
}
