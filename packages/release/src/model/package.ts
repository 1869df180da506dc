import type { Digest } from '@idunn/kernel';
import type { BuildContent } from '../seal/seal.ts';
import type { AnyPlan } from './site.ts';

/** A plan with this has no steps and no runners: its artifacts and its recipe come from a package. */
export interface PackageContract {
  /** As the binding writes it, such as `registry.example.org/acme/web`. */
  readonly repository: string;
  /** Over the exact bytes of the package's manifest. */
  readonly digest: Digest;
  /** The build that sealing must come to. */
  readonly build: Digest;
  /** What the builder fetched and ran. It is a part of the build's digest, and nothing here does it again. */
  readonly made: Pick<BuildContent, 'inputs' | 'steps'>;
}

/** The `ref` that plans the very same source again. */
export const pinnedRef = (plan: Pick<AnyPlan, 'package' | 'source'>): string =>
  plan.package?.digest ?? plan.source.commit;
