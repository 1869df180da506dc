// The process that freezes a project, and thaws it when its input closes, at a deadline, or on a signal (C3).
import { once } from 'node:events';
import { writeFileSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { FreezeEnd, FreezeOrders } from './freeze.ts';
import { hasStopped, setFrozen, thawAll } from './freezer.ts';

/** How long the containers get to stop. */
const STOP_MS = 2_000;

const attempt = (act: () => unknown): void => {
  try {
    act();
  } catch {
    // Ignore the error, because nothing may keep this process from thawing the containers.
  }
};
// Undo the inherited OOM score of background work, so that the kernel does not kill this process first.
attempt(() => writeFileSync('/proc/self/oom_score_adj', '0'));
attempt(() => writeFileSync('/proc/self/oom_score_adj', '-900'));

const input = createInterface({ input: process.stdin });
const signals = ['SIGTERM', 'SIGINT', 'SIGHUP'].map((name) => once(process, name));
const [released, signalled] = [once(input, 'close'), Promise.race(signals)];
const [line] = (await Promise.race([once(input, 'line'), released])) as readonly (string | undefined)[];
if (line !== undefined) {
  const { socket, containers, limitMs } = JSON.parse(line) as FreezeOrders;
  const beganMs = performance.now();
  let isWhole = false;
  try {
    const freeze = async (all: typeof containers) => Promise.all(all.map((one) => setFrozen(socket, one, true)));
    const isAccepted = (await freeze(containers)).every(Boolean);
    while (!containers.every(hasStopped) && performance.now() - beganMs < STOP_MS) {
      await sleep(1);
      // Repeat the request, because cgroup v1 does not retry an incomplete freeze by itself.
      await freeze(containers.filter((one) => !hasStopped(one)));
    }
    const haveStopped = isAccepted && containers.every(hasStopped);
    attempt(() => writeSync(1, 'frozen\n'));
    const isInTime = await Promise.race([
      released.then(() => true),
      signalled.then(() => false),
      sleep(limitMs, false),
    ]);
    isWhole = haveStopped && isInTime && containers.every(hasStopped);
  } finally {
    await thawAll(socket, containers);
  }
  const end: FreezeEnd = { frozenMs: Math.round(performance.now() - beganMs), isWhole };
  attempt(() => writeSync(1, `${JSON.stringify(end)}\n`));
}
process.exit(0);
