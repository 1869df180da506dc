// Checks a dump against the slot that would get it, before that slot is stopped.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { DIRECTORY_DUMP } from '../data/directory.ts';
import { POSTGRES_DUMP } from '../data/postgres.ts';
import { type Part, part } from '../data/report.ts';
import { SERVER_DUMP } from '../data/server-data.ts';
import { FURTHER_STORES, storeDirectory } from '../data/several-stores.ts';
import { SQLITE_DUMP } from '../data/sqlite.ts';
import { type DataPlace, type ServicePlace, storesOfPlace } from './schema.ts';

const DUMPS = { sqlite: SQLITE_DUMP, directory: DIRECTORY_DUMP, postgres: POSTGRES_DUMP, mysql: SERVER_DUMP } as const;

/** Refuses a dump that lacks one of the slot's stores. Returns the dump's stores for which the slot has no place. */
export function fitOfDump(slot: string, place: DataPlace, staging: string): Outcome<readonly Part[]> {
  const stores = storesOfPlace(place);
  for (const [name, { kind }] of stores) {
    if (existsSync(join(storeDirectory(staging, name), DUMPS[kind]))) continue;
    const reason = `The copy has no ${kind} store ${name}, which ${slot} needs. Nothing was changed.`;
    const remedy = 'In the places file, give the stores of both environments the same names and kinds.';
    return refused(refusal('data-unusable', reason, { remedy }));
  }
  const further = join(staging, FURTHER_STORES);
  const unplaced = (existsSync(further) ? readdirSync(further) : []).filter((name) => !stores.has(name));
  return ok(unplaced.map((name) => part.skipped(`store ${name}`, `the places file does not name it for ${slot}`)));
}

/** Whether a slot's scrub is only that of its `service`, which does not run on a dump. */
export function scrubsOnlyService(place: DataPlace, service: ServicePlace | undefined): boolean {
  const hasScrub = service !== undefined && (Array.isArray(service.scrub) || service.neutralise.length > 0);
  return (
    hasScrub && ![...storesOfPlace(place).values()].some((one) => 'neutralise' in one && one.neutralise.length > 0)
  );
}
