import type { Clock, Timers } from '@idunn/kernel';
import { LATE_MS, type MachineEvidence, ROUND_TRIP_EVERY_MS } from '../../model/machine-evidence.ts';
import { type MachineLink, MachineSilent } from '../../ports/machine-link.ts';

/** A silence of this length is an incident. */
export const SILENT_INCIDENT_MS = 60_000;
/** Maximum number of past silences that are kept. */
const SILENCES_LIMIT = 4_096;
/** A timer this late shows that the daemon itself was stalled. */
const STALL_MS = 250;

interface Owner {
  readonly isCluster?: boolean;
  /** True while a transaction is running on the machine. */
  isAtWork(): boolean;
  /** `anew`: the machine has reconnected, and events and replies may have been lost. */
  changed(anew: boolean): void;
}

/**
 * Tracks whether another machine responds. The link takes seconds to notice a disconnect, during which deadlines would
 * keep running. So while anything waits for the machine, this class requests round trips, and a late one also counts as
 * silence (I10).
 */
export class MachineLiveness {
  evidence: MachineEvidence;
  readonly #link: MachineLink;
  readonly #ports: { readonly clock: Clock; readonly timers: Timers };
  readonly #owner: Owner;
  /** The reject function of each pending read. */
  readonly #readings = new Set<(silent: MachineSilent) => void>();
  /** The round trip that is due or under way. */
  #asking: { cancel(): void } | null = null;
  #cancelIncident: (() => void) | null = null;
  /** When the machine last counted as responsive, or `null` while it still does. */
  #unheardSinceMs: number | null = 0;
  #wasSlow = false;
  #hasMissed = false;
  #isStopped = false;

  constructor(
    name: string,
    link: MachineLink,
    ports: { readonly clock: Clock; readonly timers: Timers },
    owner: Owner,
  ) {
    this.#link = link;
    this.#ports = ports;
    this.#owner = owner;
    const kind = owner.isCluster === true && ({ isCluster: true } as const);
    this.evidence = { name, ...kind, standing: 'silent', bootId: null, sinceMs: 0, attachedAtMs: 0, silences: [] };
    this.#takeStanding();
    link.onStanding(() => {
      if (this.#isStopped) return;
      this.#takeStanding();
      owner.changed(this.isResponsive);
    });
  }

  get isResponsive(): boolean {
    return this.evidence.standing === 'attached';
  }

  /** Returns the result of a read, or throws `MachineSilent` as soon as the machine counts as silent. */
  async read<T>(ask: () => Promise<T>): Promise<T> {
    if (!this.isResponsive || this.#isStopped) throw new MachineSilent(this.evidence.name);
    const { promise, reject } = Promise.withResolvers<never>();
    this.#readings.add(reject);
    this.watch();
    try {
      return await Promise.race([ask(), promise]);
    } finally {
      this.#readings.delete(reject);
    }
  }

  /**
   * Called when a call throws `MachineSilent`. Blocks further calls until the next round trip, so that no caller spins.
   */
  missed(): void {
    if (this.#isStopped) return;
    this.#hasMissed = true;
    if (this.isResponsive) this.#become({ standing: 'late' });
    this.watch();
    this.#owner.changed(false);
  }

  /** Asks for round trips for as long as something waits for the machine. */
  watch(): void {
    const { standing } = this.evidence;
    if (this.#asking !== null || this.#isStopped || (standing !== 'attached' && standing !== 'late')) return;
    const cancel = this.#ports.timers.after(ROUND_TRIP_EVERY_MS, () => {
      this.#asking = null;
      if (!this.isResponsive || this.#readings.size > 0 || this.#owner.isAtWork()) void this.#roundTrip();
    });
    this.#asking = { cancel };
  }

  stop(): void {
    this.#isStopped = true;
    this.#asking?.cancel();
    this.#cancelIncident?.();
    this.#endReadings();
  }

  async #roundTrip(): Promise<void> {
    const { clock, timers } = this.#ports;
    const askedAtMs = clock.monotonicMs();
    const patienceMs = this.#wasSlow ? 2 * LATE_MS : LATE_MS;
    const awaitAnswer = (sinceMs: number): (() => void) =>
      timers.after(patienceMs, () => {
        const nowMs = clock.monotonicMs();
        if (nowMs - sinceMs > patienceMs + STALL_MS) asking.cancel = awaitAnswer(nowMs);
        else if (this.isResponsive) {
          this.#become({ standing: 'late' });
          this.#owner.changed(false);
        }
      });
    const asking = { cancel: awaitAnswer(askedAtMs) };
    this.#asking = asking;
    const isAnswered = await this.#link.roundTrip().then(
      () => true,
      () => false,
    );
    if (this.#asking !== asking || this.#isStopped) return;
    asking.cancel();
    this.#asking = null;
    if (!isAnswered) return this.missed();
    this.#wasSlow = clock.monotonicMs() - askedAtMs > LATE_MS / 2;
    this.watch();
    if (this.isResponsive) return;
    const anew = this.#hasMissed;
    this.#hasMissed = false;
    this.#become({ standing: 'attached' });
    this.#owner.changed(anew);
  }

  #takeStanding(): void {
    const standing = this.#link.standing();
    this.#asking?.cancel();
    this.#asking = null;
    this.#hasMissed = false;
    // Abort the reads of the previous session, so that their callers repeat them.
    this.#endReadings();
    if (standing.kind === 'attached') {
      this.#become({ standing: 'attached', bootId: standing.bootId, attachedAtMs: this.#ports.clock.monotonicMs() });
    } else if (standing.kind === 'silent') {
      const { invited, sinceMs, because } = standing;
      this.#become({ standing: invited ? 'invited' : 'silent', sinceMs, because });
    } else this.#become({ standing: standing.destroyed ? 'destroyed' : 'removed' });
  }

  #become(change: Partial<MachineEvidence>): void {
    const { clock, timers } = this.#ports;
    const nowMs = clock.monotonicMs();
    const fromMs = this.#unheardSinceMs ?? nowMs;
    const over = change.standing === 'attached' ? [{ fromMs, untilMs: nowMs, isNew: 'bootId' in change }] : [];
    const silences = [...this.evidence.silences, ...over].slice(-SILENCES_LIMIT);
    this.evidence = { ...this.evidence, sinceMs: nowMs, silences, because: undefined, ...change };
    this.#unheardSinceMs = this.isResponsive ? null : fromMs;
    this.#cancelIncident?.();
    if (this.isResponsive) return;
    this.#endReadings();
    const inMs = this.evidence.sinceMs + SILENT_INCIDENT_MS - nowMs;
    this.#cancelIncident = timers.after(Math.max(0, inMs) + 1, () => this.#owner.changed(false));
  }

  #endReadings(): void {
    for (const end of this.#readings) end(new MachineSilent(this.evidence.name));
  }
}
