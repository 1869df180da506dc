import { without } from '../http/fields.ts';
import type { RequestHead } from '../http/request-head.ts';
import { beginsLikeHost, isAmbiguous, longestMatch, stripped } from '../model/prefix.ts';
import { refuse } from './own-answer.ts';
import type { LiveRoute } from './route.ts';
import type { ClientSide } from './sides.ts';

interface Mount {
  readonly prefix: string;
  readonly route: LiveRoute;
}

/** Matches a client's own `X-Forwarded-Prefix`. Underscores count too, because CGI and WSGI treat them like dashes. */
const CLAIMED_PREFIX = /^x[-_]forwarded[-_]prefix:/im;
const SPELLINGS = new Set(['x-forwarded-prefix', 'x_forwarded-prefix', 'x-forwarded_prefix', 'x_forwarded_prefix']);

/**
 * The routes of one host name, selected by path prefix. A served route stays here even without members, so the requests
 * of a route that is down never fall through to a shorter prefix.
 */
export class Paths {
  /** The longest prefix first. */
  readonly #mounts: Mount[] = [];
  /**
   * The route with the shortest prefix. It decides whatever is needed before the path is known, such as the
   * certificate.
   */
  main: LiveRoute;
  /** If false, `main` gets every request unchanged. */
  hasPrefixes = false;

  constructor(first: LiveRoute) {
    this.main = first;
  }

  add(route: LiveRoute, prefixes: readonly string[]): void {
    this.hasPrefixes ||= prefixes.length > 0;
    for (const prefix of prefixes.length === 0 ? [''] : prefixes) this.#mounts.push({ prefix, route });
    this.#mounts.sort((a, b) => b.prefix.length - a.prefix.length || (a.prefix < b.prefix ? 1 : -1));
    this.main = this.#mounts.at(-1)?.route ?? route;
  }

  has(route: LiveRoute): boolean {
    return route === this.main || this.#mounts.some((mount) => mount.route === route);
  }

  routeOf(target: string): LiveRoute | undefined {
    return this.hasPrefixes ? longestMatch(this.#mounts, target)?.route : this.main;
  }

  /**
   * Dispatches a request to the route for its path. `reachable` holds the routes that its connection was opened for.
   */
  dispatch(client: ClientSide, head: RequestHead, reachable: Paths | undefined): void {
    const observed = this.#observed(head);
    const mount = observed ?? longestMatch(this.#mounts, head.target);
    if (mount === undefined) return refuse(client, 'request-path-unrouted');
    const { route, prefix } = mount;
    if (reachable?.has(route) !== true) return refuse(client, 'request-misdirected');

    const strips = route.contract?.stripPrefix === true;
    const target = strips && observed === undefined ? stripped(prefix, head.target) : head.target;
    if (observed === undefined && (beginsLikeHost(target) || isAmbiguous(this.#mounts, head.target))) {
      return refuse(client, 'request-path-ambiguous');
    }

    const cleanLines = CLAIMED_PREFIX.test(head.lines) ? without(head.lines, SPELLINGS) : head.lines;
    const lines = strips ? `${cleanLines}X-Forwarded-Prefix: ${prefix}\r\n` : cleanLines;
    route.accept(client, { ...head, target, lines }, head.target);
  }

  /**
   * Finds the route of Idunn's own check by its nonce instead of its path. A deployment requests the health path as the
   * service knows it, and that path may be under another route's prefix.
   */
  #observed({ nonce }: RequestHead): Mount | undefined {
    return nonce === null ? undefined : this.#mounts.find(({ route }) => route.observations.expects(route.name, nonce));
  }
}
