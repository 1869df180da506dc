import { WHOLE_FLEET } from '@idunn/authority';
import type { RegionTraffic } from '@idunn/host';
import { type Refusal, RoundLoop, type Timers } from '@idunn/kernel';
import type { BlobBucket, Trouble } from '@idunn/region';
import { RACE_AT_START, type S3Bucket } from '@idunn/replication/s3';
import type { OffsiteMarks } from './offsite-marks.ts';

const LOOK_EVERY_MS = 5_000;
/** Number of polls between repeats of the race test, for a bucket that has not passed it. */
const RACE_EVERY_LOOKS = 12;

export interface TroubleDeps {
  readonly bucket: S3Bucket;
  readonly traffic: Pick<RegionTraffic, 'problems'>;
  readonly offsite: Pick<OffsiteMarks, 'look' | 'troubles'>;
  readonly timers: Timers;
}

/** Tracks problems with the region's drivers on this machine: the bucket, the router and the copiers. */
export class OwnTroubles {
  readonly #deps: TroubleDeps;
  readonly #alarms = new Map<string, Trouble>();
  /** By service, what its last snapshot lacked, and how many in a row have lacked something. */
  readonly #unsaved = new Map<string, { readonly notes: readonly string[]; readonly times: number }>();
  #routing: readonly Trouble[] = [];
  #race: 'untested' | 'passed' | Refusal = 'untested';
  #racing: Promise<unknown> | null = null;
  #looks = 0;
  readonly #loop: RoundLoop;

  /** Wraps the bucket, and blocks conditional writes until it has passed the race test since this start. */
  readonly bucket: BlobBucket;

  constructor(deps: TroubleDeps) {
    this.#deps = deps;
    this.#loop = new RoundLoop(deps.timers, () => this.#look());
    this.bucket = {
      ...deps.bucket,
      put: async (...asked) => {
        if (this.#race === 'untested') await this.#test();
        const race = this.#race;
        if (race === 'passed') return deps.bucket.put(...asked);
        return { kind: 'unknown', because: race === 'untested' ? 'the store could not be tested' : race.reason };
      },
    };
  }

  start(): void {
    this.#loop.runIn(0);
  }

  stop(): void {
    void this.#loop.stop();
  }

  all(): readonly Trouble[] {
    const unfit = typeof this.#race === 'string' ? [] : [troubleOf(WHOLE_FLEET, this.#race)];
    // A server that is just starting or stopping misses one save.
    const unsaved = [...this.#unsaved].flatMap(([subject, { notes, times }]): Trouble[] =>
      times > 1 ? [{ subject, code: 'copy-unsaved', detail: `${subject} is copied, but ${notes.join('; ')}.` }] : [],
    );
    return [...unfit, ...this.#routing, ...this.#alarms.values(), ...unsaved, ...this.#deps.offsite.troubles()];
  }

  /** Raises an alarm that stays until an operator dismisses it. */
  alarm(service: string, problem: Refusal): void {
    this.#alarms.set(service, troubleOf(service, problem));
  }

  /** Call this for each snapshot of a service. */
  noteUnsaved(service: string, notes: readonly string[]): void {
    if (notes.length === 0) this.#unsaved.delete(service);
    else this.#unsaved.set(service, { notes, times: (this.#unsaved.get(service)?.times ?? 0) + 1 });
  }

  dismiss(service: string): void {
    this.#unsaved.delete(service);
    this.#alarms.delete(service);
  }

  #test(): Promise<unknown> {
    this.#racing ??= this.#deps.bucket.test(RACE_AT_START).then((tested) => {
      this.#racing = null;
      if (tested.ok) this.#race = 'passed';
      // Other faults show in the region's own requests, and may be transient.
      else if (tested.refusal.code === 'bucket-unfit') this.#race = tested.refusal;
      return tested;
    });
    return this.#racing;
  }

  async #look(): Promise<number> {
    this.#looks += 1;
    if (this.#race !== 'passed' && this.#looks % RACE_EVERY_LOOKS === 1) await this.#test();
    const problems = await this.#deps.traffic.problems();
    if (problems.kind === 'seen') {
      this.#routing = problems.value.map(({ service, refusal }) => troubleOf(service ?? WHOLE_FLEET, refusal));
    }
    await this.#deps.offsite.look();
    return LOOK_EVERY_MS;
  }
}

const troubleOf = (subject: string, { code, reason }: Refusal): Trouble => ({ subject, code, detail: reason });
