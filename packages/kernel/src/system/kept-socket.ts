import { lstatSync } from 'node:fs';
import type { Timers } from '../clock.ts';

/** How often to check whether the socket's file was deleted. */
const LOOK_MS = 1_000;

/**
 * Polls whether a listening socket's file is still the original, because no event reports its deletion. A cleaner of
 * old files could otherwise leave a program running but unreachable. `relisten` is retried if it fails.
 * Call this right after listening. Returns a function that stops the polling.
 */
export function keepSocket(path: string, timers: Timers, relisten: () => Promise<void>): () => void {
  let socketIdentity = fileIdentity(path);
  let ended = false;
  let cancel = timers.after(LOOK_MS, look);

  function look(): void {
    void checkSocket();
  }

  async function checkSocket(): Promise<void> {
    if (socketIdentity === null || fileIdentity(path) !== socketIdentity) {
      socketIdentity = await relisten().then(
        () => fileIdentity(path),
        () => null,
      );
    }
    if (!ended) cancel = timers.after(LOOK_MS, look);
  }

  return () => {
    ended = true;
    cancel();
  };
}

function fileIdentity(path: string): string | null {
  const stats = lstatSync(path, { bigint: true, throwIfNoEntry: false });
  return stats === undefined ? null : `${stats.dev}:${stats.ino}:${stats.birthtimeNs}`;
}
