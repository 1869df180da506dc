// Records the rows of a project's servers with a backup, and counts and judges them in its test restore.
import { lookAtRoot, type PlaceReading } from '@idunn/stores/counts';
import type { ComposeContext } from '../context.ts';
import { projectName } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { containersAt } from './containers.ts';
import { rootsOf } from './roots.ts';
import { countLiveServers, countOnCopy, serversAmong } from './servers.ts';

/** This many databases keep a manifest within its size. */
const RECORDED_LIMIT = 200;

/** By `SERVICE/DATABASE`. */
export type RecordedRows = Readonly<Record<string, number>>;

const nameOf = ({ root, path }: PlaceReading): string => (path === '' ? root : `${root}/${path}`);
const serviceOf = (database: string): string => database.split('/', 1)[0] ?? '';
const rowsOf = ({ sizes }: PlaceReading): number =>
  (sizes ?? []).reduce((sum, { count, estimate = count }) => sum + estimate, 0);

/** Call it just before the copy. A server that cannot be counted is left out, so this never fails a backup. */
export async function countLiveRows(
  context: ComposeContext,
  target: string,
  signal: AbortSignal,
): Promise<RecordedRows> {
  const containers = await containersAt(context, { target, name: projectName(context, target) });
  const servers = await countLiveServers(context, target, containers, 'first-rows', signal).catch(() => []);
  const databases = servers.flatMap(({ readings }) => readings ?? []).slice(0, RECORDED_LIMIT);
  return Object.fromEntries(databases.map((database) => [nameOf(database), rowsOf(database)]));
}

/** Counts the databases of a project that runs on a backup's data. A server that does not answer has no sizes. */
export async function countRestored(
  context: ComposeContext,
  project: RunnableProject,
  recorded: RecordedRows,
  signal: AbortSignal,
): Promise<readonly PlaceReading[]> {
  const running = serversAmong(await containersAt(context, project.placement)).map(
    ({ container }) => container.service,
  );
  const earlier = Object.keys(recorded).map(serviceOf);
  const inServers = [...new Set([...running, ...earlier])].map(async (service): Promise<readonly PlaceReading[]> => {
    const counted = await countOnCopy(context, project.placement, { service, extent: 'first-rows' }, signal);
    return counted?.readings ?? [{ kind: 'server', root: service, path: '', sizes: null }];
  });
  const inFiles = rootsOf(project).map(async (root) =>
    (await lookAtRoot(root, signal)).readings.filter(({ kind }) => kind === 'sqlite'),
  );
  return (await Promise.all([...inServers, ...inFiles])).flat();
}

export interface CountsVerdict {
  readonly tables: number;
  readonly rows: number;
  /** The databases that had rows when the backup was taken, and have none in it. */
  readonly emptied: readonly string[];
  readonly uncounted: readonly string[];
}

/**
 * The live servers were counted before the copy, and not at its instant. So only an empty database is certain to be
 * wrong.
 */
export function judgeRows(recorded: RecordedRows, found: readonly PlaceReading[]): CountsVerdict {
  const uncounted = found.filter(({ sizes }) => sizes === null).map(nameOf);
  const mayHaveRows = found.filter((one) => rowsOf(one) > 0 || (one.skipped?.length ?? 0) > 0).map(nameOf);
  const isEmptied = (database: string): boolean =>
    !mayHaveRows.includes(database) && !uncounted.includes(serviceOf(database));
  return {
    tables: found.reduce((sum, { sizes }) => sum + (sizes?.length ?? 0), 0),
    rows: found.reduce((sum, one) => sum + rowsOf(one), 0),
    emptied: Object.entries(recorded).flatMap(([database, rows]) => (rows > 0 && isEmptied(database) ? database : [])),
    uncounted,
  };
}
