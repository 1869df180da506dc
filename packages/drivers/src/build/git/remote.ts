import type { SecretGrant } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { OriginAccess } from '@idunn/release';
import type { Git } from './process.ts';

/** One fetch from a server, with its credentials. */
export interface Visit {
  readonly git: Git;
  readonly target: string;
  readonly origin: string;
  readonly access: OriginAccess | null;
  readonly readSecret: (secret: SecretGrant) => Promise<Outcome<Buffer>>;
  /** Fetches with this git. `url` is the origin as passed to git. */
  readonly fetch: (git: Git, url: string) => Promise<Outcome<'fetched'>>;
  readonly signal: AbortSignal;
}

/** Git's standard error for a fetch whose failure is not yet classified. Otherwise empty. */
export function complaintOf(fetched: Outcome<unknown>): string {
  if (fetched.ok || fetched.refusal.code !== 'source-unreachable') return '';
  return (fetched.refusal.detail as { readonly stderr?: string } | undefined)?.stderr ?? '';
}
