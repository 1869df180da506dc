import { without } from '../http/fields.ts';
import type { RequestHead } from '../http/request-head.ts';
import { clientAddress } from './client-key.ts';
import type { TrustsPeer } from './trusted-proxies.ts';

/** CGI and WSGI give an app all of these under one name. */
const SPELLINGS: ReadonlySet<string> = new Set(['x-real-ip', 'x_real_ip', 'x-real_ip', 'x_real-ip']);
const MAY_HAVE_IT = /x[-_]real[-_]ip:/i;

/**
 * Sets `X-Real-IP` to the client's address. Even a trusted proxy's value is replaced, because a proxy that does not set
 * this header, such as Caddy, passes the visitor's own on.
 */
export function withRealIp(head: RequestHead, trusts: TrustsPeer): RequestHead {
  const lines = MAY_HAVE_IT.test(head.lines) ? without(head.lines, SPELLINGS) : head.lines;
  return { ...head, lines: `${lines}X-Real-IP: ${clientAddress(head.lines, trusts)}\r\n` };
}
