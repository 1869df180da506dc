import { readFile } from 'node:fs/promises';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Requester } from '@idunn/authority';
import { KEY_HEADER } from '@idunn/client';
import type { Evidence, Refusal } from '@idunn/kernel';
import type { PeerCredentials } from '@idunn/kernel/ownership';
import type { FastifyRequest } from 'fastify';

/** `(uid_t) -1`: nobody logged in. */
const NO_LOGIN = 4_294_967_295;

/** Whoever may open the operator's socket and of whom nothing else can be proven. */
export const OPERATOR = 'operator';

/** A session of the page, or a caller on a tenant's socket. Its checks get the request once the API has routed it. */
interface Visitor extends Requester {
  whyNotListed(request: FastifyRequest): Refusal | null;
  whyNotPermitted(request: FastifyRequest): Promise<Refusal | null>;
  /** Whether it is told the events of a target. Absent: of all. */
  readonly sees?: (target: string) => boolean;
}

/** The requests that came through the page's gate or a tenant's. All others came from the operator. */
export const visitors = new WeakMap<IncomingMessage, Visitor>();

/**
 * Who sent a request, and why. Whoever reaches the operator's socket (mode 0600) may ask for everything; who it was is
 * recorded. Call it once the body has passed its schema, which takes the reason by `reasonShape`.
 */
export async function whoAsks(
  parts: { requester(socket: Socket): Promise<string> },
  {
    socket,
    body,
    headers,
    raw,
  }: {
    readonly socket: Socket;
    readonly body: unknown;
    readonly headers?: IncomingHttpHeaders;
    readonly raw?: IncomingMessage;
  },
): Promise<Requester> {
  const reason = (body as { readonly reason?: unknown } | null | undefined)?.reason;
  // The bridge takes the name from the key's line in authorized_keys. It adds to what is proven, and replaces nothing.
  const key = headers?.[KEY_HEADER];
  const through = typeof key === 'string' && /^[a-z0-9-]{1,63}$/.test(key) ? `/key:${key}` : '';
  const visitor = raw && visitors.get(raw);
  return {
    actor: visitor?.actor ?? (await parts.requester(socket)) + through,
    tenant: visitor?.tenant ?? 'local',
    ...(typeof reason === 'string' ? { reason } : {}),
  };
}

export interface RequesterOptions {
  readonly peerOf: (socket: Socket) => PeerCredentials | null;
  readonly loginOf: (uid: number) => Promise<Evidence<string>>;
  /** The kernel's word about who logged in, of one process. */
  readonly loginUidOf?: (pid: number) => Promise<number | null>;
}

/**
 * Names who asks, with how it is known: `login:ada` logged in, whatever `sudo` or `su` made of her since; `user:ada` is
 * whom the asking process runs as, where no login stands behind it. Nothing that a program says of itself is taken.
 */
export function createRequesters({
  peerOf,
  loginOf,
  loginUidOf = readLoginUid,
}: RequesterOptions): (socket: Socket) => Promise<string> {
  const names = new Map<number, string>();
  const nameOf = async (uid: number): Promise<string> => {
    const known = names.get(uid);
    if (known !== undefined) return known;
    const name = await loginOf(uid);
    if (name.kind === 'seen') names.set(uid, name.value);
    return name.kind === 'seen' ? name.value : String(uid);
  };
  return async (socket) => {
    const peer = peerOf(socket);
    if (peer === null) return OPERATOR;
    // It waits for our answer, so its pid is still its own.
    const login = await loginUidOf(peer.pid);
    return login === null ? `user:${await nameOf(peer.uid)}` : `login:${await nameOf(login)}`;
  };
}

/** Set where a person logs in, and inherited; `null` where nobody did, as in a container or for a timer's job. */
async function readLoginUid(pid: number): Promise<number | null> {
  const text = await readFile(`/proc/${pid}/loginuid`, 'utf8').catch(() => '');
  const uid = /^\d+$/.test(text.trim()) ? Number(text) : NO_LOGIN;
  return uid === NO_LOGIN ? null : uid;
}
