import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { brotliDecompressSync, gunzipSync, inflateSync } from 'node:zlib';
import { assetsOf, formWith } from './html.ts';

type Headers = Readonly<Record<string, string>>;

export interface Answer {
  /** After all redirects. */
  readonly url: URL;
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export interface Request {
  readonly method?: string;
  readonly headers?: Headers;
  readonly body?: string | Buffer;
}

const REDIRECT_LIMIT = 10;
const ANSWER_LIMIT_MS = 120_000;
const BROWSER: Headers = {
  'user-agent': 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36',
  accept: '*/*',
  'accept-language': 'en-US,en;q=0.9',
  'accept-encoding': 'gzip, deflate, br',
};
const NAVIGATION: Headers = {
  accept: 'text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,*/*;q=0.8',
  'sec-fetch-mode': 'navigate',
  'sec-fetch-dest': 'document',
};
const DECODERS: Readonly<Record<string, (body: Buffer) => Buffer>> = {
  gzip: gunzipSync,
  deflate: inflateSync,
  br: brotliDecompressSync,
};

/** One browser on one site, with its cookies and its cache. It runs no script. */
export class Visitor {
  readonly origin: string;
  readonly cookies = new Map<string, string>();
  readonly #credentials: Set<string>;
  readonly #cached = new Set<string>();
  #token: string | null = null;
  #referrer: string | null = null;

  /** Every cookie's value and every token that it gets is added to `credentials`. */
  constructor(origin: string, credentials = new Set<string>()) {
    this.origin = origin;
    this.#credentials = credentials;
  }

  /** A second client of the same site, without this one's cookies or token. */
  another(): Visitor {
    return new Visitor(this.origin, this.#credentials);
  }

  /** From now on `json` sends this bearer token, as the script of a single-page app does. */
  useToken(token: string): void {
    this.#token = token;
    this.#credentials.add(token);
  }

  /** Follows redirects, and returns whatever the site answers. */
  async fetch(path: string | URL, first: Request = {}): Promise<Answer> {
    let answer = await this.#send(new URL(path, this.origin), first);
    for (let count = 0; answer.headers.location && answer.status >= 300 && count < REDIRECT_LIMIT; count++) {
      // An app may know itself by another address than the one that the test reaches it at.
      const { pathname, search } = new URL(answer.headers.location, answer.url);
      const { 'content-type': _, ...headers } = first.headers ?? {};
      answer = await this.#send(new URL(pathname + search, this.origin), { headers });
    }
    return answer;
  }

  /** Opens a page, with its scripts and styles. All must be there, and the page must have each text of `shows`. */
  async open(path: string, ...shows: readonly string[]): Promise<Answer> {
    const page = await this.#load(await this.fetch(path, { headers: NAVIGATION }));
    for (const text of shows) assert.ok(page.text.includes(text), `${page.url.pathname} does not show "${text}"`);
    return page;
  }

  /** Opens a page, fills in the form that has the first of these fields, and sends it. */
  async submit(path: string, fields: Headers): Promise<Answer> {
    const page = await this.open(path);
    const form = formWith(page.text, Object.keys(fields)[0] ?? '') ?? assert.fail(`${path} does not have the form`);
    const body = new URLSearchParams({ ...form.values, ...fields }).toString();
    const headers = { ...NAVIGATION, origin: this.origin, 'content-type': 'application/x-www-form-urlencoded' };
    return this.#load(await this.fetch(new URL(form.action, page.url), { method: 'POST', headers, body }));
  }

  /** A call of the page's script, which must succeed. With `data`, it is a POST unless `method` says otherwise. */
  async json<T>(path: string, { data, ...rest }: Omit<Request, 'body'> & { data?: unknown } = {}): Promise<T> {
    const headers = {
      accept: 'application/json',
      'sec-fetch-mode': 'cors',
      'sec-fetch-dest': 'empty',
      ...(this.#token !== null && { authorization: `Bearer ${this.#token}` }),
      ...(data !== undefined && { 'content-type': 'application/json' }),
      ...rest.headers,
    };
    const write = data !== undefined && { method: 'POST', body: JSON.stringify(data) };
    return JSON.parse(succeeded(await this.fetch(path, { ...write, ...rest, headers })).text || 'null') as T;
  }

  async #load(page: Answer): Promise<Answer> {
    this.#referrer = succeeded(page).url.href;
    for (const address of assetsOf(page.text)) {
      const url = new URL(address, page.url);
      if (url.origin !== this.origin || this.#cached.has(url.href)) continue;
      const accept = url.pathname.endsWith('.css') ? 'text/css,*/*;q=0.1' : '*/*';
      const { headers } = succeeded(await this.fetch(url, { headers: { accept, 'sec-fetch-mode': 'no-cors' } }));
      assert.ok(!headers['content-type']?.includes('html'), `${url.pathname} is a page, not a script or a style`);
      this.#cached.add(url.href);
    }
    return page;
  }

  async #send(url: URL, { method = 'GET', headers: own, body }: Request): Promise<Answer> {
    const cookie = [...this.cookies].map((pair) => pair.join('=')).join('; ');
    const headers = {
      ...BROWSER,
      ...(cookie && { cookie }),
      ...(this.#referrer && { referer: this.#referrer }),
      ...own,
    };
    const sent = request(url, { method, headers, agent: false, signal: AbortSignal.timeout(ANSWER_LIMIT_MS) });
    const [response] = (await once(sent.end(body), 'response')) as [IncomingMessage];
    for (const line of response.headers['set-cookie'] ?? []) this.#keep(line);
    const bytes = await buffer(response);
    const text = (DECODERS[response.headers['content-encoding'] ?? '']?.(bytes) ?? bytes).toString();
    return { url, status: response.statusCode ?? 0, headers: response.headers, text };
  }

  #keep(setCookie: string): void {
    const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(setCookie) ?? [];
    if (value === '' || /max-age=(?:0|-)/i.test(setCookie)) return void this.cookies.delete(name);
    this.cookies.set(name, value);
    this.#credentials.add(value);
  }
}

function succeeded(answer: Answer): Answer {
  const { status, url, text } = answer;
  assert.ok(status >= 200 && status < 300, `${url.pathname} answered ${status}: ${text.slice(0, 200)}`);
  return answer;
}
