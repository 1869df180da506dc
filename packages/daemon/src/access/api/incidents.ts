import type { EngineApi } from '@idunn/authority';
import type { Incidents } from '@idunn/client';
import { catalogue, type HistoryEntry, isCode, type Json, type RecordStore } from '@idunn/kernel';

type ListedIncident = Incidents['incidents'][number];

/** The maximum number of closed incidents in a response. */
export const CLOSED_LIMIT = 200;
/** The maximum number of history entries searched for closed incidents. */
const SCAN_LIMIT = 50_000;
const PAGE_ENTRIES = 500;

/** Lists the open incidents, and with `all` the closed ones. Each group is ordered oldest first. */
export async function readIncidents(
  store: Pick<RecordStore, 'history'>,
  engine: Pick<EngineApi, 'incidents'>,
  { subject, all }: { readonly subject?: string; readonly all: boolean },
): Promise<readonly ListedIncident[]> {
  const open = engine.incidents().filter((incident) => subject === undefined || incident.subject === subject);
  const closed = all ? await readClosed(store, subject) : [];
  return [...closed, ...open.map((incident) => ({ ...incident, closedAt: null }))];
}

async function readClosed(store: Pick<RecordStore, 'history'>, subject: string | undefined): Promise<ListedIncident[]> {
  const closed: ListedIncident[] = [];
  let after: number | undefined;
  for (let scanned = 0; scanned < SCAN_LIMIT && closed.length < CLOSED_LIMIT; scanned += PAGE_ENTRIES) {
    const page = await store.history({
      limit: PAGE_ENTRIES,
      newestFirst: true,
      ...(subject === undefined ? {} : { subject }),
      ...(after === undefined ? {} : { after }),
    });
    closed.push(...page.flatMap(parseClosed));
    after = page.at(-1)?.sequence;
    if (page.length < PAGE_ENTRIES) break;
  }
  return closed.slice(0, CLOSED_LIMIT).toReversed();
}

function parseClosed({ kind, subject, atMs, body }: HistoryEntry): ListedIncident[] {
  if (kind !== 'incident.closed' || typeof body !== 'object' || body === null || Array.isArray(body)) return [];
  const { incident: id, code, detail, since, told } = body as Readonly<Record<string, Json | undefined>>;
  const isComplete = typeof id === 'string' && typeof detail === 'string' && typeof since === 'string';
  if (!isComplete || typeof code !== 'string' || !isCode(code)) return [];
  const closedAt = new Date(atMs).toISOString();
  return [{ id, code, subject, since, closedAt, detail, remedy: catalogue[code].remedy, told: told === true }];
}
