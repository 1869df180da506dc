import { pause, type Timers } from '@idunn/kernel';
import { selectorOf } from '../names.ts';
import type { KubeKind, KubeLabels, KubeObject } from '../objects.ts';
import type { ClusterApi } from './api.ts';
import type { ObjectCache } from './cache.ts';
import { ANSWER_MS, type ApiTransport, linesOf } from './transport.ts';

/** The server ends each watch after this time. One that stays open longer has lost its connection unnoticed. */
export const WATCH_MS = 45_000;
/** The least time between two watches of a kind, so that a server that ends each at once is not flooded. */
const RENEWAL_MS = 500;

export interface KindFeed {
  readonly api: ClusterApi;
  readonly transport: ApiTransport;
  readonly kind: KubeKind;
  readonly labels: KubeLabels;
  readonly cache: Pick<ObjectCache<KubeObject>, 'version' | 'replace' | 'hear'>;
  readonly timers: Timers;
  readonly signal: AbortSignal;
}

export async function listKind({ api, kind, labels, cache, signal }: KindFeed): Promise<void> {
  const listed = await api.list(kind, labels);
  signal.throwIfAborted();
  if (!listed.ok) throw new Error(listed.refusal.reason);
  cache.replace(listed.value);
}

/** Keeps a listed cache current until `signal` aborts. Rejects if a watch cannot be opened. */
export async function watchKind(feed: KindFeed): Promise<void> {
  while (!feed.signal.aborted) {
    const renewal = pause(feed.timers, RENEWAL_MS, feed.signal);
    if ((await watchOnce(feed)) === 'expired') await listKind(feed);
    await renewal;
  }
}

/** `expired`: the server cannot continue from the cache's version. It says so with a status or with an event. */
async function watchOnce(feed: KindFeed): Promise<'ended' | 'expired'> {
  const { api, transport, kind, labels, cache, timers, signal } = feed;
  const query = {
    watch: 'true',
    labelSelector: selectorOf(labels),
    resourceVersion: cache.version,
    allowWatchBookmarks: 'true',
    timeoutSeconds: String(WATCH_MS / 1_000),
  };
  const late = new AbortController();
  const withdraw = timers.after(WATCH_MS + ANSWER_MS, () => late.abort());
  let isOpen = false;
  try {
    const body = await transport.open({ path: api.path(kind), query }, AbortSignal.any([signal, late.signal]));
    isOpen = body.statusCode === 200;
    if (!isOpen) body.destroy();
    if (body.statusCode === 410) return 'expired';
    if (!isOpen) throw new Error(`The API server answered the watch of ${kind} with status ${body.statusCode}.`);
    for await (const lines of linesOf(body)) {
      for (const line of lines) {
        const { type, object } = JSON.parse(line) as { readonly type: string; readonly object: KubeObject };
        if (type === 'ERROR') return 'expired';
        cache.hear(type, object);
      }
    }
  } catch (fault) {
    // A watch that broke off has lost nothing, because the next continues from the last event.
    if (!isOpen) throw fault;
  } finally {
    withdraw();
  }
  return 'ended';
}
