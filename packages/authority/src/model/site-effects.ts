import type { Digest, Evidence } from '@idunn/kernel';
import type { StaticPlan } from '@idunn/release';
import type { SiteCheck, SiteLink } from '../ports/site-port.ts';
import type { SiteDirectory } from '../records/site.ts';

export interface SiteEffectShapes {
  'install-site': { asks: { site: SiteDirectory }; answers: 'installed' };
  /** A check counts for one `round`; every freeze begins another. */
  'check-site': { asks: { site: SiteDirectory; round: number }; answers: SiteCheck };
  'flip-site': { asks: { site: SiteDirectory }; answers: { carried: Digest | null } };
  'serve-site': { asks: { plan: Digest }; answers: { served: string | null } };
  /** Without a plan: of a site that is in no record. */
  'withdraw-site': { asks: { plan: Digest | null }; answers: 'withdrawn' };
  'prune-site': { asks: { plan: Digest; keep: readonly string[] }; answers: 'pruned' };
}

/** Read anew for each decision about a static release. */
export interface SiteEvidence {
  readonly plans: Readonly<Record<Digest, StaticPlan>>;
  readonly link: Evidence<SiteLink>;
  /** Its route is served, and no flip is on record. */
  readonly isUnrecorded?: true;
}
