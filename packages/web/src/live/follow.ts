import type { LiveMessage, RefusalAnswer } from '@idunn/client';
import { stream } from '../api.ts';
import { after, browserNow, setDaemonTime } from '../clock.ts';
import type { LiveStore } from './store.ts';

/** The daemon sends a message every 2 s, so a stream that is silent for this long counts as lost. */
const SILENCE_LIMIT_MS = 6_000;
/**
 * Another tab takes over if the leading tab is silent for this long. A working leader reports even a silent daemon or a
 * failed connection sooner.
 */
const LEADER_SILENCE_LIMIT_MS = 10_000;
const LEADER_GONE: RefusalAnswer = {
  code: 'daemon-unreachable',
  reason: 'the tab that held the connection has gone silent',
  remedy: 'This tab connects by itself now.',
};
const PAUSED: RefusalAnswer = { ...LEADER_GONE, reason: 'this tab was paused' };

type News = { readonly message: LiveMessage } | { readonly lost: RefusalAnswer };

/**
 * Keeps `store` in sync with the daemon's status until `signal` aborts. A browser allows six connections to the daemon
 * across all tabs, so one leading tab reads the stream and relays it. The tab with the highest term leads, which is the
 * newest tab.
 */
export function followInto(store: LiveStore, signal: AbortSignal): void {
  const tabs = new BroadcastChannel('idunn.live/v1');
  let term = 0;
  let hasBeginning = false;
  let leading = new AbortController();
  let unwatch = (): void => undefined;

  const take = (news: News): void => {
    if ('lost' in news) return store.lose(news.lost);
    setDaemonTime(news.message.at);
    store.apply(news.message);
  };
  const stop = (): void => {
    leading.abort();
    unwatch();
  };
  const lead = (): void => {
    stop();
    leading = new AbortController();
    // The random fraction breaks the tie between two tabs that start in the same millisecond.
    term = Math.max(term + 1, browserNow()) + (crypto.getRandomValues(new Uint16Array(1))[0] ?? 0) / 65_536;
    const tell = (news: News): void => {
      take(news);
      tabs.postMessage({ term, news });
    };
    const options = { onLost: (lost: RefusalAnswer) => tell({ lost }), silenceLimitMs: SILENCE_LIMIT_MS };
    const giveUp = (lost: RefusalAnswer | null): void => {
      if (lost === null || signal.aborted) return;
      tell({ lost });
      unwatch = after(LEADER_SILENCE_LIMIT_MS, lead);
    };
    stream<LiveMessage>('/v1/live', (message) => tell({ message }), leading.signal, options).then(giveUp, (error) =>
      giveUp({ ...LEADER_GONE, reason: `the live status cannot be read: ${String(error)}` }),
    );
  };

  tabs.addEventListener('message', ({ data }: MessageEvent<{ term: number; news: News } | 'left'>) => {
    if (data === 'left') return lead();
    if (data.term < term) return;
    stop();
    if (data.term > term) hasBeginning = false;
    term = data.term;
    if ('message' in data.news) {
      hasBeginning ||= data.news.message.reset === true;
      if (!hasBeginning) return lead();
    }
    take(data.news);
    unwatch = after(LEADER_SILENCE_LIMIT_MS, () => {
      store.lose(LEADER_GONE);
      lead();
    });
  });
  const leave = (): void => {
    if (!leading.signal.aborted) tabs.postMessage('left');
    stop();
    store.lose(PAUSED);
  };
  addEventListener('pagehide', leave, { signal });
  addEventListener('pageshow', ({ persisted }) => persisted && lead(), { signal });
  // A browser may freeze a hidden tab. Leave first, or the tab would keep its connection and show an outdated title.
  document.addEventListener('freeze', leave, { signal });
  document.addEventListener('resume', lead, { signal });
  signal.addEventListener('abort', () => {
    leave();
    tabs.close();
  });
  lead();
}
