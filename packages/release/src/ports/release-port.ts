import type { Digest, Outcome, Refusal } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import type { Declaration } from '../model/graph.ts';
import type { Plan } from '../model/plan.ts';
import type { PrebuiltArtifact } from '../model/prebuilt.ts';
import type { SealedRelease } from '../model/sealed-release.ts';
import type { AnyPlan } from '../model/site.ts';

/** Progress of long work, for people; never an input of a decision. */
export type ReleaseProgress = (note: { readonly step: string; readonly text: string }) => void;

/** A compiled plan, and how long its source was fetched over the network (left out of Idunn's own share). */
export interface Planned<P extends AnyPlan = Plan> {
  readonly plan: P;
  readonly fetchMs: number;
  /** See `explicitWaits`; absent where there are none. */
  readonly explicitWaits?: readonly string[];
}

/** What a requester chose about the build of one deployment. */
export interface BuildChoices {
  /** Cached steps run again. The value names this request: its transaction. */
  readonly clearCache?: string;
  readonly prebuilt?: readonly PrebuiltArtifact[];
}

export interface PlanOrder {
  readonly target: string;
  readonly ref?: string;
  readonly choices?: BuildChoices;
  /** For an adoption: the program that listens on the route's ports will have ended before the deployment. */
  readonly portsTaken?: true;
  /** For a rollback: this plan is answered if its release is intact (F13) and the binding still grants what it uses. */
  readonly retained?: { readonly plan: AnyPlan; readonly release: Digest };
}

/** What a check does with files that were added to a release. They stay where a program may be using them. */
export type AddedFiles = 'move' | 'leave';

/** Every sealed file is as it was. */
export interface ReleaseCheck {
  /** Says where added files were moved, by this check or an earlier one, until somebody deletes them there. */
  readonly setAside: string | null;
  /** Names the added files that are still in the release, as a sentence without its full stop. */
  readonly left?: string;
}

/** A release was refused only for files that were added to it, which a check sets aside. */
export const hasOnlyAdditions = ({ code, detail }: Refusal): boolean =>
  code === 'release-altered' && typeof detail === 'object' && detail !== null && 'onlyAdded' in detail;

/** Asked before a release is deleted, with its completion record if it has one. The release stays unless it agrees. */
export type BeforeCollect = (release: Digest, sealed: SealedRelease | null) => Promise<boolean>;

/** The release room of the machine that plans. */
export interface ReleaseService extends Required<ReleasePort> {
  /** Fetches the ref of a binding, and answers its newest commit. */
  head(binding: Binding, signal: AbortSignal): Promise<Outcome<string>>;
}

/**
 * What the engine asks of the release room. Every call can be repeated: work that is already done and verified is
 * returned as it stands, work that is half done is thrown away and begun again (F27).
 */
export interface ReleasePort {
  /** Resolves the ref, proves the facts and compiles the plan. Touches nothing but the object cache. */
  plan(request: PlanOrder, signal: AbortSignal): Promise<Outcome<Planned>>;
  /** The same for a target of either kind; `plan` refuses a static release. */
  planAny?(request: PlanOrder, signal: AbortSignal): Promise<Outcome<Planned<AnyPlan>>>;
  /**
   * Copies the exact tree and the pinned inputs to the authority's stage and verifies them; answers the tree's
   * digest, and how long inputs were fetched over the network (left out of Idunn's own share).
   */
  materialize(
    plan: AnyPlan,
    signal: AbortSignal,
    progress: ReleaseProgress,
  ): Promise<Outcome<{ readonly stage: Digest; readonly fetchMs: number }>>;
  /** Runs the steps, digests and installs the artifacts, signs provenance, and writes the completion record last. */
  seal(
    plan: AnyPlan,
    signal: AbortSignal,
    progress: ReleaseProgress,
  ): Promise<Outcome<SealedRelease & { readonly stepsMs: number }>>;
  /** What the source says of the target's place among the others. Without it, no target has one. */
  declare?(request: Pick<PlanOrder, 'target' | 'ref'>, signal: AbortSignal): Promise<Outcome<Declaration>>;
  /** The installed release, verified against its completion record; refused when missing or altered (F13). */
  installed(release: Digest): Promise<Outcome<SealedRelease>>;
  /** Before a release starts again: finds added files, and refuses it if a sealed one differs (I2). */
  check?(release: Digest, added: AddedFiles, signal: AbortSignal): Promise<Outcome<ReleaseCheck>>;
  /** Deletes stages and releases that no record names, keeping `keep` (F4). */
  collect(keep: readonly Digest[], before?: BeforeCollect): Promise<void>;
}
