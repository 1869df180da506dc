import { type Clock, type Refusal, refusal } from '@idunn/kernel';
import { formatRefusal } from '../../decisions/membership.ts';
import { FRESH_BEAT_MS } from '../../decisions/room.ts';
import type { KnownEnd } from '../../decisions/silence.ts';
import { type Beat, beatSchema } from '../../model/beat.ts';
import { type EndRecord, endedSchema } from '../../model/ended.ts';
import type { Run } from '../../model/field-schemas.ts';
import { KEYS } from '../../model/keys.ts';
import { memberSchema, type RegionMember, type RegionRecord, regionSchema } from '../../model/member.ts';
import type { Bucket } from '../../ports/bucket.ts';
import type { EndProof, SeenMember } from '../../ports/roster.ts';
import { openRecord } from '../write.ts';
import { type FolderEntry, recordFolder } from './folder.ts';

/**
 * Members and ends are listed when the region's record changes. They are also listed this often, in case a writer died
 * before changing it.
 */
const LIST_EVERY_MS = 60_000;
const LIST_IN_SILENCE_EVERY_MS = 10_000;
/** A beat that has not been read for this long is no evidence about its member. */
const UNREAD_MS = 5_000;
/**
 * After a gap in this machine's reads, a member gets this long for its next beat. The bucket may have been unreachable
 * for that member too.
 */
const EXCUSED_MS = 5_000;

interface Heard {
  readonly beat: Beat | null;
  readonly run: string;
  readonly changedMs: number;
  readonly readMs: number;
  /** The member's silence is ignored until this time. */
  readonly excusedUntilMs: number;
}

/** This machine's copy of the region's record, the members, their beats and their ends. */
export class RegionReader {
  region: RegionRecord | null = null;
  /** Why this daemon does not act in this bucket. */
  refusal: Refusal | null = null;
  /** Members and ends have been listed since the start. */
  isRead = false;
  readonly #bucket: Bucket;
  readonly #clock: Clock;
  readonly #members;
  readonly #ends;
  readonly #beats = new Map<string, Heard>();
  readonly #unreadableBeats = new Set<string>();
  #listed: { readonly version: string; readonly atMs: number } | null = null;

  constructor(bucket: Bucket, clock: Clock) {
    this.#bucket = bucket;
    this.#clock = clock;
    this.#members = recordFolder(bucket, clock, KEYS.members, memberSchema);
    this.#ends = recordFolder(bucket, clock, KEYS.ends, endedSchema);
  }

