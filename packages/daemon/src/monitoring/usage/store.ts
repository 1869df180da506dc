import { constants } from 'node:fs';
import { type FileHandle, mkdir, open } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { isErrno, Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { namesIn } from '@idunn/system/files';
import { BOUNDS_MS, LEVELS, merged, type Sample, SUMS } from './sample.ts';

const MINUTE_MS = 60_000;
/**
 * A file is two ring buffers of samples: a day by the minute, and a month by the half hour. Each has room for some
 * more.
 */
const FINE = { stepMs: MINUTE_MS, slots: 1_500, first: 0 };
const COARSE = { stepMs: 30 * MINUTE_MS, slots: 1_500, first: FINE.slots };
type Ring = typeof FINE;

const FIELDS = [...SUMS, ...LEVELS];
/**
 * The size of one sample: its checksum, the number of its step since 1970, the fields and the buckets. NaN is "not
 * measured".
 */
const SLOT_BYTES = 4 * (2 + FIELDS.length + BOUNDS_MS.length + 1);
/** A crash of the daemon loses at most this much. */
const WRITE_AFTER_MS = 10 * MINUTE_MS;
/** The minutes of one service that wait for a disk that hangs. */
const WAITING_LIMIT = 60;
const FILES_AT_ONCE = 32;
const POINT_LIMIT = 1_500;
const USUAL_POINTS = 240;

/** Samples by the number of their step since 1970. */
type Steps = Map<number, Sample>;

export interface UsageRange {
  readonly untilMs: number;
  readonly rangeMs: number;
  readonly stepMs?: number | undefined;
}

/** The name under which one website's history is stored. No service has an `@` in its name. */
export const websiteKey = (target: string, website: string): string => `${target}@${website}`;

/**
 * The history of each service, in one file of a fixed size. Nothing depends on it, so nothing is synced, a damaged
 * sample reads as not measured, and what cannot be written is dropped.
 */
export class UsageStore {
  readonly #directory: string;
  readonly #onFault: (fault: unknown) => void;
  readonly #waiting = new Map<string, Steps>();
  readonly #turns = new Turns();
  #isFailing = false;

  constructor(directory: string, onFault: (fault: unknown) => void) {
    this.#directory = directory;
    this.#onFault = onFault;
  }

  add(target: string, wallMs: number, sample: Sample): void {
    const minutes = this.#waiting.get(target) ?? new Map();
    if (minutes.size < WAITING_LIMIT) addTo(minutes, Math.floor(wallMs / MINUTE_MS), sample);
    this.#waiting.set(target, minutes);
  }

  /** Writes what has waited long enough, or without a time everything. Never rejects. */
  async write(nowMs?: number): Promise<void> {
    const isDue = ([, minutes]: [string, Steps]): boolean =>
      Math.abs((nowMs ?? Infinity) - (minutes.keys().next().value ?? 0) * MINUTE_MS) >= WRITE_AFTER_MS;
    for (const [target] of [...this.#waiting].filter(isDue).slice(0, nowMs === undefined ? Infinity : FILES_AT_ONCE)) {
      await this.#turns.take(target, () => this.#write(target)).catch((fault: unknown) => this.#failed(fault));
    }
  }

  /** One sample for each step, the last of which includes `untilMs`. */
  read(target: string, { untilMs, rangeMs, stepMs: askedMs }: UsageRange, nowMs: number) {
    const ring = nowMs - untilMs + rangeMs < FINE.slots * FINE.stepMs ? FINE : COARSE;
    const perStep = Math.ceil(Math.max(askedMs ?? rangeMs / USUAL_POINTS, rangeMs / POINT_LIMIT) / ring.stepMs);
    const stepMs = perStep * ring.stepMs;
    const count = Math.ceil(rangeMs / stepMs);
    const first = Math.floor(untilMs / stepMs) + 1 - count;
    return this.#turns.take(target, async () => {
      const steps: Steps = new Map();
      try {
        await using file = await open(this.#fileOf(target), 'r');
        const last = Math.min((first + count) * perStep - 1, Math.floor(nowMs / ring.stepMs));
        for (const { from, bytes } of await piecesOf(file, ring, first * perStep, last)) {
          for (let step = from; step < from + bytes.length / SLOT_BYTES; step++) {
            addTo(steps, Math.floor(step / perStep), decode(slotOf(bytes, step - from), step));
          }
        }
      } catch (fault) {
        if (!isErrno(fault, 'ENOENT')) this.#failed(fault);
      }
      for (const [minute, one] of this.#waiting.get(target) ?? [])
        addTo(steps, Math.floor((minute * MINUTE_MS) / stepMs), one);
      const samples = Array.from({ length: count }, (_, at) => steps.get(first + at) ?? {});
      return { fromMs: first * stepMs, stepMs, samples };
    });
  }

  /** Also removes the histories of the service's websites. */
  async remove(target: string): Promise<void> {
    const remove = (key: string): Promise<void> => {
      this.#waiting.delete(key);
      return this.#turns.take(key, () => removeTree(this.#fileOf(key)));
    };
    await remove(target);
    const stored = (await namesIn(this.#directory)).map((file) => file.replace(/\.v1$/, ''));
    for (const key of [...this.#waiting.keys(), ...stored])
      if (key.startsWith(websiteKey(target, ''))) await remove(key);
  }

  async #write(target: string): Promise<void> {
    const minutes = this.#waiting.get(target);
    if (minutes === undefined) return;
    this.#waiting.delete(target);
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    await using file = await open(this.#fileOf(target), constants.O_RDWR | constants.O_CREAT, 0o600);
    for (const ring of [FINE, COARSE]) {
      const steps: Steps = new Map();
      for (const [minute, sample] of minutes) addTo(steps, Math.floor((minute * MINUTE_MS) / ring.stepMs), sample);
      const pieces = await piecesOf(file, ring, Math.min(...steps.keys()), Math.max(...steps.keys()));
      for (const { from, bytes, position } of pieces) {
        for (const [step, sample] of steps) {
          const slot = slotOf(bytes, step - from);
          if (step >= from && slot.length > 0) encode(slot, step, merged(decode(slot, step), sample));
        }
        await file.write(bytes, 0, bytes.length, position);
      }
    }
    this.#isFailing = false;
  }

  #failed(fault: unknown): void {
    if (!this.#isFailing) this.#onFault(fault);
    this.#isFailing = true;
  }

  #fileOf(target: string): string {
    return join(this.#directory, `${target}.v1`);
  }
}

const addTo = (steps: Steps, step: number, sample: Sample): unknown =>
  steps.set(step, merged(steps.get(step) ?? {}, sample));

const slotOf = (bytes: Buffer, at: number): Buffer => bytes.subarray(at * SLOT_BYTES, (at + 1) * SLOT_BYTES);

/** Reads the samples of the steps `first` to `last`: in two pieces if they pass the ring's end. */
async function piecesOf(file: FileHandle, ring: Ring, first: number, last: number) {
  const pieces: { from: number; position: number; bytes: Buffer }[] = [];
  for (let from = Math.max(0, first, last + 1 - ring.slots); from <= last;) {
    const count = Math.min(last + 1 - from, ring.slots - (from % ring.slots));
    const [position, bytes] = [(ring.first + (from % ring.slots)) * SLOT_BYTES, Buffer.alloc(count * SLOT_BYTES)];
    await file.read(bytes, 0, bytes.length, position);
    pieces.push({ from, position, bytes });
    from += count;
  }
  return pieces;
}

function encode(slot: Buffer, step: number, sample: Sample): void {
  const values = [...FIELDS.map((field) => sample[field]), ...(sample.buckets ?? [])];
  slot.writeUInt32LE(step, 4);
  for (let at = 8; at < SLOT_BYTES; at += 4) slot.writeFloatLE(values[at / 4 - 2] ?? Number.NaN, at);
  slot.writeUInt32LE(crc32(slot.subarray(4)));
}

function decode(slot: Buffer, step: number): Sample {
  if (slot.readUInt32LE(4) !== step || slot.readUInt32LE() !== crc32(slot.subarray(4))) return {};
  const values = Array.from({ length: SLOT_BYTES / 4 - 2 }, (_, at) => slot.readFloatLE(8 + 4 * at));
  const buckets = values.splice(FIELDS.length);
  const fields = FIELDS.map((field, at) => [field, values[at]] as const).filter(([, value]) => !Number.isNaN(value));
  return { ...Object.fromEntries(fields), ...(!Number.isNaN(buckets[0]) && { buckets }) };
}
