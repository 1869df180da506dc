import type { AnyPlan, PlannedStep, RunnerGrant, StepCaching } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { ListedTree } from '../source/listed-tree.ts';
import type { StageId } from './source-port.ts';

export interface CachedStep {
  readonly plan: AnyPlan;
  readonly step: PlannedStep & { readonly cache: StepCaching };
  readonly grant: RunnerGrant;
  /** The build's stage. Inputs are read from it, and outputs are written to it. */
  readonly stage: StageId;
  /** If given, the outputs are added to this list, and are not written. */
  readonly listed?: ListedTree | undefined;
}

/** The cache operations for one step. `key` covers the step's current inputs. */
export interface StepLookup {
  readonly key: Digest;
  /** Copies the cached outputs into the build's stage. Unless it returns `restored`, the stage is unchanged. */
  restore(): Promise<Outcome<'restored' | 'absent' | 'damaged'>>;
  /** Puts the inputs, and nothing else, into an empty stage for the step to run in. */
  prepare(apart: StageId): Promise<Outcome<'prepared'>>;
  /** Caches what the step left in that stage. Returns its size in bytes. */
  keep(apart: StageId): Promise<Outcome<number>>;
}

/** The results of cached steps, by target. Only one call per target may run at a time. */
export interface StepCachePort {
  /** Looks a step up in the cache. `bypassed` says why the step must run as an ordinary one in this tree. */
  look(cached: CachedStep): Promise<Outcome<StepLookup | { readonly bypassed: string }>>;
  /** Brings the target's entries within the plan's limits. */
  evict(plan: AnyPlan): Promise<void>;
  /** The targets that have entries. */
  targets(): Promise<readonly string[]>;
  clear(target: string): Promise<void>;
}
