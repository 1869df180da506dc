import type { ChildProcess } from 'node:child_process';

/** Waits until a relay that was just spawned says that it listens. `false`: it has ended instead. */
export const comesToListen = (relay: ChildProcess): Promise<boolean> =>
  new Promise<boolean>((resolve) => {
    relay.stdout?.once('data', () => resolve(true));
    relay.on('error', () => resolve(false)).once('exit', () => resolve(false));
  }).finally(() => {
    relay.stdout?.destroy();
    relay.unref();
  });
