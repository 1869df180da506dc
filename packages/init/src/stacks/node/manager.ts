import type { Facts } from '../../facts.ts';

/** A package manager for package.json. The string arrays are arguments to its program. */
export interface PackageManager {
  readonly program: string;
  readonly lockfiles: readonly string[];
  /** Distinguishes this manager from another with the same lockfile. `files` are the files next to the lockfile. */
  readonly isUsed?: (facts: Facts, files: readonly string[]) => boolean;
  /** Installs everything that the lockfile pins. */
  readonly whole: readonly string[];
  /** Installs what is needed at run time. */
  readonly serving: readonly string[];
  /** Removes what only the build needed; `null` if it cannot. */
  readonly prune: readonly string[] | null;
  /** The files that an install reads, in addition to the manifest and lockfile. */
  readonly settings: readonly string[];
  /** Why node_modules cannot be reused by another build; `null` if it can. */
  readonly whyUncached?: (facts: Facts, isPruned: boolean) => string | null;
  /** In a workspace, the programs of all packages are in the root's node_modules. */
  readonly hoists: boolean;
  readonly buildVariables?: Readonly<Record<string, string>>;
  readonly registry: string;
}
