// The effects that a decision about a static site can request, and the evidence that such a decision reads.

import type { StaticPlan } from '@idunn/config';
import type { Digest, Evidence } from '@idunn/kernel';
import type { SiteCheck, SiteLink } from '../ports/site-port.ts';
import type { SiteDirectory } from '../records/site.ts';

export interface SiteEffectShapes {
  'install-site': { asks: { site: SiteDirectory }; answers: 'installed' };
  /** A check is valid for one `round`. Every freeze begins a new round. */
  'check-site': { asks: { site: SiteDirectory; round: number }; answers: SiteCheck };
  'flip-site': { asks: { site: SiteDirectory }; answers: { carried: Digest | null } };
  'serve-site': { asks: { plan: Digest }; answers: { served: string | null } };
  /** `plan` is `null` for a site that is not in the records. */
  'withdraw-site': { asks: { plan: Digest | null }; answers: 'withdrawn' };
  'prune-site': { asks: { plan: Digest; keep: readonly string[] }; answers: 'pruned' };
}

/** Read again for each decision about a static release. */
export interface SiteEvidence {
  readonly plans: Readonly<Record<Digest, StaticPlan>>;
  readonly link: Evidence<SiteLink>;
  /** The site's route is being served, but no flip is recorded. */
  readonly isUnrecorded?: true;
}
