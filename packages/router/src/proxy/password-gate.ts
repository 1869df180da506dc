import { timingSafeEqual } from 'node:crypto';
import { without } from '../http/fields.ts';
import type { RequestHead } from '../http/request-head.ts';
import { loginDigest, loginHash } from '../model/password.ts';
import { refuse } from './own-answer.ts';
import type { ClientSide } from './sides.ts';
import { ignore } from './socket.ts';

const BASIC = /^authorization:[ \t]*basic +([\w+/=]+)/im;
const AUTHORIZATION = new Set(['authorization']);
/** How many requests, and how many different logins, may wait for scrypt. */
const WAITING_LIMIT = { requests: 1_024, logins: 16 };
const UNHEARD = { requestBody: ignore, requestMalformed: ignore, clientDrained: ignore, clientHalfClosed: ignore };

/** An app would take the router's login for one of its own users, or log it. */
export const withoutLogin = (head: RequestHead): RequestHead => ({
  ...head,
  lines: without(head.lines, AUTHORIZATION),
});

/** HTTP basic authentication (RFC 7617) for one route. It runs scrypt only until it has seen the right login. */
export class PasswordGate {
  readonly hash: string;
  readonly #faulted: (error: unknown) => void;
  readonly #checks = new Map<string, Promise<void>>();
  #right: Buffer | null = null;
  #waiting = 0;

  constructor(hash: string, faulted: (error: unknown) => void) {
    this.hash = hash;
    this.#faulted = faulted;
  }

  /** Calls `pass` if the request has the right login, and otherwise answers it. */
  check(client: ClientSide, head: RequestHead, pass: () => void): void {
    const given = BASIC.exec(head.lines)?.[1];
    if (given === undefined) return refuse(client, 'request-password-needed');
    const digest = loginDigest(Buffer.from(given, 'base64').toString());
    const decide = (): void =>
      this.#right !== null && timingSafeEqual(this.#right, digest) ? pass() : refuse(client, 'request-password-needed');
    if (this.#right !== null) return decide();
    const hasRoom = this.#checks.has(given) || this.#checks.size < WAITING_LIMIT.logins;
    if (!hasRoom || this.#waiting >= WAITING_LIMIT.requests) return refuse(client, 'request-password-busy');
    let isGone = false;
    const faulted = (error: unknown): void => {
      isGone = true;
      this.#faulted(error);
      client.abort();
    };
    client.listen({ ...UNHEARD, faulted, clientGone: () => void (isGone = true) });
    const checked = this.#checks.get(given) ?? this.#learn(digest).finally(() => this.#checks.delete(given));
    this.#checks.set(given, checked);
    this.#waiting += 1;
    checked
      .finally(() => (this.#waiting -= 1))
      .then(() => (isGone ? undefined : decide()))
      .catch(faulted);
  }

  /** Hashes one login at a time, so that guesses take neither all threads nor much memory. */
  async #learn(digest: Buffer): Promise<void> {
    await Promise.allSettled(this.#checks.values());
    if (this.#right !== null) return;
    if ((await loginHash(digest, this.hash.split(':')[1] ?? '')) === this.hash) this.#right = digest;
  }
}
