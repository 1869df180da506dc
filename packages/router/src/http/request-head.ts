import { Fields } from './fields.ts';
import { type Framing, framingLine, lengthOf, listOf, REQUEST_HEAD, TAB_AFTER_CODING } from './grammar.ts';
import type { Forwarding } from './peer.ts';
import { BODILESS, METHODS } from './registry.ts';

export interface RequestHead {
  readonly method: string;
  /** Path and query, or `*`. */
  readonly target: string;
  /** The minor version: HTTP/1.0 or 1.1. */
  readonly minor: 0 | 1;
  readonly host: string;
  /** The fields for the service, including the forwarding headers, without framing and connection fields. */
  readonly lines: string;
  readonly framing: Framing;
  readonly hasBody: boolean;
  /** Whether another request may follow on the client's connection. */
  readonly persistent: boolean;
  /** The protocol that the client asks to upgrade to. */
  readonly upgrade: string | null;
  /** The client may wait for `100 Continue` before it sends its body. */
  readonly expectsContinue: boolean;
  readonly nonce: string | null;
  /** Set once the website's login has admitted the request. `user` is `null` for a stranger on an open path. */
  readonly visitor?: { readonly user: string | null };
}

export type RequestFault =
  'request-malformed' | 'request-ambiguous' | 'request-unforwardable' | 'request-upgrade-unsupported';

/**
 * Parses a complete head, given as Latin-1. Rejects anything that a service could parse differently from the router.
 */
export function readRequestHead(text: string, peer: Forwarding): RequestHead | RequestFault {
  if (!REQUEST_HEAD.test(text)) return 'request-malformed';
  const space = text.indexOf(' ');
  const lineEnd = text.indexOf('\r', space);
  const method = METHODS.get(text.slice(0, space));
  if (method === undefined) return 'request-malformed';
  if (method === 'CONNECT') return 'request-upgrade-unsupported';

  const minor = text[lineEnd - 1] === '1' ? 1 : 0;
  const fields = new Fields(text, lineEnd + 2, 'request');
  // HTTP/1.1 needs exactly one Host header, and HTTP/1.0 at most one (RFC 9112, 3.2).
  if (fields.hosts > 1 || fields.hosts < minor) return 'request-ambiguous';
  const host = fields.host ?? '';
  const target = requestTarget(text.slice(space + 1, lineEnd - ' HTTP/1.1'.length), host);
  if (target === null) return 'request-ambiguous';

  const framing = framingOf(fields, minor);
  if (typeof framing === 'string' && framing !== 'chunked') return framing;
  if (framing === 'chunked' && TAB_AFTER_CODING.test(text)) return 'request-ambiguous';
  const hasBody = framing !== null && framing !== 0;
  return {
    method,
    target,
    minor,
    host,
    lines:
      fields.lines + (fields.hosts === 0 ? 'Host: \r\n' : '') + peer.forwardedLines(host, target, fields.forwarded),
    // A request without a body gets `Content-Length: 0` if its method could have one (RFC 9110, 8.6).
    framing: framing ?? (BODILESS.has(method) ? null : 0),
    hasBody,
    persistent: fields.persists(minor),
    upgrade: hasBody ? null : acceptedUpgrade(fields),
    expectsContinue: fields.expect?.toLowerCase() === '100-continue',
    nonce: fields.nonce,
  };
}

/** The request's head as it is sent to a service, with the router's own HTTP version (RFC 9110, 2.5). */
export function requestText(head: RequestHead, persistent: boolean): string {
  const connection = persistent ? 'Connection: keep-alive\r\n\r\n' : 'Connection: close\r\n\r\n';
  const last = head.upgrade === null ? connection : `Connection: Upgrade\r\nUpgrade: ${head.upgrade}\r\n\r\n`;
  return `${head.method} ${head.target} HTTP/1.1\r\n${head.lines}${framingLine(head.framing)}${last}`;
}

/** Accepts an absolute URL if its authority matches Host, and forwards it as a path (RFC 9112, 3.2.2). */
function requestTarget(url: string, host: string): string | null {
  if (url[0] === '/' || url === '*') return url;
  const [, authority, rest = ''] = /^https?:\/\/([\w.:[\]%~-]+)([/?].*)?$/i.exec(url) ?? [];
  if (authority?.toLowerCase() !== host.toLowerCase()) return null;
  return rest.startsWith('/') ? rest : `/${rest}`;
}

function framingOf({ length, coding }: Fields, minor: 0 | 1): Framing | RequestFault {
  if (coding === null) return length === null ? null : (lengthOf(length) ?? 'request-ambiguous');
  // A transfer coding is invalid together with a length, in HTTP/1.0, and after `chunked` (RFC 9112, 6.1 and 6.3).
  const codings = listOf(coding);
  if (length !== null || minor === 0 || codings.slice(0, -1).includes('chunked')) return 'request-ambiguous';
  // Any other coding would be lost when the body is framed again.
  return codings.length === 1 && codings[0] === 'chunked' ? 'chunked' : 'request-unforwardable';
}

/**
 * An upgrade offer may be ignored (RFC 9110, 7.8). Ignore an offer of HTTP/2, because its tunnel would let requests
 * bypass the router.
 */
function acceptedUpgrade({ upgrade, options }: Fields): string | null {
  if (upgrade === null || upgrade === '' || !options.includes('upgrade')) return null;
  return /\bh2c?\b/i.test(upgrade) ? null : upgrade;
}
