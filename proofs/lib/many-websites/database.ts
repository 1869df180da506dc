// Reads what the API, the worker and the job have stored, without asking Idunn.
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import type { Project } from '../../../tests/e2e/lib/compose-project.ts';
import type { Span } from './judge.ts';

/** A run of the job, in milliseconds of UTC. */
export interface JobRun extends Span {
  readonly isFinished: boolean;
  /** It would outlast a minute. */
  readonly isLong: boolean;
}

async function rows<Row>(store: Project, query: string): Promise<readonly Row[]> {
  const { db } = await store.containers();
  const asJson = `SELECT coalesce(json_agg(found), '[]') FROM (${query}) AS found`;
  return JSON.parse(await docker('exec', db?.id ?? 'db', 'psql', '--username=shop', '-At', '-c', asJson)) as Row[];
}

export const orders = (store: Project): Promise<readonly { id: string; shipped: boolean }[]> =>
  rows(store, 'SELECT id, shipped FROM orders');

export const jobRuns = (store: Project): Promise<readonly JobRun[]> =>
  rows(
    store,
    `SELECT extract(epoch FROM began) * 1000 AS "fromMs", extract(epoch FROM alive) * 1000 AS "toMs",
       finished AS "isFinished", id % 2 = 1 AS "isLong" FROM runs`,
  );
