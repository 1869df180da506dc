import { timingSafeEqual } from 'node:crypto';
import { without } from '../http/fields.ts';
import type { RequestHead } from '../http/request-head.ts';
import { loginDigest, loginHash } from '../model/password.ts';
import { clientAddress } from './client-key.ts';
import { refuse } from './own-answer.ts';
import type { ClientSide } from './sides.ts';
import { ignore } from './socket.ts';
import type { TrustsPeer } from './trusted-proxies.ts';

const BASIC = /^authorization:[ \t]*basic +([\w+/=]+)/im;
const AUTHORIZATION = new Set(['authorization']);
/** How many requests, and how many different logins, may wait for scrypt. One client must not take all the room. */
const WAITING_LIMIT = { requests: 2_048, logins: 64 };
const CLIENT_LIMIT = { requests: 1_024, logins: 4 };
const IGNORED_EVENTS = {
  requestBody: ignore,
  requestMalformed: ignore,
  clientDrained: ignore,
  clientHalfClosed: ignore,
};

/** Removes the `Authorization` header. An app would mistake the router's login for one of its own users, or log it. */
export const withoutLogin = (head: RequestHead): RequestHead => ({
  ...head,
  lines: without(head.lines, AUTHORIZATION),
});

/** Groups IPv6 addresses by their /64 network, because one client can use every address in it. */
const networkOf = (address: string): string => address.replace(/::.*/, '').split(':', 4).join(':');

/** HTTP basic authentication (RFC 7617) for one route. It runs scrypt only until it has seen the right login. */
export class PasswordGate {
  readonly hash: string;
  readonly #faulted: (error: unknown) => void;
  readonly #checks = new Map<string, Promise<void>>();
  /** For each client, how many of its requests wait, and how many of the checks it began. */
  readonly #clients = new Map<string, typeof CLIENT_LIMIT>();
  #correctDigest: Buffer | null = null;
  #waiting = 0;

  constructor(hash: string, faulted: (error: unknown) => void) {
    this.hash = hash;
    this.#faulted = faulted;
  }

  /** Calls `pass` if the request has the right login, and otherwise answers it. */
  check(client: ClientSide, head: RequestHead, trusts: TrustsPeer, pass: () => void): void {
    const login = BASIC.exec(head.lines)?.[1];
    if (login === undefined) return refuse(client, 'request-password-needed');
    const digest = loginDigest(Buffer.from(login, 'base64').toString());
    const decide = (): void =>
      this.#correctDigest !== null && timingSafeEqual(this.#correctDigest, digest)
        ? pass()
        : refuse(client, 'request-password-needed');
    if (this.#correctDigest !== null) return decide();

    const leave = this.#enter(networkOf(clientAddress(head.lines, trusts)), this.#checks.has(login) ? 0 : 1);
    if (leave === null) return refuse(client, 'request-password-busy');
    let isGone = false;
    const faulted = (error: unknown): void => {
      isGone = true;
      this.#faulted(error);
      client.abort();
    };
    client.listen({ ...IGNORED_EVENTS, faulted, clientGone: () => void (isGone = true) });

    const checked = this.#checks.get(login) ?? this.#verifyLogin(digest).finally(() => this.#checks.delete(login));
    this.#checks.set(login, checked);
    checked
      .finally(leave)
      .then(() => (isGone ? undefined : decide()))
      .catch(faulted);
  }

  /** Counts a waiting request, and returns the function that ends its wait. `null` if there is no room. */
  #enter(network: string, newLogins: number): (() => void) | null {
    const usage = this.#clients.get(network) ?? { requests: 0, logins: 0 };
    if (usage.requests >= CLIENT_LIMIT.requests || usage.logins + newLogins > CLIENT_LIMIT.logins) return null;
    if (this.#waiting >= WAITING_LIMIT.requests || this.#checks.size + newLogins > WAITING_LIMIT.logins) return null;
    const count = (step: number): void => {
      this.#waiting += step;
      usage.requests += step;
      usage.logins += step * newLogins;
      if (usage.requests === 0) this.#clients.delete(network);
    };
    this.#clients.set(network, usage);
    count(1);
    return () => count(-1);
  }

  /** Hashes one login at a time, so that guesses take neither all threads nor much memory. */
  async #verifyLogin(digest: Buffer): Promise<void> {
    await Promise.allSettled(this.#checks.values());
    if (this.#correctDigest !== null) return;
    if ((await loginHash(digest, this.hash.split(':')[1] ?? '')) === this.hash) this.#correctDigest = digest;
  }
}
