// Identifies who sent an API request: the operator, a tenant, a dashboard session or another member of the region.

import { readFile } from 'node:fs/promises';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Requester } from '@idunn/authority';
import { KEY_HEADER } from '@idunn/client';
import type { Evidence, Refusal } from '@idunn/kernel';
import type { PeerCredentials } from '@idunn/kernel/ownership';
import type { FastifyRequest } from 'fastify';
import type { ForwardedCaller } from '../../hosts/region/caller.ts';

/** The login uid that the kernel reports for a process without a login: `(uid_t) -1`. */
const NO_LOGIN = 4_294_967_295;

/** The name recorded for a caller on the operator's socket whose identity cannot be proven. */
export const OPERATOR = 'operator';

/** A session of the page, or a caller on a tenant's socket. The API routes a request before it calls these checks. */
export interface ApiVisitor extends Requester {
  readonly rights: Exclude<ForwardedCaller['rights'], 'operator'>;
  /** Set for a session that has logged in on this machine. */
  readonly session?: { readonly id: string; readonly expiresAtMs: number };
  whyNotListed(request: FastifyRequest): Refusal | null;
  whyNotPermitted(request: FastifyRequest): Promise<Refusal | null>;
  /** Whether the caller may see a target's events. If omitted, the caller sees all. */
  readonly sees?: (target: string) => boolean;
  /** Set for a person who was invited to only some apps: those apps, and the parts that they have now. */
  readonly services?: readonly string[] | undefined;
  /** Returns the part of a route's answer that such a person may see. */
  readonly narrow?: (route: string, answer: unknown) => unknown;
}

/** The requests from the page or a tenant's socket. All others came from the operator. */
export const visitors = new WeakMap<IncomingMessage, ApiVisitor>();

/** The requests that another member of the region has sent. */
export const forwarded = new WeakMap<IncomingMessage, ForwardedCaller>();

/**
 * A guest is a visitor whose request another member forwarded. A guest may see the service that the request names, but
 * not the rest of this machine's fleet.
 */
export const isGuest = ({ raw }: FastifyRequest): boolean => forwarded.has(raw) && visitors.has(raw);

export const isSession = ({ raw }: FastifyRequest): boolean =>
  visitors.has(raw) && visitors.get(raw)?.rights !== 'tenant';

/** A session that logged in by passkey or single sign-on, and not by a link of `idunn open`. */
export const isInvited = ({ raw }: FastifyRequest): boolean => visitors.get(raw)?.actor.startsWith('person:') === true;

export const fieldsOf = (value: unknown): Record<string, unknown> => (typeof value === 'object' ? { ...value } : {});

/** The method and the API's own pattern, such as `GET /v1/inspect/:id`. */
export const patternOf = ({ method, routeOptions }: FastifyRequest): string => `${method} ${routeOptions.url}`;

/**
 * Who sent a request, and why. Any caller on the operator's socket (mode 0600) may do everything, so the name is only
 * recorded. Call this after validating the body with a schema that includes `reasonShape`.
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
  // Over ssh, this header holds the key's name in authorized_keys. It is added to the proven identity.
  const key = headers?.[KEY_HEADER];
  const keySuffix = typeof key === 'string' && /^[a-z0-9-]{1,63}$/.test(key) ? `/key:${key}` : '';
  const visitor = raw && (forwarded.get(raw) ?? visitors.get(raw));
  return {
    actor: visitor?.actor ?? (await parts.requester(socket)) + keySuffix,
    tenant: visitor?.tenant ?? 'local',
    ...(typeof reason === 'string' ? { reason } : {}),
  };
}

export interface RequesterOptions {
  readonly peerOf: (socket: Socket) => PeerCredentials | null;
  readonly loginOf: (uid: number) => Promise<Evidence<string>>;
  /** Reads a process's login uid from the kernel. */
  readonly loginUidOf?: (pid: number) => Promise<number | null>;
}

/**
 * Identifies a caller through the kernel, never by what the caller says. `login:ada` is the user who logged in, even
 * after `sudo` or `su`. `user:ada` is the process's user, if there was no login.
 */
export function createRequesters({
  peerOf,
  loginOf,
  loginUidOf = readLoginUid,
}: RequesterOptions): (socket: Socket) => Promise<string> {
  const names = new Map<number, string>();
  const lookUpUserName = async (uid: number): Promise<string> => {
    const cachedName = names.get(uid);
    if (cachedName !== undefined) return cachedName;
    const name = await loginOf(uid);
    if (name.kind === 'seen') names.set(uid, name.value);
    return name.kind === 'seen' ? name.value : String(uid);
  };
  return async (socket) => {
    const peer = peerOf(socket);
    if (peer === null) return OPERATOR;
    // The caller is waiting for our response, so its pid cannot have been reused.
    const login = await loginUidOf(peer.pid);
    return login === null ? `user:${await lookUpUserName(peer.uid)}` : `login:${await lookUpUserName(login)}`;
  };
}

/** The uid that a process inherited from its login. `null` without a login, as in a container or a timer's job. */
async function readLoginUid(pid: number): Promise<number | null> {
  const text = await readFile(`/proc/${pid}/loginuid`, 'utf8').catch(() => '');
  const uid = /^\d+$/.test(text.trim()) ? Number(text) : NO_LOGIN;
  return uid === NO_LOGIN ? null : uid;
}
