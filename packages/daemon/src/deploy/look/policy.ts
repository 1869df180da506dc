// The content security policies of a copy's pages. The browser is the copy's only way out, and these close it. Pure.
import { OWN_PATH } from './mark.ts';

/** A page's scripts and styles may come from this many other origins. */
const ASSET_ORIGINS_LIMIT = 16;
const ASSET = /<(?:script\s[^>]{0,500}?\bsrc|link\s[^>]{0,500}?\bhref)\s*=\s*["']?(?:https:)?\/\/([a-z\d.-]+)\//gi;
/** The directives that could block the mark. */
const OF_MARK = /^(?:default|connect|(?:script|style))-src(?:-elem)?$/;
/** The copy has no certificate on loopback, and nobody is to get reports about it. */
const DROPPED = /^(?:upgrade-insecure-requests|block-all-mixed-content|report-uri|report-to)$/;

const withSockets = (origins: readonly string[]): string[] =>
  origins.flatMap((origin) => [origin, origin.replace('http', 'ws')]);

/**
 * Keeps requests, forms and frames to the copy. Only fonts, and the scripts and styles that the page itself names, may
 * come from elsewhere: without those of a CDN, a sound version would look broken.
 */
export function copyPolicy(origins: readonly string[], html: string): string {
  const own = origins.join(' ');
  const named = new Set([...html.matchAll(ASSET)].map(([, host]) => `https://${host}`));
  const assets = [own, ...[...named].slice(0, ASSET_ORIGINS_LIMIT)].join(' ');
  return [
    `default-src ${withSockets(origins).join(' ')} data: blob:`,
    `script-src ${assets} data: blob: 'unsafe-inline' 'unsafe-eval'`,
    `style-src ${assets} data: blob: 'unsafe-inline'`,
    `font-src ${own} https: data: blob:`,
    `form-action ${own}`,
    `frame-ancestors ${own}`,
  ].join('; ');
}

/** Lets the app's own policies allow the copy and the mark. They stay in force, because a wrong one breaks pages. */
export function appPolicies(header: string, origins: readonly string[]): string[] {
  function adapted(directive: string): string[] {
    const [name = '', ...sources] = directive.trim().split(/\s+/);
    if (name === '' || DROPPED.test(name)) return [];
    // A source such as `https:` or `*.example.org` was meant to include the app itself.
    const namesHosts = sources.some((source) => /^(?:https|wss):|^[\w*-]+\./.test(source));
    const added = namesHosts ? withSockets(origins) : OF_MARK.test(name) ? origins.map((one) => one + OWN_PATH) : [];
    const kept = added.length === 0 ? sources : sources.filter((source) => source !== "'none'");
    return [[name, ...kept, ...added].join(' ')];
  }
  return header
    .split(',')
    .map((policy) => policy.split(';').flatMap(adapted).join('; '))
    .filter(Boolean);
}

/** Under `strict-dynamic` a script needs the page's nonce, whatever its address is. */
export const scriptNonceIn = (header: string): string | undefined =>
  (/script-src[^;,]*'nonce-([\w+/=-]+)'/.exec(header) ?? /default-src[^;,]*'nonce-([\w+/=-]+)'/.exec(header))?.[1];
