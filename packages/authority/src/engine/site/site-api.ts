/** `previous`: the directory that the link named before. `carried`: the digest of the site file that was copied. */
export interface FlipView {
  readonly directory: string;
  readonly previous: string | null;
  readonly carried: string | null;
}

/** What was read just now; `directory` is `null` unless a release was found. */
interface Observed<Other extends string> {
  readonly state: 'release' | 'absent' | 'unknown' | Other;
  readonly directory: string | null;
}

/** A static release that is up: its newest flip as recorded, and its link and route as observed. */
export interface StaticView extends Omit<FlipView, 'previous'> {
  readonly release: string;
  readonly build: string;
  readonly revision: string;
  readonly flippedAt: string;
  readonly link: string;
  readonly linked: Observed<'foreign'>;
  /** Both are `null` without a route. */
  readonly endpoint: string | null;
  readonly served: Observed<never> | null;
}
