import { messageOf } from '@idunn/kernel';
import { messageIn } from '../connection/api.ts';
import type { Cluster } from '../connection/cluster.ts';
import type { ApiTransport, ClusterCall, ClusterReply } from '../connection/transport.ts';

/**
 * How much of a response is read. It is more than any secret's length, so no secret is truncated before it is redacted.
 */
const BODY_BYTES = 262_144;

/** The connections that are known to pass the Host header on. */
const passingHost = new WeakSet<ApiTransport>();

/**
 * The API server passes the Host header on. A gateway in front of it might route by that header instead, and hand the
 * token to somebody else. So a request without the token goes first. Only an API server answers with an audit id.
 */
async function passesHost(transport: ApiTransport): Promise<boolean> {
  if (passingHost.has(transport)) return true;
  const { headers } = await transport.send({ path: '/version', headers: { host: 'idunn.invalid' }, isAnonymous: true });
  if ('audit-id' in headers) passingHost.add(transport);
  return passingHost.has(transport);
}

/** Sends a request through the API server to `NAME:PORT`. Returns the program's answer, or why there is none. */
export async function askThrough(
  { api, transport }: Cluster,
  [kind, address]: readonly ['pods' | 'services', string],
  call: ClusterCall,
  withinMs: number,
): Promise<ClusterReply | string> {
  // The path is normalized on its own first, so that no `..` in a recipe reaches another part of the API (I11).
  const { pathname, search } = new URL(`http://pod/${call.path.replace(/^\//, '')}`);
  const path = api.path(kind, address, 'proxy') + pathname + search;
  const { host, ...otherHeaders } = call.headers ?? {};
  try {
    const headers = {
      accept: '*/*',
      ...otherHeaders,
      ...(host !== undefined && (await passesHost(transport)) && { host }),
    };
    const reply = await transport.send({ ...call, path, headers }, withinMs, BODY_BYTES);
    // An error in the form of a Kubernetes `Status` comes from the API server, not from the program.
    return reply.status >= 400 && /^\{\s*"kind":\s*"Status"/.test(reply.text) ? messageIn(reply) : reply;
  } catch (fault) {
    return messageOf(fault);
  }
}
