// Sends the requests of logged-in users. Nothing that could hold a credential gets into a result (S1).
import { closeSync, openSync, readSync } from 'node:fs';
import { isPlainHeader } from '@idunn/kernel/text';
import type { PageRequest, PageResponse } from './ask.ts';
import { type PageContent, textOf } from './content.ts';
import type { ReplayedProgram } from './rounds.ts';

/** The titles of the error pages of Gitea, Django, Rails and others. Gitea may translate its own, but not its class. */
const ERROR_PAGE = [
  /<title>\s*(?:(?:500\W{1,3})?internal server error|server error \(500\)|[^<]{0,60}went wrong \(500\))/i,
  /class="page-content status-page-500"/,
];
const NEWLINE = 0x0a;
const CHUNK_BYTES = 65_536;

type Ask = ReplayedProgram['ask'];

/**
 * Wraps `ask` for one replay. The first time that a private page works, it is also requested without its credentials,
 * which shows whether it lies behind a login.
 */
export function withLogins(ask: Ask): Ask {
  const withoutLogin = new Map<number, NonNullable<PageResponse['withoutLogin']>>();
  const cookies = new RenewedCookies();
  return async (request, index, read) => {
    if (request.isPrivate !== true) return ask(request, index, read);
    const contents: PageContent[] = [];
    const response = await ask(cookies.in(request), index, (content) => contents.push(content));
    const [content] = contents;
    if (content !== undefined) read?.(content);

    const isServed = response.fault === null && (response.status ?? 0) < 300;
    if (!isServed || content === undefined) return { ...response, location: null };
    if (response.mediaType === 'text/html' && hasFailedHalfway(textOf(content)))
      return { ...response, location: null, fault: 'error' };
    cookies.renew(request, content.headers['set-cookie'] ?? []);
    const { status, bytes = 0 } = withoutLogin.get(index) ?? (await ask(asStranger(request), index));
    withoutLogin.set(index, { status, bytes });
    return { ...response, location: null, withoutLogin: { status, bytes } };
  };
}

/**
 * A page that fails halfway keeps its status 200, and the app appends its error page as a second document. The first
 * document's title proves nothing: an error tracker names its pages after its users' errors.
 */
function hasFailedHalfway(html: string): boolean {
  const [, , ...appended] = html.split(/<html\b/i);
  return appended.some((document) => ERROR_PAGE.some((sign) => sign.test(document)));
}

const asStranger = (request: PageRequest): PageRequest => ({
  ...request,
  headers: Object.fromEntries(Object.entries(request.headers).filter(([name]) => isPlainHeader(name))),
});

/** Follows an app that replaces its cookies, as a browser would. It may accept the old ones only once. */
class RenewedCookies {
  /** The newest `name=value`, by the one in the orders. */
  readonly #renewed = new Map<string, string>();

  in(request: PageRequest): PageRequest {
    const cookie = cookiesOf(request).map((pair) => this.#renewed.get(pair) ?? pair);
    return cookie.length === 0 ? request : { ...request, headers: { ...request.headers, cookie: cookie.join('; ') } };
  }

  renew(request: PageRequest, lines: readonly string[]): void {
    for (const line of lines) {
      const [pair, name] = /^([^=;]+=)[^;]+/.exec(line) ?? [];
      const old = name && cookiesOf(request).find((one) => one.startsWith(name));
      if (pair && old) this.#renewed.set(old, pair);
    }
  }
}

const cookiesOf = ({ headers }: PageRequest): readonly string[] => headers['cookie']?.split('; ') ?? [];

/** Reads one line of JSON from a fifo, whose writer keeps it open. */
export function readRequests(fifo: string): readonly PageRequest[] {
  const descriptor = openSync(fifo, 'r');
  const chunks: Buffer[] = [];
  while (chunks.at(-1)?.at(-1) !== NEWLINE) {
    const chunk = Buffer.alloc(CHUNK_BYTES);
    const bytes = readSync(descriptor, chunk);
    if (bytes === 0) throw new Error('the requests ended early');
    chunks.push(chunk.subarray(0, bytes));
  }
  closeSync(descriptor);
  return JSON.parse(Buffer.concat(chunks).toString()) as PageRequest[];
}
