import type { Outcome } from '@idunn/kernel';
import type { OriginAccess, SecretGrant } from '@idunn/release';
import type { Git } from './process.ts';

/** What a git that talks to one server has beside its words. Its other calls have none of it. */
export interface GitConnection {
  /** Given in the environment: every user can read a program's words. */
  readonly settings?: Readonly<Record<string, string>>;
  readonly environment?: Readonly<Record<string, string>>;
  /** It starts there, even where it could not get there by the path. */
  readonly directory?: string;
  /** Taken out of what git and the server say (F30). */
  readonly hidden?: readonly string[];
}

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
