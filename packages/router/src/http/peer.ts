import { copyOf } from './grammar.ts';

export interface Proxies {
  /** Whether the route for this host and target trusts the forwarding headers from this address. */
  isProxy(address: string, host: string, target: string): boolean;
  /** Whether the service must not notice the router. Such a route is alone on its listener. */
  isTransparent?(): boolean;
}

/** Builds the headers that describe the client to a service. */
export type Forwarding = Pick<Peer, 'forwardedLines'>;

/** The client's end of a connection, and the forwarding headers that describe it to a service. */
export class Peer {
  readonly #address: string;
  readonly #proto: 'http' | 'https';
  readonly #localPort: number;
  readonly #version: '1.1' | '2';
  readonly #proxies: Proxies;
  readonly #isTransparent: boolean;
  #host: string | null = null;
  #lines = '';

  constructor(
    address: string,
    proto: 'http' | 'https',
    localPort: number,
    proxies: Proxies,
    version: '1.1' | '2' = '1.1',
  ) {
    this.#address = address;
    this.#proto = proto;
    this.#localPort = localPort;
    this.#version = version;
    this.#proxies = proxies;
    this.#isTransparent = proxies.isTransparent?.() === true;
  }

  /**
   * Returns the header lines `Forwarded` (RFC 7239), its `X-` forms and `Via` (RFC 9110, 7.6.3). `claimed` holds the
   * forwarding headers that the peer itself sent.
   */
  forwardedLines(host: string, target: string, claimed: ReadonlyMap<string, string> | null): string {
    if (this.#isTransparent) return this.#asClaimed(claimed);
    if (claimed !== null && this.#proxies.isProxy(this.#address, host, target)) return this.#build(host, claimed);
    // Cache the lines for the last host, because a connection almost always asks for only one host.
    if (host !== this.#host) {
      this.#host = copyOf(host);
      this.#lines = copyOf(this.#build(host, null));
    }
    return this.#lines;
  }

  /**
   * Passes the peer's forwarding headers on unchanged. It adds `X-Forwarded-For` if that is missing, because a
   * rollout's traffic split identifies the client by this header.
   */
  #asClaimed(claimed: ReadonlyMap<string, string> | null): string {
    const others = [...(claimed ?? [])].filter(([name]) => name !== 'x-forwarded-for');
    const client = `X-Forwarded-For: ${claimed?.get('x-forwarded-for') ?? this.#address}\r\n`;
    return others.map(([name, value]) => `${name}: ${value}\r\n`).join('') + client;
  }

  #build(host: string, claimed: ReadonlyMap<string, string> | null): string {
    const appended = (name: string, thisHop: string): string =>
      claimed?.has(name) === true ? `${claimed.get(name)}, ${thisHop}` : thisHop;
    const node = this.#address.includes(':') ? `"[${this.#address}]"` : this.#address;
    const quotedHost = /^[\w.:[\]-]+$/.test(host) ? `;host="${host}"` : '';
    const forwardedHost = claimed?.get('x-forwarded-host') ?? host;
    return (
      (forwardedHost === '' ? '' : `X-Forwarded-Host: ${forwardedHost}\r\n`) +
      `X-Forwarded-For: ${appended('x-forwarded-for', this.#address)}\r\n` +
      `X-Forwarded-Port: ${claimed?.get('x-forwarded-port') ?? this.#localPort}\r\n` +
      `X-Forwarded-Proto: ${claimed?.get('x-forwarded-proto') ?? this.#proto}\r\n` +
      `Forwarded: ${appended('forwarded', `for=${node}${quotedHost};proto=${this.#proto}`)}\r\n` +
      `Via: ${this.#version} idunn\r\n`
    );
  }
}
