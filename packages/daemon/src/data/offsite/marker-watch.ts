import {
  type Clock,
  messageOf,
  type Outcome,
  ok,
  RoundLoop,
  refusal,
  refused,
  type Timers,
  within,
} from '@idunn/kernel';
import type { LastSeen } from './last-seen.ts';
import { isOfWholeFleet, markerObject, type StoredMarker } from './markers.ts';

export const CHECK_EVERY_MS = 60_000;
/** How long a daemon's start waits for the bucket, and the pause between attempts after a boot. */
export const FIRST_ANSWER_MS = 5_000;
/**
 * After a boot, services wait this long for the bucket. Then they start anyway, so that an outage of the bucket does
 * not keep them down (I9).
 */
export const BOOT_WAIT_MS = 120_000;

export interface MarkerWatchDeps {
  readonly isConfigured: () => boolean;
  readonly seen: LastSeen;
  /** The bucket's markers that apply to this machine. */
  readonly list: (signal: AbortSignal) => Promise<Outcome<readonly StoredMarker[]>>;
  readonly remove: (markers: readonly StoredMarker[], signal: AbortSignal) => Promise<Outcome<unknown>>;
  readonly clock: Pick<Clock, 'wallMs' | 'bootId'>;
  readonly timers: Timers;
  readonly log: (text: string) => void;
}

/** Learns from the bucket which services of this machine were restored on another. */
export class MarkerWatch {
  readonly #deps: MarkerWatchDeps;
  readonly #loop: RoundLoop;
  readonly #listeners = new Set<() => void>();
  #lastRead: Outcome<unknown> = ok(null);
  #waitingSinceMs: number | null = null;
  #isKeyRevoked = false;
  #cancelWait: (() => void) | null = null;

  constructor(deps: MarkerWatchDeps) {
    this.#deps = deps;
    this.#loop = new RoundLoop(deps.timers, () => this.#round());
  }

  /** Begins to read the markers. Call it before any service may start. */
  async start(): Promise<void> {
    const { isConfigured, seen, clock, timers, log } = this.#deps;
    if (!isConfigured()) return;
    // Wait only after a reboot. If no earlier boot is on record, this is an upgrade or a new bucket.
    if ((seen.read().bootId ?? clock.bootId) !== clock.bootId) {
      this.#waitingSinceMs = clock.wallMs();
      this.#cancelWait = timers.after(BOOT_WAIT_MS, () => {
        if (this.#isKeyRevoked) return;
        log('the bucket has not said whether a service was restored elsewhere; the services start');
        void this.#accept(this.markers, clock.wallMs());
      });
    }
    await within(timers, FIRST_ANSWER_MS, this.check());
  }

  stop(): void {
    void this.#loop.stop();
    this.#cancelWait?.();
  }

  get markers(): readonly StoredMarker[] {
    return this.#deps.seen.read().markers ?? [];
  }

  markerOf(target: string): StoredMarker | undefined {
    return this.markers.find((one) => one.target === target);
  }

  /** Since when starts wait for the first answer of this boot; `null` if they do not. */
  get waitingSinceMs(): number | null {
    return this.#deps.isConfigured() ? this.#waitingSinceMs : null;
  }

  /** Whether the bucket refuses a key that worked before this boot. Operators revoke the key of a lost machine. */
  get isKeyRevoked(): boolean {
    return this.#isKeyRevoked;
  }

  onChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /** Reads the markers, or joins the read that is under way. From then on it does so regularly. */
  async check(): Promise<Outcome<unknown>> {
    if (!this.#deps.isConfigured()) return ok(null);
    if (this.#loop.stopped.aborted) return refused(refusal('offsite-failed', 'The daemon is stopping.'));
    await this.#loop.join();
    return this.#lastRead;
  }

  async #round(): Promise<number | null> {
    if (!this.#deps.isConfigured()) return null;
    this.#lastRead = await this.#read().catch((fault: unknown) => refused(refusal('offsite-failed', messageOf(fault))));
    return this.#waitingSinceMs === null || this.#isKeyRevoked ? CHECK_EVERY_MS : FIRST_ANSWER_MS;
  }

  async #read(): Promise<Outcome<unknown>> {
    const { list, remove, seen, log } = this.#deps;
    const listed = await list(this.#loop.stopped);
    if (!listed.ok) {
      if (!['bucket-key-refused', 'bucket-access-denied'].includes(listed.refusal.code)) return listed;
      if (this.#waitingSinceMs === null) await seen.update({ wasDenied: true });
      else this.#isKeyRevoked = seen.read().wasDenied !== true;
      return listed;
    }
    const drills = listed.value.filter((one) => this.#isOfDrill(one));
    const newDrill = drills.find((one) => !seen.read().drills?.includes(markerObject(one)));
    await seen.update({ drills: drills.map(markerObject), wasDenied: false, ...(newDrill && { lastDrill: newDrill }) });
    await this.#accept(
      listed.value.filter((one) => !drills.includes(one)),
      null,
    );
    if (newDrill !== undefined)
      log(`${newDrill.to} restored this fleet while this machine ran; that counts as a drill`);
    if (drills.length > 0) await remove(drills, this.#loop.stopped);
    return listed;
  }

  /**
   * Whether a marker comes from a drill. Operators practise the restore of a whole fleet while production keeps
   * serving. So such a marker stops nothing if this machine's services have run, in this boot, since before it was
   * written.
   */
  #isOfDrill(marker: StoredMarker): boolean {
    const { drills = [], bootId, startedUnansweredMs = null } = this.#deps.seen.read();
    if (drills.includes(markerObject(marker))) return true;
    if (!isOfWholeFleet(marker) || this.markers.some(isOfWholeFleet)) return false;
    // An earlier version of Idunn read no markers and kept serving, so an upgrade must not stop anything.
    if (bootId === undefined) return true;
    if (bootId !== this.#deps.clock.bootId) return false;
    // If the bucket has answered in this boot without the marker, the marker is newer, whatever the clocks say.
    return startedUnansweredMs === null || startedUnansweredMs < marker.atMs;
  }

  async #accept(markers: readonly StoredMarker[], startedUnansweredMs: number | null): Promise<void> {
    const hasChanged = this.#waitingSinceMs !== null || JSON.stringify(markers) !== JSON.stringify(this.markers);
    this.#cancelWait?.();
    await this.#deps.seen.update({ markers, startedUnansweredMs, bootId: this.#deps.clock.bootId });
    this.#waitingSinceMs = null;
    if (hasChanged) for (const listener of this.#listeners) listener();
  }
}
