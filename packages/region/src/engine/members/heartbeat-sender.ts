import { pause, type RecordKey, type Refusal, refusal, StoreFault } from '@idunn/kernel';
import { type Applicant, enrolled } from '../../decisions/membership.ts';
import { type Beat, type BeatReport, beatSchema } from '../../model/beat.ts';
import type { Needs } from '../../model/field-schemas.ts';
import { KEYS } from '../../model/keys.ts';
import { memberSchema, REGION_FORMATS } from '../../model/member.ts';
import { OWN_RUN_KIND, ownRunSchema } from '../../model/own-run.ts';
import type { RegionPorts } from '../../ports/region.ts';
import { announceChange, changeRecord } from '../change.ts';
import { attemptWrite, openRecord, type RecordWrite, readRecord } from '../write.ts';

export const BEAT_EVERY_MS = 5_000;
/**
 * The least gap between beats, and how long it applies. Cloudflare R2 refuses a second write to a key within one
 * second. The gap slows moves, so it applies only after a beat has failed.
 */
const SPACING = { gapMs: 1_100, forMs: 3_600_000 };
const RETRY_MS = 500;
const REFUSED_RETRY_MS = 2_000;
/** Two accepted beats further apart than this count as a gap. */
const STEADY_GAP_MS = 8_000;

export type HeartbeatPorts = Pick<RegionPorts, 'clock' | 'timers' | 'ids' | 'store' | 'bucket' | 'traffic' | 'machine'>;

/**
 * Enrols this boot in the member record, sends its beats, and detects another machine that beats under the same name.
 */
export class HeartbeatSender {
  report: BeatReport = { services: [], copies: [], cuts: [], kept: [] };
  isUpdating = false;
  /** Why this boot no longer takes any service. Only a reboot clears it. */
  displaced: string | null = null;
  /** Why this boot could not be enrolled as the member. */
  refusal: Refusal | null = null;
  /** The last beat of this daemon that the bucket accepted. */
  accepted: { readonly beat: Beat; readonly atMs: number; readonly steadySinceMs: number } | null = null;
  readonly #ports: HeartbeatPorts;
  readonly #self: Applicant;
  readonly #key: RecordKey;
  /** Whether this boot has sent a beat, perhaps from an earlier daemon. */
  #hasBeaten = false;
  #isEnrolled = false;
  #spacedUntilMs = Number.NEGATIVE_INFINITY;
  /** The beat that the next one replaces. `null` until it has been read. */
  #last: { readonly version: string | null; readonly number: number } | null = null;
  /** A beat whose reply was lost. It is resent unchanged, so that it is recognized if it lands late. */
  #pending: RecordWrite<Beat> | null = null;

  constructor(ports: HeartbeatPorts, self: Applicant) {
    this.#ports = ports;
    this.#self = self;
    this.#key = { space: OWN_RUN_KIND.space, kind: OWN_RUN_KIND.kind, id: self.name };
  }

