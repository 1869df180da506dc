import { absent, type Evidence, type Outcome, ok, refusal, refused, seen, unknown } from '@idunn/kernel';
import { type Claim, claimSchema } from '../../model/claim.ts';
import { KEYS } from '../../model/keys.ts';
import { attemptWrite, readRecord, type VersionedRecord } from '../write.ts';
import type { ClaimsPorts } from './context.ts';

type Ports = Pick<ClaimsPorts, 'bucket' | 'clock'>;

/**
 * How long the claim is polled after a write with no reply. After that, the periodic read of all claims finds the
 * result.
 */
const UNSURE_MS = 600_000;

export const UNREAD: Evidence<never> = unknown('the bucket has not answered since the daemon started');

/** One service's claim as this daemon last read or wrote it. It never goes back to an older stamp. */
export class ClaimView {
  claim: Evidence<Claim> = UNREAD;
  version: string | null = null;
  #sinceMs = 0;
  #unsureUntilMs: number | null = null;
  #reading: Promise<boolean> | null = null;
  /** Incremented before and after every write, to discard a read that overlapped a write and may be stale. */
  #writes = 0;
  readonly #ports: Ports;
  readonly #key: string;
  readonly #onChange: (before: Claim | null) => void;

  constructor(ports: Ports, service: string, onChange: (before: Claim | null) => void) {
    this.#ports = ports;
    this.#key = KEYS.claim(service);
    this.#onChange = onChange;
  }

  get knownForMs(): number {
    return this.#ports.clock.monotonicMs() - this.#sinceMs;
  }

  /** A write of this daemon may still land. */
  get isUnsure(): boolean {
    return this.#unsureUntilMs !== null && this.#ports.clock.monotonicMs() < this.#unsureUntilMs;
  }

  /**
   * Returns false if the bucket did not answer. The earlier value is kept, which is safe because every write names the
   * version that it replaces.
   */
  read(): Promise<boolean> {
    this.#reading ??= this.#readOnce().finally(() => {
      this.#reading = null;
    });
    return this.#reading;
  }

  /** `over` is the version that the decision saw. Succeeds once the claim has changed, by this write or by another. */
  async write(claim: Claim, over: string | null): Promise<Outcome<'changed'>> {
    this.#writes += 1;
    const result = await attemptWrite(this.#ports.bucket, { key: this.#key, schema: claimSchema, record: claim, over });
    this.#writes += 1;
    if (result.kind === 'unsettled') {
      this.#unsureUntilMs = this.#ports.clock.monotonicMs() + UNSURE_MS;
      return refused(refusal('bucket-unreachable', `${this.#key} could not be written: ${result.because}.`));
    }
    const found = result.kind === 'won' ? { record: claim, version: result.version } : result.found;
    if (found === null) return refused(refusal('bucket-unreachable', `${this.#key} is gone or cannot be read.`));
    this.#learn(found);
    return ok('changed');
  }

  async #readOnce(): Promise<boolean> {
    for (;;) {
      const writes = this.#writes;
      const read = await readRecord(this.#ports.bucket, this.#key, claimSchema);
      if (read.kind === 'unknown') return false;
      if (writes !== this.#writes) continue;
      if (read.kind === 'seen') this.#learn(read.value);
      // Claims are never deleted, so one that was seen is not forgotten.
      else if (this.claim.kind === 'unknown') this.#become(absent, null);
      return true;
    }
  }

  #learn({ record, version }: VersionedRecord<Claim>): void {
    const isOlder = this.claim.kind === 'seen' && record.stamp < this.claim.value.stamp;
    if (version !== this.version && !isOlder) this.#become(seen(record), version);
  }

  #become(claim: Evidence<Claim>, version: string | null): void {
    const before = this.claim.kind === 'seen' ? this.claim.value : null;
    this.claim = claim;
    this.version = version;
    this.#sinceMs = this.#ports.clock.monotonicMs();
    if (version !== null) this.#unsureUntilMs = null;
    this.#onChange(before);
  }
}
