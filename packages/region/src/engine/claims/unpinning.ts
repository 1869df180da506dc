import { type Digest, type Outcome, refusal, refused, within } from '@idunn/kernel';
import type { Copy } from '../../model/field-schemas.ts';
import type { ClaimsPorts } from './context.ts';

const UPLOAD_MS = 600_000;

type Ports = Pick<ClaimsPorts, 'clock' | 'timers' | 'copies'>;

/** Follows one pin from the end of its migration until the bucket has the result (R10). */
export class Unpinning {
  readonly #ports: Ports;
  readonly #service: string;
  #sinceMs: number | null = null;
  #upload: { readonly release: Digest; readonly done: Promise<Outcome<Copy>> } | null = null;

  constructor(ports: Ports, service: string) {
    this.#ports = ports;
    this.#service = service;
  }

  get forMs(): number {
    return this.#sinceMs === null ? 0 : this.#ports.clock.monotonicMs() - this.#sinceMs;
  }

  begin(): void {
    this.#sinceMs ??= this.#ports.clock.monotonicMs();
  }

  /** Call this when the pin is gone. Also call it before another migration, because earlier uploads lack its result. */
  reset(): void {
    [this.#sinceMs, this.#upload] = [null, null];
  }

  /**
   * Starts a flush, or waits for the one that an earlier attempt started. A new flush would include the newest writes
   * too, so lagging uploads would never finish it in time.
   */
  async flush(release: Digest, withinMs: number): Promise<Outcome<Copy>> {
    const { copies, timers } = this.#ports;
    const runningUpload = this.#upload?.release === release ? this.#upload : null;
    const upload = runningUpload ?? { release, done: copies.flush(this.#service, UPLOAD_MS) };
    this.#upload = upload;
    const flushed = await within(timers, withinMs, upload.done);
    if (flushed !== 'late') this.#upload = null;
    const because = copies.sending(this.#service)?.problem ?? 'its uploads are behind';
    const reason = `The data of ${this.#service} is not all in the bucket: ${because}.`;
    return flushed === 'late' ? refused(refusal('copy-unfinished', reason)) : flushed;
  }
}
