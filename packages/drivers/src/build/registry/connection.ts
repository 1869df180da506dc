import { readFile } from 'node:fs/promises';
import { type IncomingMessage, request as plainRequest } from 'node:http';
import { request as tlsRequest } from 'node:https';
import { pipeline } from 'node:stream';
import { getCACertificates } from 'node:tls';
import type { RegistrySettings } from '@idunn/config';
import { isErrno, messageOf } from '@idunn/kernel';
import { jsonOf, PACKAGE_LIMITS } from '@idunn/release';
import { z } from 'zod';
import { apiHost, loginFor } from './credentials.ts';
import { RegistryFault } from './fault.ts';

/** How long a connection may be silent. */
const IDLE_MS = 60_000;
const REDIRECTS = 5;
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/;

const tokenAnswer = z.object({ token: z.string().optional(), access_token: z.string().optional() });
/** `detail` may be any JSON. GitLab names the cause of a refusal only there, as a text. */
const optionalText = z.string().optional().catch(undefined);
const errorAnswer = z.object({
  errors: z.array(z.object({ code: z.string(), message: optionalText, detail: optionalText })),
});

export interface RegistryRequest {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PATCH' | 'PUT' | 'DELETE';
  readonly headers?: Readonly<Record<string, string | number>>;
  /** Creates a new stream for each attempt. */
  readonly body?: () => AsyncIterable<Uint8Array>;
}

export interface RegistryAccess {
  readonly repository: string;
  readonly access: 'pull' | 'push';
  readonly settings: RegistrySettings;
  readonly dockerConfig: string;
  /** `USER:PASSWORD` from a binding, in place of the machine's logins. */
  readonly pair?: string;
  /** Whether the container engine reaches this mirror without TLS. */
  readonly plain?: 'always' | 'allowed' | 'never';
  /** The path of a mirror's API, if that is not `/v2`. */
  readonly apiPath?: string;
  readonly signal: AbortSignal;
}

function unreadable(error: unknown): never {
  throw new RegistryFault('registry-insecure', `registry.ca_file cannot be read: ${messageOf(error)}.`);
}

export type RegistryConnection = ReturnType<typeof connect>;

