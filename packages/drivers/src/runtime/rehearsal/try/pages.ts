// Requests an app's pages during `idunn try`, and records the answers.

import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '@idunn/kernel';
import { readHtml } from '@idunn/kernel/text';
import type { ObservedPage } from '@idunn/release';
import type { ExplorerOrders } from './orders.ts';

const LIMITS = { pageMs: 15_000, allMs: 60_000, characters: 1_048_576, redirects: 5, assets: 12 } as const;
/** How much of a body is kept. It is more than is shown, because the daemon redacts a body before it cuts it. */
const KEPT_CHARACTERS = 16_384;
/** How the first request is repeated while the app answers that it is not ready. */
const WARMING = { status: 503, tries: 20, pauseMs: 500 } as const;

export type ServiceAddress = { readonly host: string; readonly port: number } | { readonly socketPath: string };
type Headers = Readonly<Record<string, string>>;

/** Sends one request to the app, and follows no redirect. */
export async function askPage(at: ServiceAddress, path: string, headers: Headers, timeoutMs: number = LIMITS.pageMs) {
  const signal = AbortSignal.timeout(Math.ceil(timeoutMs));
  const page: Omit<ObservedPage, 'kind'> = { path, status: null, contentType: null, location: null, body: null };
  try {
    const sent = request({ ...at, path, headers, signal, agent: false, insecureHTTPParser: true }).end();
    sent.on('error', () => {});
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const { 'content-type': contentType = null, location = null } = response.headers;
    Object.assign(page, { status: response.statusCode, contentType, location, body: '' });
    for await (const text of response.setEncoding('utf8')) {
      page.body += text;
      if ((page.body?.length ?? 0) > LIMITS.characters || contentType?.includes('event-stream')) break;
    }
  } catch (error) {
    page.body ??= signal.aborted ? 'no response in time' : messageOf(error);
  }
  return page;
}

/**
 * Requests the health check, the given paths, an unknown path, and the front page with its assets. The first request
 * may last until `untilMs`, because many servers listen before they have loaded the app.
 */
export async function askPages(at: ServiceAddress, { probe, trial }: ExplorerOrders, untilMs: number) {
  const pages: ObservedPage[] = [];
  // The deadline for all further pages. It is set when the first answer arrives.
  let endMs: number | undefined;
  async function ask(kind: ObservedPage['kind'], path: string, more: Headers = {}) {
    const isFirst = endMs === undefined;
    const timeoutMs = Math.max(LIMITS.pageMs, isFirst ? untilMs - performance.now() : 0);
    if (performance.now() > (endMs ?? Number.POSITIVE_INFINITY)) return null;
    const send = () => askPage(at, path, { ...trial.headers, ...more }, timeoutMs);
    let page = await send();
    for (let left = isFirst ? WARMING.tries : 0; left > 0 && page.status === WARMING.status; left--) {
      page = await pause(WARMING.pauseMs).then(send);
    }
    endMs ??= performance.now() + LIMITS.allMs;
    const isError = (page.status ?? 500) >= 400;
    pages.push({ kind, ...page, body: (isError && page.body?.slice(0, KEPT_CHARACTERS)) || null });
    return page;
  }

  if (probe.kind === 'http') await ask('health', probe.path, probe.headers);
  else if (trial.healthPath !== null) await ask('health', trial.healthPath);
  for (const path of trial.paths) await ask('asked', path);
  await ask('unknown', `/${randomUUID()}`);

  let url: URL | null = new URL(`http://${trial.headers['host']}/`);
  for (let left: number = LIMITS.redirects; url !== null && left >= 0; left--) {
    const page = await ask('root', url.pathname + url.search, { accept: 'text/html,*/*' });
    const isHtml = page?.contentType?.includes('html') && !page.location;
    for (const path of isHtml ? assetsOf(page?.body ?? '', url) : []) await ask('asset', path);
    url = page?.location ? onSameHost(page.location, url) : null;
  }
  return pages;
}

function onSameHost(link: string, base: URL): URL | null {
  const url = URL.parse(link, base.href);
  return url?.hostname === base.hostname ? url : null;
}

/** The paths of the scripts and styles that a page links on its own host. */
function assetsOf(html: string, page: URL): readonly string[] {
  const urls = readHtml(html, page).assets.flatMap(({ url }) => (url.hostname === page.hostname ? [url] : []));
  return [...new Set(urls.map((url) => url.pathname + url.search))].slice(0, LIMITS.assets);
}
