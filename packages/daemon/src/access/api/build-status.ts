import type { BuildLife, DeepReadonly, LifeAnswer, LifeList, LifeRequests } from '@idunn/client';
import type { Outcome } from '@idunn/kernel';

export type ShownBuild = DeepReadonly<LifeAnswer>;
export type ListedBuild = DeepReadonly<BuildLife>;
export type BuildStatusChange = {
  [V in keyof LifeRequests]: { readonly verb: V; readonly renews?: boolean } & Omit<LifeRequests[V], 'waitMs'>;
}[keyof LifeRequests];

/** The builds of one machine, or of all machines of a region, for one caller. */
export interface BuildStatusApi {
  list(): Promise<DeepReadonly<LifeList>>;
  /** Waits at most `waitMs` for a revoked build to be gone. */
  show(build: string, waitMs: number): Promise<Outcome<ShownBuild>>;
  change(build: string, change: BuildStatusChange, waitMs: number): Promise<Outcome<ShownBuild>>;
}
