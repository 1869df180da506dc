import type { ProposedWebsite } from '@idunn/schemas';

export interface ChosenWebsites {
  /** The first website comes first. */
  readonly websites: readonly ProposedWebsite[];
  /** The domains of `--domain` that are still to be given to the first website. */
  readonly domains: readonly string[];
  /** For each website, the same one as the file declares it. Set if the file's domains were not all taken. */
  readonly declared?: readonly ProposedWebsite[];
}
