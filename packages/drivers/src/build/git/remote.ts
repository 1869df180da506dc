import type { Outcome } from '@idunn/kernel';
import type { OriginAccess, SecretGrant } from '@idunn/release';
import type { Git } from './process.ts';

/** One fetch from a server, and what it takes to be let in. */
export interface Visit {
  readonly git: Git;
  readonly target: string;
  readonly origin: string;
  readonly access: OriginAccess | null;
  readonly readSecret: (secret: SecretGrant) => Promise<Outcome<Buffer>>;
  /** Fetches with this git, from the origin as git is told it. */
  readonly fetch: (git: Git, url: string) => Promise<Outcome<'fetched'>>;
  readonly signal: AbortSignal;
}

/** What git said of a fetch that failed for no reason that is known yet; otherwise nothing. */
export function complaintOf(fetched: Outcome<unknown>): string {
  if (fetched.ok || fetched.refusal.code !== 'source-unreachable') return '';
  return (fetched.refusal.detail as { readonly stderr?: string } | undefined)?.stderr ?? '';
}
