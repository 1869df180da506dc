import { posix } from 'node:path';
import type { Plan } from './plan.ts';

/** What only a target with a process has. */
type OfProcess =
  | 'launch'
  | 'health'
  | 'continuity'
  | 'state'
  | 'rehearsal'
  | 'capabilities'
  | 'contracts'
  | 'graph'
  | 'rollout'
  | 'region'
  | 'replicas'
  | 'transition';

/** The plan of a static release: a sealed tree and no process. */
export interface StaticPlan extends Omit<Plan, OfProcess | 'schema'> {
  readonly schema: 'idunn.static-plan/v1';
  readonly site: SiteContract;
  /** Declared so that `launch` can be read from either kind of plan. */
  readonly launch?: never;
}

/** What is built and sealed. */
export type AnyPlan = Plan | StaticPlan;

export const isStaticPlan = (plan: AnyPlan): plan is StaticPlan => plan.schema === 'idunn.static-plan/v1';

export interface SiteContract {
  /** The id of the `directory` artifact that is served. */
  readonly artifact: string;
  /** Holds one directory for each transaction that brought a release. */
  readonly releaseRoot: string;
  /** The symbolic link that names the directory which is served. */
  readonly currentLink: string;
  /** The operator's file that each flip copies beside the artifact; `destination` is a single name. */
  readonly carry: { readonly source: string; readonly destination: string } | null;
  /** The page that answers a navigation to a path without a file, relative to the artifact; `null`: 404. */
  readonly fallback: string | null;
  /** How long after a flip the hashed assets of the releases before it are still found. */
  readonly keepAssetsMs: number;
  /** Names with a dot in front that are served. */
  readonly dotfiles?: readonly string[];
  /** Where several set one header of a file, the last wins. */
  readonly headers?: readonly SiteHeaders[];
}

/** The paths outside Idunn's own directories that a static release uses. The link itself is never followed. */
export const sitePaths = ({ releaseRoot, currentLink, carry }: SiteContract): readonly string[] => [
  releaseRoot,
  posix.dirname(currentLink),
  ...(carry === null ? [] : [carry.source]),
];

/** Response headers for the files that `path` matches. It begins with a slash, and may hold `*`. */
export interface SiteHeaders {
  readonly path: string;
  readonly values: Readonly<Record<string, string>>;
}