  async recall(): Promise<void> {
    const stored = await this.#ports.store.get(this.#key);
    const own = stored && ownRunSchema.parse(stored.value);
    if (own?.run !== this.#ports.clock.bootId) return;
    this.#hasBeaten = true;
    this.displaced = own.displaced;
  }

  /** For how long beats have been accepted without a gap. */
  steadyMs(): number {
    const nowMs = this.#ports.clock.monotonicMs();
    const { accepted } = this;
    return accepted === null || nowMs - accepted.atMs > STEADY_GAP_MS ? 0 : nowMs - accepted.steadySinceMs;
  }

  async displace(because: string): Promise<void> {
    if (this.displaced !== null) return;
    this.displaced = because;
    await this.#remember();
  }

  /** Sends one beat, and returns the delay before the next. */
  async beat(asked: Pick<Needs, 'interpreters' | 'users'>): Promise<number> {
    const { clock, timers } = this.#ports;
    const earlyMs = (this.accepted?.atMs ?? Number.NEGATIVE_INFINITY) + SPACING.gapMs - clock.monotonicMs();
    if (earlyMs > 0 && clock.monotonicMs() < this.#spacedUntilMs) await pause(timers, earlyMs);
    if (!this.#isEnrolled) this.#isEnrolled = await this.#enrol();
    if (!this.#isEnrolled) return this.refusal === null ? RETRY_MS : REFUSED_RETRY_MS;
    this.#last ??= await this.#readLast();
    if (this.#last === null || this.displaced !== null) return RETRY_MS;

    const isRepeat = this.#pending !== null;
    const write = this.#pending ?? (await this.#compose(this.#last.version, this.#last.number + 1, asked));
    const result = await attemptWrite(this.#ports.bucket, write);
    this.#pending = result.kind === 'unsettled' ? write : null;
    if (result.kind === 'unsettled') {
      this.#spacedUntilMs = clock.monotonicMs() + SPACING.forMs;
      return RETRY_MS;
    }
    if (result.kind === 'lost') {
      this.#last = null;
      // Before this daemon's first accepted beat, its predecessor's last beat may land late. After that, a conflict
      // means another machine.
      if (this.accepted !== null && result.found !== null) await this.#displaceByBeat();
      return RETRY_MS;
    }
    const atMs = clock.monotonicMs();
    this.#last = { version: result.version, number: write.record.number };
    this.accepted = { beat: write.record, atMs, steadySinceMs: atMs - this.steadyMs() };
    if (!this.#hasBeaten) await this.#remember();
    return isRepeat ? 0 : BEAT_EVERY_MS;
  }

  async #enrol(): Promise<boolean> {
    const { bucket, clock, traffic } = this.#ports;
    const { name } = this.#self;
    const before = await readRecord(bucket, KEYS.member(name), memberSchema);
    if (before.kind === 'unknown') return false;
    if (before.kind === 'seen' && before.value.record.run !== clock.bootId) {
      if (this.#hasBeaten) {
        await this.#displaceByBeat();
        return false;
      }
      // A new run ends the previous one only on the same machine. An exact clone is detected because the original still
      // answers.
      const { address, run } = before.value.record;
      const router = await traffic.ask(address);
      if (router.kind === 'seen' && router.value.member === name && router.value.run === run) {
        this.refusal = refusal('copied-machine', `Another machine still runs as ${name}, at ${address}.`);
        return false;
      }
    }
    const after = await changeRecord(this.#ports, KEYS.member(name), memberSchema, (found) =>
      enrolled(found, this.#self, clock.bootId),
    );
    this.refusal = after.ok || after.refusal.code === 'bucket-unreachable' ? null : after.refusal;
    if (after.ok && !this.#hasBeaten) await announceChange(this.#ports);
    return after.ok;
  }

  async #readLast(): Promise<{ readonly version: string | null; readonly number: number } | null> {
    const key = KEYS.beat(this.#self.name);
    const object = await this.#ports.bucket.get(key);
    if (object.kind !== 'seen') return object.kind === 'absent' ? { version: null, number: 0 } : null;
    const read = openRecord(key, object.value, beatSchema);
    // An unreadable beat comes from a newer Idunn, before a downgrade. A beat grants nothing, so it may be replaced.
    if (read.kind !== 'seen') return { version: object.value.version, number: 0 };
    const { record, version } = read.value;
    if (this.#hasBeaten && record.run !== this.#ports.clock.bootId) await this.#displaceByBeat();
    return { version, number: record.number };
  }

  async #compose(
    over: string | null,
    number: number,
    asked: Pick<Needs, 'interpreters' | 'users'>,
  ): Promise<RecordWrite<Beat>> {
    const { clock, ids, machine } = this.#ports;
    const offer = await machine.offer(asked);
    const record: Beat = {
      ...this.report,
      schema: 'idunn.beat/v1',
      write: ids.fresh('write'),
      member: this.#self.name,
      run: clock.bootId,
      number,
      atMs: clock.wallMs(),
      formats: REGION_FORMATS,
      offer: { ...offer, updating: this.isUpdating },
    };
    return { key: KEYS.beat(this.#self.name), schema: beatSchema, record, over };
  }

  #displaceByBeat(): Promise<void> {
    return this.displace(
      `Another machine runs as ${this.#self.name}: this one was copied, or put back from a snapshot.`,
    );
  }

  async #remember(): Promise<void> {
    const next = { schema: 'idunn.region-run/v1', run: this.#ports.clock.bootId, displaced: this.displaced };
    try {
      const result = await this.#ports.store.commit({ mutations: [{ key: this.#key, expect: 'any', next }] });
      this.#hasBeaten ||= result.kind === 'committed';
    } catch (fault) {
      // A full disk must not silence a machine that serves. The next beat tries again.
      if (!(fault instanceof StoreFault)) throw fault;
    }
  }
}
