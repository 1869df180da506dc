import { rewrittenTarget } from '@idunn/config/model/websites';
import { without } from '../http/fields.ts';
import type { RequestHead } from '../http/request-head.ts';
import { beginsLikeHost, isAmbiguous, longestMatch, mayBeUnder, type Prefixed } from '../model/prefix.ts';
import { refuse } from './own-answer.ts';
import type { ClientSide } from './sides.ts';
import type { LiveWebsite } from './website.ts';
import type { WebsiteRoute } from './website-route.ts';

interface Mount extends Prefixed {
  readonly website: LiveWebsite;
}

/** Matches a client's own `X-Forwarded-Prefix`. Underscores count too, because CGI and WSGI treat them like dashes. */
const CLAIMED_PREFIX = /^x[-_]forwarded[-_]prefix:/im;
const SPELLINGS = new Set(['x-forwarded-prefix', 'x_forwarded-prefix', 'x-forwarded_prefix', 'x_forwarded_prefix']);

const sharesBackend = (one: LiveWebsite, other: LiveWebsite): boolean =>
  one.balancer.members.some(({ identity: { backend } }) =>
    other.balancer.members.some(
      ({ identity }) => identity.backend.host === backend.host && identity.backend.port === backend.port,
    ),
  );

/**
 * The websites of one host name, selected by path prefix. A served website stays here even without members, so the
 * requests of a website that is down never fall through to a shorter prefix.
 */
export class Paths {
  /** The longest prefix first. */
  readonly #mounts: Mount[] = [];
  /**
   * The website with the shortest prefix. It decides whatever is needed before the path is known, such as the
   * certificate.
   */
  main: LiveWebsite;
  /** If false, `main` gets every request unchanged. */
  hasPrefixes = false;

  constructor(first: LiveWebsite) {
    this.main = first;
  }

  add(website: LiveWebsite, prefixes: readonly string[]): void {
    this.hasPrefixes ||= prefixes.length > 0 || website.address?.addPrefix !== undefined;
    for (const prefix of prefixes.length === 0 ? [''] : prefixes) {
      const isText = (): boolean => website.address?.matchAsText === true || this.#guardsPart(website, prefix);
      this.#mounts.push({ prefix, website, isText });
    }
    this.#mounts.sort((a, b) => b.prefix.length - a.prefix.length || (a.prefix < b.prefix ? 1 : -1));
    this.main = this.#mounts.at(-1)?.website ?? website;
  }

  has(route: WebsiteRoute): boolean {
    return route === this.main.route || this.#mounts.some(({ website }) => website.route === route);
  }

  websiteOf(target: string): LiveWebsite | undefined {
    return this.hasPrefixes ? longestMatch(this.#mounts, target)?.website : this.main;
  }

  /**
   * Dispatches a request to the website for its path. `reachable` holds the routes that its connection was opened for.
   */
  dispatch(client: ClientSide, head: RequestHead, reachable: Paths | undefined): void {
    const observed = this.#observed(head);
    const mount = observed ?? longestMatch(this.#mounts, head.target);
    if (mount === undefined) return refuse(client, 'request-path-unrouted');
    const { website, prefix } = mount;
    if (reachable?.has(website.route) !== true) return refuse(client, 'request-misdirected');

    const strips = website.address?.stripPrefix === true;
    const target = observed === undefined ? rewrittenTarget(website.address ?? {}, prefix, head.target) : head.target;
    // Stripping a part of a segment can leave a dot segment, as of `/api../x`.
    const isUnclear = beginsLikeHost(target) || (target !== head.target && isAmbiguous([], target));
    if (observed === undefined && (isUnclear || this.#isAmbiguous(mount, head.target))) {
      return refuse(client, 'request-path-ambiguous');
    }

    const cleanLines = CLAIMED_PREFIX.test(head.lines) ? without(head.lines, SPELLINGS) : head.lines;
    const lines = strips ? `${cleanLines}X-Forwarded-Prefix: ${prefix}\r\n` : cleanLines;
    website.accept(client, { ...head, target, lines }, head.target);
  }

  /**
   * Websites of one route may lead to one container. So a path that the container could read as a protected website's
   * must not reach it through another.
   */
  #isAmbiguous(chosen: Mount, target: string): boolean {
    const isSlippedPast = ({ website, prefix }: Mount): boolean =>
      website !== chosen.website &&
      website.route === chosen.website.route &&
      website.isProtected &&
      prefix.length >= chosen.prefix.length &&
      mayBeUnder(prefix, target, this.#guardsPart(website, prefix));
    return isAmbiguous(this.#mounts, target) || this.#mounts.some(isSlippedPast);
  }

  /**
   * Whether a website protects a part of an app whose rest another website serves. Its prefix then covers every path
   * that begins alike, because `/admin.php` and `/administrator` are as private as `/admin` (D5).
   */
  #guardsPart(website: LiveWebsite, prefix: string): boolean {
    if (!website.isProtected || website.address?.stripPrefix === true) return false;
    return this.#mounts.some((other) => other.prefix.length < prefix.length && sharesBackend(website, other.website));
  }

  /**
   * Finds the website of Idunn's own check by its nonce instead of its path. A deployment requests the health path as
   * the service knows it, and that path may be under another website's prefix.
   */
  #observed(head: RequestHead): Mount | undefined {
    return head.nonce === null ? undefined : this.#mounts.find(({ website }) => website.expects(head));
  }
}
