// Notices a service whose off-site backups have ended, because it came to a machine without `[offsite]`.
import type { Fleet } from '@idunn/config';
import type { Bucket, Claim, Trouble } from '@idunn/region';
import { isCovered } from '../../data/offsite/settings.ts';

/** `unconfigured` means that this machine has no `[offsite]` at all. */
export type Coverage = 'covered' | 'excluded' | 'unconfigured' | 'unknown';

export function coverageIn(fleet: Fleet, service: string): Coverage {
  if (fleet.offsite === undefined) return 'unconfigured';
  // The binding may not have arrived yet, or may have a fault.
  if (!fleet.bindings.has(service)) return 'unknown';
  return isCovered(fleet, service) ? 'covered' : 'excluded';
}

interface Settled {
  readonly coverage: Coverage;
  /** The other machine whose backups have ended. */
  readonly former: string | null;
}

interface MarkDeps {
  readonly bucket: Required<Pick<Bucket, 'get' | 'put' | 'remove'>>;
  readonly me: string;
  readonly claims: () => readonly Pick<Claim, 'service' | 'home' | 'wanted'>[];
  readonly coverageOf: (service: string) => Coverage;
}

/** The object holds the name of the machine that last backed the service up off-site. */
const keyOf = (service: string): string => `offsite-marks/${service}`;

/**
 * The marks are in the region's bucket, so they outlive a lost machine and later deployments. The bucket is asked only
 * when a service arrives or its coverage changes.
 */
export class OffsiteMarks {
  readonly #deps: MarkDeps;
  #settled = new Map<string, Settled>();

  constructor(deps: MarkDeps) {
    this.#deps = deps;
  }

  troubles(): readonly Trouble[] {
    return [...this.#settled].flatMap(([subject, { former }]): Trouble[] => {
      const detail = `${former} backed ${subject} up off-site. Now it is on ${this.#deps.me}, which does not.`;
      return former === null ? [] : [{ subject, code: 'offsite-not-configured', detail }];
    });
  }

  /** What the bucket did not answer is tried again by the next call. */
  async look(): Promise<void> {
    const { me, claims, coverageOf } = this.#deps;
    const settled = new Map<string, Settled>();
    for (const { service, home, wanted } of claims()) {
      if (home?.member !== me && wanted !== 'removed') continue;
      const coverage = wanted === 'removed' ? 'excluded' : coverageOf(service);
      if (coverage === 'unknown') continue;
      const known = this.#settled.get(service);
      const former = known?.coverage === coverage ? known.former : await this.#settle(service, coverage);
      if (former !== undefined) settled.set(service, { coverage, former });
    }
    this.#settled = settled;
  }

  /** Returns the other machine whose backups have ended, `null` if none have, and `undefined` if that is unknown. */
  async #settle(service: string, coverage: Coverage): Promise<string | null | undefined> {
    const [{ bucket, me }, key] = [this.#deps, keyOf(service)];
    const mark = await bucket.get(key);
    if (mark.kind === 'unknown') return undefined;
    const former = mark.kind === 'seen' ? Buffer.from(mark.value.bytes).toString() : null;
    if (coverage === 'covered') {
      if (former === me) return null;
      const condition = mark.kind === 'seen' ? { version: mark.value.version } : ({ absent: true } as const);
      return (await bucket.put(key, Buffer.from(me), condition)).kind === 'written' ? null : undefined;
    }
    if (former === null || (coverage === 'unconfigured' && former !== me)) return former;
    // The operator has excluded the service, or has taken `[offsite]` from the machine that backed it up.
    return (await bucket.remove([key])).ok ? null : undefined;
  }
}
