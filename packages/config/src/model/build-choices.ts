import type { PrebuiltArtifact } from './prebuilt.ts';
import type { AnyPlan } from './site.ts';

/** What a requester chose about the build of one deployment. */
export interface BuildChoices {
  /** Reruns cached steps. The value is this request's transaction id. */
  readonly clearCache?: string;
  /** For each name of a project's image, the `REPOSITORY@DIGEST` to take, or the id that its tag names now. */
  readonly images?: Readonly<Record<string, string>>;
  /** The code version of a project's restored data, and the `REPOSITORY@DIGEST` or id that each service ran on it. */
  readonly restored?: { readonly version: string; readonly images: Readonly<Record<string, string>> };
  readonly prebuilt?: readonly PrebuiltArtifact[];
  readonly promoted?: NonNullable<AnyPlan['promoted']>;
  /** Pins the newest versions of the tools, also for later plans. */
  readonly updateTools?: true;
  /** A Compose project may stop mounting a volume that holds data. */
  readonly newState?: true;
}
