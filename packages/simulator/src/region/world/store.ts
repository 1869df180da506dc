import { type Digest, isDigest } from '@idunn/kernel';
import {
  type BucketObject,
  type Claim,
  type Condition,
  type EndRecord,
  KEYS,
  type RegionMember,
  type Run,
  type SentSecrets,
} from '@idunn/region';
import type { Commit } from './data.ts';
import type { RegionLedger } from './ledger.ts';

/** One restorable state beneath a stamp's path. */
export interface StoredUpload {
  readonly position: number;
  readonly data: Commit;
  readonly untilMs: number;
}

const decoded = (bytes: Uint8Array): unknown => JSON.parse(new TextDecoder().decode(bytes));

/** The bucket's content. It is always consistent, and only the requests to it fail (`ports/bucket.ts`). */
export class ObjectStore {
  readonly objects = new Map<string, BucketObject>();
  readonly claims = new Map<string, Claim>();
  readonly packages = new Set<Digest>();
  readonly secrets = new Map<string, SentSecrets>();
  readonly #paths = new Map<string, StoredUpload[]>();
  readonly #ledger: RegionLedger;
  #versions = 0;

  constructor(ledger: RegionLedger) {
    this.#ledger = ledger;
  }

  /** Returns the new version, or `null` if the condition does not hold. */
  put(by: Run, key: string, bytes: Uint8Array, condition: Condition): string | null {
    if (this.objects.get(key)?.version !== ('version' in condition ? condition.version : undefined)) return null;
    this.#versions += 1;
    const version = `v${this.#versions}`;
    this.objects.set(key, { bytes, version });
    if (key.startsWith(KEYS.claims)) {
      const claim = decoded(bytes) as Claim;
      this.claims.set(claim.service, claim);
      this.#ledger.note({ kind: 'claim', by, service: claim.service, claim });
    } else if (key === KEYS.restrictions) {
      const names = Object.keys((decoded(bytes) as { entries: object }).entries);
      this.#ledger.note({ kind: 'revoked', releases: names.filter(isDigest) });
    } else if (key.startsWith('ended/')) {
      const { member, run, ended } = decoded(bytes) as EndRecord;
      if (ended !== null) this.#ledger.note({ kind: 'proof', of: { member, run } });
    }
    return version;
  }

  memberOf(name: string): RegionMember | undefined {
    const object = this.objects.get(KEYS.member(name));
    return object && (decoded(object.bytes) as RegionMember);
  }

  /** The uploads under one stamp, sorted by position. */
  uploads(service: string, stamp: number): readonly StoredUpload[] {
    return this.#paths.get(KEYS.data(service, stamp)) ?? [];
  }

  upload(run: Run, service: string, stamp: number, upload: StoredUpload): void {
    const path = this.#paths.get(KEYS.data(service, stamp)) ?? [];
    this.#paths.set(KEYS.data(service, stamp), path);
    path.splice(path.findLastIndex(({ position }) => position < upload.position) + 1, 0, upload);
    this.#ledger.note({ kind: 'uploaded', run, service, stamp, position: upload.position, data: upload.data });
  }
}
