import { parseOrigin, type SecretGrant } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { OriginAccess } from '@idunn/release';
import { transportOf } from './command.ts';
import { overHttps } from './https.ts';
import { fetchHead, type Origin } from './origin.ts';
import type { Git } from './process.ts';
import type { Visit } from './remote.ts';
import { overSsh, type SshOptions } from './ssh.ts';

/** The credentials and settings for access to private origins. */
export interface PrivateOrigins {
  /** Called for each fetch, so that a credential or host key removed from the binding is no longer used (I11). */
  access(target: string, origin: string): OriginAccess | null;
  readSecret(secret: SecretGrant): Promise<Outcome<Buffer>>;
  readonly ssh: SshOptions;
}

const NONE: PrivateOrigins = {
  access: () => null,
  readSecret: ({ name }) => Promise.resolve(refused(refusal('secret-not-set', `${name} is not set.`))),
  ssh: { find: () => null, keys: '/nonexistent' },
};

/** Fetches a ref into the object cache in `directory`, over the origin's transport. */
export function fetchOrigin(
  git: Git,
  { target, origin, ref, directory }: Origin & { readonly target: string; readonly directory: string },
  origins: PrivateOrigins | undefined,
  signal: AbortSignal,
): Promise<Outcome<'fetched'>> {
  const fetch: Visit['fetch'] = (connected, url) => fetchHead(connected, directory, { origin, ref }, signal, url);
  return visitOrigin({ git, target, origin, fetch, signal }, origins);
}

/** Calls `fetch` with a git that has the origin's credential. */
export function visitOrigin(
  request: Omit<Visit, 'access' | 'readSecret'>,
  origins: PrivateOrigins = NONE,
): Promise<Outcome<'fetched'>> {
  const { git, target, origin, fetch } = request;
  if (transportOf(origin) === 'file') return fetch(git, origin);
  const access = origins.access(target, origin);
  const visit: Visit = { ...request, access, readSecret: (secret) => origins.readSecret(secret) };
  const parsed = parseOrigin(origin);
  return parsed?.transport === 'ssh' ? overSsh(visit, parsed, origins.ssh) : overHttps(visit);
}
