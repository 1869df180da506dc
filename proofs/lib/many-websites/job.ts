import { until } from '../../../tests/e2e/lib/until.ts';
import { type JobRun, jobRuns } from './database.ts';
import type { Shop } from './set-up.ts';

const PATIENTLY = { limitMs: 300_000, againMs: 1_000 };
/** A long run that is younger than this is still alive when the next one is due. */
const YOUNG_MS = 10_000;

const isLongAndYoung = ({ isLong, fromMs }: JobRun): boolean => isLong && Date.now() - fromMs < YOUNG_MS;

/**
 * Kills the daemon early in a long run of the job, and waits until the next run has begun. Returns the time of the
 * kill. The kills within deployments seldom meet a run, because the fence has ended it.
 */
export async function killDuringRun(stage: Shop): Promise<number> {
  const { shop, store } = stage;
  await until(
    () => jobRuns(store),
    (runs) => runs.some(isLongAndYoung),
    PATIENTLY,
  );
  process.kill(stage.daemonPid, 'SIGKILL');
  const killedAtMs = Date.now();
  stage.daemonPid = await shop.fleet.daemon();
  await until(
    () => jobRuns(store),
    (runs) => runs.some(({ fromMs }) => fromMs > killedAtMs),
    PATIENTLY,
  );
  return killedAtMs;
}
