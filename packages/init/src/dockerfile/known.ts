import type { Described } from '../declared/described.ts';
import type { MergedSettings } from '../frameworks/index.ts';
import type { ReadVariable } from '../guess/environment.ts';
import type { Store } from '../model.ts';
import type { Findings } from './find.ts';

/** What the repository declares about the program in an image. */
export interface Known {
  readonly found: Findings;
  readonly image: Described;
  readonly settings: MergedSettings;
  readonly readVariables: readonly ReadVariable[];
  /** The stores that the program would get without an image. */
  readonly stores: readonly Store[];
}
