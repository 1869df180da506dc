import { readdirSync, readFileSync, statSync } from 'node:fs';
import type { Fleet } from '../tests/e2e/lib/fleet.ts';
import { needsGroups } from '../tests/e2e/lib/groups.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { Load } from './lib/load.ts';
import { claim, type Proof, spread } from './lib/proof.ts';
import { portOf, withFleet } from './lib/stage.ts';
import { addWebWorker, judgeWork, WEB, WORKER_FILE, workerText } from './lib/web-worker.ts';
import { judgeEntries } from './lib/wrapped.ts';

const SETTLE_MS = 500;
const COUNT_EVERY_MS = 20;

export const proof: Proof = {
  name: 'web-worker',
  promise: 'An unmodified web process and its worker share one database, and two generations of workers never meet.',
  skip: needsGroups,
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const deploys = quick ? 3 : 20;
      const port = portOf(fleet) + 20;
      await fleet.daemon();
      const { database } = await addWebWorker(fleet, port, SETTLE_MS);
      const first = await fleet.up(WEB.target);
      note(`first deployment: ${first.outcome.outcome} ${JSON.stringify(first.outcome.refusal)}`);
      let mostWorkers = 0;
      const counting = setInterval(() => {
        mostWorkers = Math.max(mostWorkers, liveWorkers(database));
      }, COUNT_EVERY_MS).unref();
      const paths = { post: '/entries', read: '/version' };
      const load = new Load({ port, clients: 10, restMs: 50, name: WEB.target, paths });
      const holds: number[] = [];
      for (let version = 2; version <= deploys + 1; version++) {
        const { outcome } = await deploy(fleet, version);
        if (outcome.outcome === 'admitted') holds.push(outcome.requests.longestHoldMs);
        else note(`version ${version}: ${outcome.outcome} ${JSON.stringify(outcome.refusal)}`);
      }
      const report = await load.stop();
      for (const failure of report.failures.slice(0, 5)) note(`failed: ${failure}`);
      await until(
        () => judgeWork(database, report.acked),
        ({ undone }) => undone === 0,
      ).catch(() => {});
      clearInterval(counting);
      const [web, work] = [judgeEntries(database, report.acked), judgeWork(database, report.acked)];
      const figures = {
        deploys,
        admitted: holds.length,
        requests: report.requests,
        acked: report.acked.length,
        failed: report.failures.length,
        lost: web.lost + work.undone,
        doubled: web.doubled + work.doneTwice,
        generations: work.generations,
        interleaved: work.interleaved,
        mostWorkers,
        heldMs: spread(holds),
      };
      return {
        figures,
        claims: [
          claim(`all ${deploys} deployments were admitted`, figures.admitted === deploys),
          claim('enough was written to show it', figures.acked >= deploys * 20),
          claim('no request failed on its first try', figures.failed === 0),
          claim('every acknowledged entry was stored and worked off', figures.lost === 0),
          claim('none was stored or worked off twice', figures.doubled === 0),
          claim('the worker of every build worked', figures.generations === deploys + 1),
          claim('no worker wrote after its successor had begun', figures.interleaved === 0),
          claim('one worker was seen on the live database, and never two', mostWorkers === 1),
        ],
      };
    }),
};

async function deploy(fleet: Fleet, version: number): ReturnType<Fleet['up']> {
  await fleet.commit({ [`${WEB.target}/${WEB.file}`]: WEB.text(version), [WORKER_FILE]: workerText(version) });
  return fleet.up(WEB.target);
}

/** Counts from /proc. A rehearsed worker sees another file under the database's path, or is told another path. */
function liveWorkers(database: string): number {
  const { dev, ino } = statSync(database);
  const isWorker = (pid: string): boolean => {
    try {
      if (!readFileSync(`/proc/${pid}/cmdline`, 'utf8').endsWith('/worker.mjs\0')) return false;
      if (!readFileSync(`/proc/${pid}/environ`, 'utf8').includes(`DATABASE_PATH=${database}\0`)) return false;
      const seen = statSync(`/proc/${pid}/root${database}`);
      return seen.dev === dev && seen.ino === ino;
    } catch {
      // It has ended meanwhile, or is somebody else's.
      return false;
    }
  };
  return readdirSync('/proc').filter((name) => /^\d+$/.test(name) && isWorker(name)).length;
}
