// The two tokens of a website's login. Both are signed envelopes, written as `PAYLOAD.SIGNATURE` in base64url.

import { type SigningKey, signEnvelope, signedBy, verificationKeyOf } from '@idunn/kernel';
import { z } from 'zod';
import { jsonOf } from '../state/replay.ts';

/** The path, below a website's prefix, to which the dashboard returns a visitor. */
export const RETURN_PATH = '/.idunn/login';

const visit = z.object({
  /** The website's name in its route. The key belongs to one service, so no token needs to name that. */
  website: z.string(),
  origin: z.string(),
  /** The person's session in the dashboard. The visit ends with it. */
  session: z.string(),
  user: z.string(),
  untilMs: z.number(),
});

const SHAPES = {
  /** The router signs this, and the browser keeps it in a cookie. */
  visit,
  /** The daemon signs this, and the browser brings it to `RETURN_PATH`. */
  ticket: visit.extend({
    /** The digest of a cookie of the browser that asked. No other browser can use the ticket. */
    state: z.string(),
    /** The page that the visitor wanted, with its query. */
    path: z.string().regex(/^\/[!-~]*$/),
    redeemByMs: z.number(),
  }),
};

type TokenKind = keyof typeof SHAPES;
type Claims<Kind extends TokenKind> = z.infer<(typeof SHAPES)[Kind]>;
export type WebsiteVisit = Claims<'visit'>;
export type VisitTicket = Claims<'ticket'>;

/** The signature covers the type, so a ticket is no cookie. */
const typeOf = (kind: TokenKind): string => `application/vnd.idunn.website-${kind}+json`;

export function signToken<Kind extends TokenKind>(kind: Kind, claims: Claims<Kind>, key: SigningKey): string {
  const { payload, signatures } = signEnvelope(claims, [key], typeOf(kind));
  const parts = [payload, ...signatures.map(({ sig }) => sig)];
  return parts.map((part) => Buffer.from(part, 'base64').toString('base64url')).join('.');
}

/**
 * Returns a token's claims, or `null` unless the key has signed them. `isWanted` runs first, so that a stranger's
 * guess costs no check of a signature.
 */
export function readToken<Kind extends TokenKind>(
  kind: Kind,
  token: string,
  key: SigningKey,
  isWanted: (unproven: WebsiteVisit) => boolean,
): Claims<Kind> | null {
  const [, payload, sig = ''] = /^([\w-]+)\.([\w-]{86})$/.exec(token) ?? [];
  if (payload === undefined) return null;
  const { data } = SHAPES[kind].safeParse(jsonOf(Buffer.from(payload, 'base64url').toString()));
  if (data === undefined || !isWanted(data)) return null;
  const envelope = { payloadType: typeOf(kind), payload, signatures: [{ keyid: key.keyId, sig }] };
  return signedBy(envelope, verificationKeyOf(key)) ? (data as Claims<Kind>) : null;
}
