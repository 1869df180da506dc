import type { Digest } from '@idunn/kernel';
import type { SourceFacts } from './source-facts.ts';

/** A plan with this has no steps and no runners: its artifacts and its recipe come from a package. */
export interface PackageContract {
  /** The repository, as the binding writes it, such as `registry.example.org/acme/web`. */
  readonly repository: string;
  /** The digest of the exact bytes of the package's manifest. */
  readonly digest: Digest;
  /** The build that sealing must produce. */
  readonly build: Digest;
  /** What the builder fetched and ran. It is part of the build's digest, and is not repeated here. */
  readonly made: {
    readonly inputs: readonly { readonly id: string; readonly sha256: Digest }[];
    readonly steps: readonly {
      readonly id: string;
      readonly stage: string;
      readonly profile: string;
      readonly argv: readonly string[];
      readonly cwd: string;
    }[];
  };
}

/** The `ref` that selects exactly the same source again. */
export const pinnedRef = (plan: { readonly package?: PackageContract; readonly source: SourceFacts }): string =>
  plan.package?.digest ?? plan.source.commit;