/** Requests about one repository, with its login and its redirects. Only the registry's own origin gets the login. */
export function connect({
  repository,
  access,
  settings,
  dockerConfig,
  pair,
  plain = 'never',
  apiPath = '/v2',
  signal,
}: RegistryAccess) {
  const [host, name] = [apiHost(repository), repository.slice(repository.indexOf('/') + 1)];
  const base = new URL(`${plain === 'always' ? 'http' : 'https'}://${host}${apiPath}/${name}/`);
  const mayBePlain = (url: URL): boolean =>
    (plain !== 'never' && url.host === host) ||
    LOOPBACK.test(url.hostname) ||
    !!settings.plain_http?.includes(url.host);
  let authorization: string | null = null;
  let loginDescription = 'without a login';

  async function exchange(url: URL, { method, headers, body }: RegistryRequest, login: string | null) {
    // A registry that is reached over TLS must not redirect to plain HTTP, not even on loopback.
    if (url.protocol !== 'https:' && !(url.protocol === base.protocol && mayBePlain(url))) {
      throw new RegistryFault('registry-insecure', `${host} leads to ${url.protocol}//${url.host}, which lacks TLS.`);
    }
    const ca = settings.ca_file && [...getCACertificates(), await readFile(settings.ca_file, 'utf8').catch(unreadable)];
    const allHeaders = { 'user-agent': 'idunn', ...headers, ...(login !== null && { authorization: login }) };
    // Some registries discard an upload when a chunk is interrupted, so finish the chunk even after an abort.
    const options = {
      method,
      headers: allHeaders,
      timeout: IDLE_MS,
      ...(method !== 'PATCH' && { signal }),
      ...(ca && { ca }),
    };
    return new Promise<IncomingMessage>((resolve, reject) => {
      const request = (url.protocol === 'https:' ? tlsRequest : plainRequest)(url, options, resolve);
      request.on('timeout', () => request.destroy(new Error(`it was silent for ${IDLE_MS / 1_000} s`)));
      request.on('error', reject);
      if (body === undefined) request.end();
      else pipeline(body(), request, () => {});
    });
  }

  /** Answers an authentication challenge, with the login itself or with a token that the realm issues for it. */
  async function logIn(challenge: string, mountFrom: string | null): Promise<string | null> {
    const login =
      pair !== undefined
        ? { basic: `Basic ${Buffer.from(pair).toString('base64')}`, described: 'with the binding’s login' }
        : await loginFor(`${host}/${name}`, settings.auth_file ?? dockerConfig, settings.auth_file !== undefined);
    loginDescription = login.described;
    if (!/^bearer /i.test(challenge)) return login.basic;

    const parameter = (key: string) =>
      new RegExp(`[ ,]${key}=(?:"([^"]*)"|([^\\s,]*))`, 'i').exec(challenge)?.slice(1).join('');
    const [realm, service] = [URL.parse(parameter('realm') ?? ''), parameter('service')];
    if (realm === null) throw new RegistryFault('registry-unusable', `${host} asks for a token, and names no realm.`);
    if (service !== undefined) realm.searchParams.set('service', service);
    realm.searchParams.set('scope', `repository:${name}:${access === 'push' ? 'pull,push' : 'pull'}`);
    if (mountFrom !== null) realm.searchParams.append('scope', `repository:${mountFrom}:pull`);
    const answer = await expect(await exchange(realm, { method: 'GET' }, login.basic), 'a token', 200);
    const { token, access_token: accessToken } = tokenAnswer.safeParse(jsonOf(await bodyOf(answer))).data ?? {};
    if (/^[!-~]+$/.test(token ?? accessToken ?? '')) return `Bearer ${token ?? accessToken}`;
    throw new RegistryFault('registry-denied', `${realm.host} gave no token for ${repository} ${loginDescription}.`);
  }

  /** `path` is relative to the repository, or a Location from the registry. The response's `url` is the final URL. */
  async function ask(path: string, request: RegistryRequest): Promise<IncomingMessage> {
    let url = new URL(path, base);
    for (let redirects = 0, isLoggedIn = false; redirects <= REDIRECTS;) {
      const isRegistryOrigin = url.origin === base.origin;
      const answer = await exchange(url, request, isRegistryOrigin ? authorization : null).catch((error: unknown) => {
        if (!isRegistryOrigin || base.protocol === 'http:' || !isErrno(error, 'EPROTO')) throw error;
        if (mayBePlain(base)) return null;
        throw new RegistryFault('registry-insecure', `${host} speaks no TLS.`);
      });
      // `null` means that the registry speaks no TLS and that plain HTTP is allowed, so retry without TLS.
      if (answer === null) {
        base.protocol = url.protocol = 'http:';
        continue;
      }
      const { statusCode: status = 0, headers } = answer;
      if (status === 401 && isRegistryOrigin && !isLoggedIn) {
        answer.resume();
        authorization = await logIn(headers['www-authenticate'] ?? '', url.searchParams.get('from'));
        isLoggedIn = true;
      } else if ([301, 302, 303, 307, 308].includes(status) && headers.location !== undefined) {
        answer.resume();
        url = new URL(headers.location, url);
        redirects += 1;
      } else return Object.assign(answer, { url: url.href });
    }
    throw new RegistryFault('registry-unusable', `${host} redirects more than ${REDIRECTS} times.`);
  }

  /** Throws unless the response has an expected status. The error has no URL, as a redirect's may be a credential. */
  async function expect(
    answer: IncomingMessage,
    what: string,
    ...expectedStatuses: number[]
  ): Promise<IncomingMessage> {
    const { statusCode: status = 0 } = answer;
    if (expectedStatuses.includes(status)) return answer;
    const [firstError] =
      errorAnswer.safeParse(jsonOf(await bodyOf(answer).catch(() => Buffer.alloc(0)))).data?.errors ?? [];
    const cause = [firstError?.code, firstError?.message, firstError?.detail].filter(Boolean).join(': ');
    const suffix = cause === '' ? '' : ` (${cause.replace(/\p{C}/gu, ' ').slice(0, 200)})`;
    const reason = `${repository} answered ${status}${suffix} for ${what}`;
    if (status === 401 || status === 403)
      throw new RegistryFault('registry-denied', `${reason}, asked ${loginDescription}.`);
    if (/unknown media type/.test(cause)) throw new RegistryFault('registry-media-type', `${reason}.`);
    const code = isPassing(answer) ? 'registry-unreachable' : status === 404 ? 'package-unknown' : 'registry-unusable';
    throw new RegistryFault(code, `${reason}.`);
  }

  return { repository, signal, ask, expect };
}

/** Whether the response is a transient error, which a retry may overcome. */
export const isPassing = ({ statusCode = 0 }: IncomingMessage): boolean =>
  statusCode === 408 || statusCode === 429 || statusCode >= 500;

export async function bodyOf(answer: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > PACKAGE_LIMITS.documentBytes) {
      throw new RegistryFault('package-too-large', `A document has more than ${PACKAGE_LIMITS.documentBytes} bytes.`);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Converts a network error into a `RegistryFault`. Rethrows local disk errors. */
export function faultOf(error: unknown, repository: string): RegistryFault {
  if (error instanceof RegistryFault) return error;
  if (isErrno(error, 'ENOSPC', 'EDQUOT', 'EIO', 'EROFS') || (error instanceof Error && 'path' in error)) throw error;
  const why = messageOf(error instanceof AggregateError ? error.errors[0] : error);
  const isTls = error instanceof Error && 'code' in error && /CERT|LEAF_SIGNATURE/.test(String(error.code));
  return new RegistryFault(
    isTls ? 'registry-insecure' : 'registry-unreachable',
    `The connection to ${repository} failed: ${why}.`,
  );
}
