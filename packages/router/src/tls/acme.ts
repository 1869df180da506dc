import { join } from 'node:path';
import type { SecureContext } from 'node:tls';
import { readPlainFileSync } from '@idunn/kernel';
import { z } from 'zod';
import { LIMITS } from '../limits.ts';
import { contextOf } from './pair.ts';

/** Where the files of each host name are kept, below the directory of the router's state. */
export const acmeDirectory = (state: string): string => join(state, 'acme', 'certificates');

/** The files of one name that the router reads. Key and chain share a file, so one rename replaces both. */
export const acmeFiles = (
  state: string,
  name: string,
): { readonly certificate: string; readonly challenge: string } => ({
  certificate: join(acmeDirectory(state), name, 'certificate.pem'),
  challenge: join(acmeDirectory(state), name, 'challenge.json'),
});

export const challengeSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('http-01'), token: z.string(), answer: z.string() }),
  z.object({ type: z.literal('tls-alpn-01'), cert: z.string(), key: z.string() }),
]);
export type PendingChallenge = z.infer<typeof challengeSchema>;

export const ACME_PROTOCOL = 'acme-tls/1';
const CHALLENGE_PATH = '/.well-known/acme-challenge/';

/**
 * Answers a certificate authority's challenges. They are read from their files on demand, so they survive a restart.
 */
export class Challenges {
  /**
   * Each asks the home of the name's service, which places its ACME orders. It returns `null` unless it knows that
   * home to be another machine.
   */
  readonly homes: ((name: string) => Promise<PendingChallenge | null> | null)[] = [];
  readonly #state: string;
  readonly #isManaged: (name: string) => boolean;

  constructor(state: string, isManaged: (name: string) => boolean) {
    this.#state = state;
    this.#isManaged = isManaged;
  }

  /** The body for a request of HTTP-01 (RFC 8555, 8.3); `null` for any other request. */
  answerTo(name: string, target: string): string | Promise<string | null> | null {
    if (!target.startsWith(CHALLENGE_PATH)) return null;
    const bodyOf = (pending: PendingChallenge | null): string | null =>
      pending?.type === 'http-01' && target === `${CHALLENGE_PATH}${pending.token}` ? pending.answer : null;
    return bodyOf(this.pending(name)) ?? this.#fromHome(name)?.then(bodyOf) ?? null;
  }

  /**
   * The certificate for a TLS-ALPN-01 handshake (RFC 8737, 3). The home is asked first, because a local file may be
   * stale.
   */
  contextFor(name: string): SecureContext | Promise<SecureContext | null> | null {
    return this.#fromHome(name)?.then(challengeContext) ?? challengeContext(this.pending(name));
  }

  /**
   * The client chooses the name, so only a name from a contract is used in a path. A damaged file fails only its own
   * order.
   */
  pending(name: string): PendingChallenge | null {
    if (!this.#isManaged(name)) return null;
    try {
      const bytes = readPlainFileSync(acmeFiles(this.#state, name).challenge, {
        limitBytes: LIMITS.certificateFileBytes,
      });
      return bytes === null ? null : challengeSchema.parse(JSON.parse(bytes.toString('utf8')));
    } catch {
      return null;
    }
  }

  #fromHome(name: string): Promise<PendingChallenge | null> | null {
    return this.homes.reduce<Promise<PendingChallenge | null> | null>((found, ask) => found ?? ask(name), null);
  }
}

function challengeContext(pending: PendingChallenge | null): SecureContext | null {
  if (pending?.type !== 'tls-alpn-01') return null;
  try {
    return contextOf({ cert: pending.cert, key: pending.key });
  } catch {
    return null;
  }
}
