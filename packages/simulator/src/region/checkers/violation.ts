/** The guarantees of a region, each with its own checker. */
export type RegionPromise =
  | 'one-writer'
  | 'one-home'
  | 'late-write'
  | 'take'
  | 'proof'
  | 'as-asked'
  | 'revoked'
  | 'one-path'
  | 'exact-source'
  | 'no-stale-data'
  | 'fits'
  | 'released'
  | 'copied'
  | 'loss-said'
  | 'loss-kept'
  | 'newest-served'
  | 'somewhere'
  | 'together'
  | 'servers-first'
  | 'clients-first'
  | 'too-little'
  | 'fault';

export interface RegionViolation {
  readonly of: RegionPromise;
  readonly atMs: number;
  readonly detail: string;
}
