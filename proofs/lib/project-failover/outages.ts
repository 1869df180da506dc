// The copying is interrupted while the project serves.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { Host } from '../../../tests/e2e/lib/region.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { PATIENT, type RegionEvent, type Stage } from './stage.ts';

/** Runs the outage, and then waits until the bucket has what was written during it. */
async function interrupt(stage: Stage, event: string, outage: (home: Host) => Promise<void>): Promise<void> {
  const home = await stage.steadyHome();
  let catchUpMs = 0;
  const met = await stage.underWrites(async () => {
    await outage(home);
    const overMs = Date.now();
    await stage.copiedSince(home, overMs);
    catchUpMs = Date.now() - overMs;
  });
  stage.report(event, { ...met, catchUpMs });
  stage.claim(`${event}: no request failed, no write was lost, and the copy caught up`, met.failed + met.lost === 0);
}

export const bucketAway: RegionEvent = (stage, seconds) =>
  interrupt(stage, 'bucketAway', async (home) => {
    await stage.site.minio.stop();
    const goneMs = Date.now();
    await pause(seconds * 1_000);
    const sinceMs = Date.parse((await stage.possibleLoss(home))?.since ?? '');
    stage.claim('without the bucket, status counted every write since as one that could be lost', sinceMs <= goneMs);
    await stage.site.minio.start();
  });

async function daemonOf(host: Host): Promise<number | null> {
  const version = await host.client().version();
  return version.ok ? version.value.pid : null;
}

/** The daemon dies while a round has the containers frozen. systemd starts the next one. */
export const daemonKilled: RegionEvent = async (stage, count, watch) => {
  for (let kill = 1; kill <= count; kill++) {
    await interrupt(stage, `daemonKilled${count > 1 ? kill : ''}`, async (home) => {
      const pid = await daemonOf(home);
      // Entering the server takes longer than a freeze may last, so the shell waits there.
      const [program, ...words] = home.words(['sh', '-c', `read line && kill -KILL ${pid}`]);
      const killer = spawn(program, words, { stdio: ['pipe', 'ignore', 'inherit'] });
      const ended = once(killer, 'exit');
      watch.onFreeze = () => killer.stdin.write('\n');
      await Promise.race([ended, pause(PATIENT.limitMs, null, { ref: false })]);
      killer.stdin.end();
      stage.claim('the daemon was killed during a round', killer.exitCode === 0);
      await until(
        () => daemonOf(home),
        (next) => next !== null && next !== pid,
        { againMs: 500 },
      );
    });
  }
};
