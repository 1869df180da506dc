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
  let own = fileAt(path);
  let ended = false;
  let cancel = timers.after(LOOK_MS, look);

  function look(): void {
    void checkSocket();
  }

  async function checkSocket(): Promise<void> {
    if (own === null || fileAt(path) !== own) {
      own = await relisten().then(
        () => fileAt(path),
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

function fileAt(path: string): string | null {
  const found = lstatSync(path, { bigint: true, throwIfNoEntry: false });
  return found === undefined ? null : `${found.dev}:${found.ino}:${found.birthtimeNs}`;
}
