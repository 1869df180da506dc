// Compares the data that a places file names with the stores that the workloads really have.

import { type Refusal, refusal } from '@idunn/kernel';
import { type Part, part } from '../data/report.ts';
import type { WorkloadStore } from '../operations/port.ts';
import { realPath } from './files.ts';
import type { DataPlace } from './schema.ts';

const locate = ({ location }: WorkloadStore): string => (location.startsWith('/') ? realPath(location) : location);
const holds = (outer: string, inner: string): boolean => `${inner}/`.startsWith(`${outer}/`);

/** Finds the workloads that have data in this place, and reports each of their stores that the place does not cover. */
export function storesLeftOut(place: DataPlace, stores: readonly WorkloadStore[]): readonly Part[] {
  const own = 'path' in place ? place.path : place.database;
  const users = stores.filter((one) => holds(own, locate(one)) || holds(locate(one), own)).map((one) => one.workload);
  return stores
    .filter((one) => users.includes(one.workload) && !holds(own, locate(one)))
    .map((one) => part.skipped(`store ${one.id} of ${one.workload}`, `the places file does not name ${one.location}`));
}

/** Refuses a path whose workload now runs on another machine, because the files here are out of date. */
export function whyNotHere(place: DataPlace, stores: readonly WorkloadStore[]): Refusal | null {
  if (!('path' in place)) return null;
  const atPath = stores.filter((one) => holds(place.path, locate(one)) || holds(locate(one), place.path));
  const moved = [...atPath, ...stores.filter(({ workload }) => workload === place.target)].find((one) => one.elsewhere);
  if (moved === undefined) return null;
  const { workload, elsewhere } = moved;
  return refusal('data-not-reached', `${workload} runs on ${elsewhere}, so ${place.path} here is not its data.`, {
    remedy: `Move it back first. Or use a staging that follows it: idunn ladder add staging --service ${workload}`,
  });
}
