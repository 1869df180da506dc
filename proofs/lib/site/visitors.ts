import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import type { Build } from './app.ts';

const ANSWER_MS = 10_000;
const ASSET = /[\w-]+-[\w-]{8}\.(?:js|css)/g;

export interface Tally {
  visits: number;
  requests: number;
  /** Requests without a whole answer of status 200 at their first try. */
  readonly failed: string[];
  /** Visits whose page is that of no build, or that got an asset whose bytes are not those of the page's build. */
  readonly mixed: string[];
  /** Visits that asked for their last asset when the link already named another build. */
  straddled: number;
}

export const newTally = (): Tally => ({ visits: 0, requests: 0, failed: [], mixed: [], straddled: 0 });

export interface Site {
  readonly url: string;
  readonly builds: readonly Build[];
  /** The page behind the current link, on the disk. */
  readonly linkedPage: string;
}

/** As a browser does: the page, then what it names, then after `reading` the chunk that the script names. */
export async function visit(
  site: Site,
  tally: Tally,
  path: string,
  reading: () => Promise<unknown>,
): Promise<Build | null> {
  const get = async (at: string, accept: string): Promise<string | null> => {
    tally.requests += 1;
    try {
      const answer = await fetch(site.url + at, { headers: { accept }, signal: AbortSignal.timeout(ANSWER_MS) });
      const text = await answer.text();
      if (answer.status === 200) return text;
      tally.failed.push(`${at}: ${answer.status}`);
    } catch (error) {
      tally.failed.push(`${at}: ${String(error)}`);
    }
    return null;
  };
  tally.visits += 1;
  const page = await get(path, 'text/html');
  if (page === null) return null;
  const build = site.builds.find(({ files }) => files.get('/index.html') === page) ?? null;
  let isMixed = build === null;
  const assetsOf = async (text: string): Promise<string> => {
    const bodies = [...new Set(text.match(ASSET))].map(async (name) => {
      const body = await get(`/assets/${name}`, '*/*');
      isMixed ||= body !== null && body !== build?.files.get(`/assets/${name}`);
      return body ?? '';
    });
    return (await Promise.all(bodies)).join('\n');
  };
  const loaded = await assetsOf(page);
  await reading();
  const isOld = readFileSync(site.linkedPage, 'utf8') !== page;
  if ((await assetsOf(loaded)) !== '' && isOld) tally.straddled += 1;
  if (isMixed) tally.mixed.push(`${path} of ${build?.commit ?? 'no build'}`);
  return build;
}

/** Visitors who each read for another time, up to a second. Answers how to stop them. */
export function startVisitors(site: Site, count: number): () => Promise<Tally> {
  const tally = newTally();
  const stop = new AbortController();
  const visitors = Array.from({ length: count }, async (_, index) => {
    const path = index % 2 === 0 ? '/' : `/stories/${index}`;
    while (!stop.signal.aborted) await visit(site, tally, path, () => pause((1_000 * (index + 1)) / count));
  });
  return async () => {
    stop.abort();
    await Promise.all(visitors);
    return tally;
  };
}
