import type { Answer } from './browser.ts';
import type { Release } from './schedule.ts';
import type { Verdict } from './up.ts';

/** What became of one release. */
export interface Result extends Verdict {
  readonly service: string;
  readonly release: Release;
  readonly begunAtMs: number;
  /** What visitors got from this release on, until the next. */
  readonly answers: readonly Answer[];
  /** The pages that failed after the verdict. */
  readonly broken: readonly string[];
}
