import type {
  AnyPlan,
  Binding,
  BuildChoices,
  Declaration,
  Fleet,
  Plan,
  SealedRelease,
  TrialChoices,
} from '@idunn/config';
import type { Digest, Outcome, Refusal } from '@idunn/kernel';
import type { ProjectSurvey } from '@idunn/schemas';
import type { CommitReader } from './project-port.ts';

/** Progress of long work. `step` and `text` are only for display. */
export type ReleaseProgress = (note: {
  readonly step: string;
  readonly text: string;
  /**
   * How long the work has waited for CPU or in a queue since it last reported a wait. The deadline is extended by this
   * time. A note that reports a wait is not shown if its text is empty.
   */
  readonly waitedMs?: number;
}) => void;

/**
 * A compiled plan, and the time spent fetching its source over the network, which does not count as Idunn's own time.
 */
export interface Planned<P extends AnyPlan = Plan> {
  readonly plan: P;
  /** The time spent on the network. */
  readonly fetchMs: number;
  /** See `explicitWaits`. Omitted if there are none. */
  readonly explicitWaits?: readonly string[];
  /** See `inputWarnings`. Omitted if there are none. */
  readonly warnings?: readonly string[];
}

export interface PlanOrder {
  readonly target: string;
  readonly ref?: string;
  readonly choices?: BuildChoices;
  /** For a move: the fleet as it will be once the bindings name the new machine. */
  readonly fleet?: Fleet;
  /** Receives progress notes while tools are being installed. */
  readonly progress?: ReleaseProgress;
  /** Called before a tool is installed, which may take much longer than planning. */
  readonly onInstall?: (() => void) | undefined;
  /** For an adoption: the program that listens on the route's ports will have exited before the deployment. */
  readonly portsTaken?: true;
  /** For `idunn try`. Such a plan must never be deployed. */
  readonly trial?: TrialChoices;
  /** For a rollback: this plan is returned if its release is intact (F13) and the binding still grants what it uses. */
  readonly retained?: { readonly plan: AnyPlan; readonly release: Digest };
}

/** What a check does with files that were added to a release. They are left in place if a program may be using them. */
export type AddedFiles = 'move' | 'leave';

/** The result of a check that found every sealed file unchanged. */
export interface ReleaseCheck {
  /** Says where this check or an earlier one moved added files. It stays set until an operator deletes them. */
  readonly setAside: string | null;
  /** Names the added files that are still in the release, as a sentence without its full stop. */
  readonly left?: string;
}

/** Whether a release was refused only because of added files, which a check can move aside. */
export const hasOnlyAdditions = ({ code, detail }: Refusal): boolean =>
  code === 'release-altered' && typeof detail === 'object' && detail !== null && 'onlyAdded' in detail;

/** Whether every damaged file of a release is shared with another release. Building its commit again repairs it. */
export const hasSharedDamage = ({ code, detail }: Refusal): boolean =>
  code === 'release-altered' && typeof detail === 'object' && detail !== null && 'shared' in detail;

/**
 * Called before a release is deleted, with its completion record if it has one. The release is deleted only if this
 * returns true.
 */
export type BeforeCollect = (release: Digest, sealed: SealedRelease | null) => Promise<boolean>;

/** The release service of the machine that plans. */
export interface ReleaseService extends Required<ReleasePort> {
  /** Fetches the ref of a binding, and returns its newest commit. */
  head(binding: Binding, signal: AbortSignal): Promise<Outcome<string>>;
  /** What Compose reads in a commit, and what the binding still lacks for it. */
  surveyProject(order: Pick<PlanOrder, 'target' | 'ref'>, signal: AbortSignal): Promise<Outcome<ProjectSurvey>>;
  /** A sentence for each protection that the serving commit declares for another proxy, and that nothing enforces. */
  droppedProtections(target: string, signal: AbortSignal): Promise<Outcome<readonly string[]>>;
  /** Reads Compose projects on this machine. An agent offers this reader to the daemon, which does the planning. */
  readonly commitReader: CommitReader;
  /** Makes room on a disk: deletes stages and cached results, except those of a build that is under way. */
  freeCaches(): Promise<void>;
}

/**
 * The release operations that the engine uses. Every call can be repeated: finished and verified work is returned as it
 * is, and half-finished work is discarded and redone (F27).
 */
export interface ReleasePort {
  /** Resolves the ref, proves the facts and compiles the plan. Touches nothing but the object cache and the tools. */
  plan(request: PlanOrder, signal: AbortSignal): Promise<Outcome<Planned>>;
  /** Like `plan`, but also accepts a static release. */
  planAny?(request: PlanOrder, signal: AbortSignal): Promise<Outcome<Planned<AnyPlan>>>;
  /**
   * Copies the exact tree and the pinned inputs to Idunn's stage and verifies them. Returns the tree's digest, and the
   * time spent fetching inputs over the network, which does not count as Idunn's own time.
   */
  materialize(
    plan: AnyPlan,
    signal: AbortSignal,
    progress: ReleaseProgress,
  ): Promise<Outcome<{ readonly stage: Digest; readonly fetchMs: number }>>;
  /**
   * Runs the steps, digests and installs the artifacts, signs provenance, and writes the completion record last.
   * `caveat` says why this machine may fail to start the release.
   */
  seal(
    plan: AnyPlan,
    signal: AbortSignal,
    progress: ReleaseProgress,
  ): Promise<Outcome<SealedRelease & { readonly stepsMs: number; readonly caveat?: string }>>;
  /**
   * Reads what the source declares about the target's relations to other targets. Without this method, no target has
   * any.
   */
  declare?(request: Pick<PlanOrder, 'target' | 'ref'>, signal: AbortSignal): Promise<Outcome<Declaration>>;
  /** The installed release, verified against its completion record; refused when missing or altered (F13). */
  installed(release: Digest): Promise<Outcome<SealedRelease>>;
  /** Call before restarting a release. Finds added files, and refuses the release if a sealed file differs (I2). */
  check?(release: Digest, added: AddedFiles, signal: AbortSignal): Promise<Outcome<ReleaseCheck>>;
  /** Deletes stages and releases that no record refers to, except those in `keep` (F4). */
  collect(keep: readonly Digest[], before?: BeforeCollect): Promise<void>;
}