  members(): readonly RegionMember[] {
    return this.#members
      .entries()
      .map(({ record }) => record)
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  seen(member: RegionMember): SeenMember {
    const lastBeat = this.#beats.get(member.name);
    return {
      member,
      beat: lastBeat?.beat ?? null,
      silentMs: lastBeat === undefined ? 0 : this.#clock.monotonicMs() - lastBeat.changedMs,
      ended: this.proofOf({ member: member.name, run: member.run }) !== null,
    };
  }

  isUnread(name: string): boolean {
    const [lastBeat, nowMs] = [this.#beats.get(name), this.#clock.monotonicMs()];
    return lastBeat === undefined || nowMs - lastBeat.readMs > UNREAD_MS || nowMs < lastBeat.excusedUntilMs;
  }

  unreadable(): readonly string[] {
    return [...this.#members.unreadable(), ...this.#ends.unreadable(), ...this.#unreadableBeats];
  }

  end(run: Run): FolderEntry<EndRecord> | undefined {
    return this.#ends.get(KEYS.ended(run));
  }

  proofOf(run: Run): EndProof | null {
    const end = this.end(run);
    if (!end?.record.ended) return null;
    return { run, seenMs: end.record.ended.seenMs, knownForMs: this.#clock.monotonicMs() - end.readMs };
  }

  ends(): readonly KnownEnd[] {
    return this.#ends.entries().map(({ record, readMs, wasThere }) => {
      // For a record older than this daemon, only the wall clock gives its age. It only decides when to ask (R9).
      const wallAgeMs = wasThere ? this.#clock.wallMs() - (record.ended?.seenMs ?? record.asked.atMs) : 0;
      return { record, ageMs: Math.max(this.#clock.monotonicMs() - readMs, wallAgeMs) };
    });
  }

  /** Reads the region's record, and the beat of each watched member. Returns `false` if a request failed. */
  async read(mustList: boolean, isWatched: (member: RegionMember) => boolean): Promise<boolean> {
    const isListed = await this.#readRegion(mustList, isWatched);
    const watched = this.members().filter(isWatched);
    const read = await Promise.all(watched.map((member) => this.#readBeat(member)));
    return isListed && !read.includes(false);
  }

  async #readRegion(mustList: boolean, isWatched: (member: RegionMember) => boolean): Promise<boolean> {
    const read = await this.#bucket.get(KEYS.region);
    if (read.kind === 'unknown') return false;
    const opened = read.kind === 'seen' ? openRecord(KEYS.region, read.value, regionSchema) : read;
    if (opened.kind !== 'seen') {
      this.refusal =
        opened.kind === 'absent'
          ? refusal('region-absent', 'The bucket holds no region.')
          : refusal('region-format', `The record ${opened.because}.`);
      return false;
    }
    const { record, version } = opened.value;
    this.region = record;
    this.refusal = formatRefusal(record);

    const atMs = this.#clock.monotonicMs();
    const isAnySilent = this.members()
      .filter(isWatched)
      .map((member) => this.seen(member))
      .some(({ member, silentMs, ended }) => member.wanted === 'active' && silentMs >= FRESH_BEAT_MS && !ended);
    const everyMs = isAnySilent ? LIST_IN_SILENCE_EVERY_MS : LIST_EVERY_MS;
    if (!mustList && this.#listed?.version === version && atMs - this.#listed.atMs < everyMs) return true;

    const listed = await Promise.all([this.#members.read(), this.#ends.read()]);
    this.#listed = listed.includes(false) ? null : { version, atMs };
    for (const name of this.#beats.keys()) if (!this.#members.get(KEYS.member(name))) this.#beats.delete(name);
    this.isRead ||= this.#listed !== null;
    return this.#listed !== null;
  }

  async #readBeat({ name, run }: RegionMember): Promise<boolean> {
    const key = KEYS.beat(name);
    const object = await this.#bucket.get(key);
    if (object.kind === 'unknown') return false;
    const read = object.kind === 'seen' ? openRecord(key, object.value, beatSchema) : object;
    // An unreadable beat is no failed request. Only this member becomes unknown, so nobody asks for its end proof or
    // gives it a service.
    if (read.kind === 'unknown') {
      this.#unreadableBeats.add(key);
      return true;
    }
    this.#unreadableBeats.delete(key);
    const beat = read.kind === 'seen' ? read.value.record : null;
    this.#beats.set(name, this.#updateBeat(this.#beats.get(name), beat, run));
    return true;
  }

  #updateBeat(last: Heard | undefined, beat: Beat | null, run: string): Heard {
    const readMs = this.#clock.monotonicMs();
    const fresh = { beat, run, changedMs: readMs, readMs, excusedUntilMs: readMs };
    // Date the first beat that is read by its wall-clock time, so that a machine that died long ago does not look fresh
    // to a daemon that has just started. The next beat corrects any error.
    if (last === undefined) {
      return { ...fresh, changedMs: readMs - Math.max(0, beat === null ? 0 : this.#clock.wallMs() - beat.atMs) };
    }
    if (last.beat?.write !== beat?.write || last.run !== run) return fresh;

    // The beat was fresh at the last read, and then this machine read nothing for a while. See `EXCUSED_MS`.
    const fellSilentUnread = readMs - last.readMs > UNREAD_MS && last.readMs - last.changedMs < FRESH_BEAT_MS;
    return { ...last, readMs, excusedUntilMs: fellSilentUnread ? readMs + EXCUSED_MS : last.excusedUntilMs };
  }
}
