import { admissionsOf, type TargetRecord } from '@idunn/authority';
import type { RecordStore } from '@idunn/kernel';
import { readRecord } from '../../core/records.ts';

/** How much of the history is searched for an id that no record has as its key. */
const SEARCHED = { pages: 10, entries: 1_000 } as const;
/** The digits at the end of an id. Idunn prints 7 of a commit, and marks a shortened digest with an ellipsis. */
const DIGITS = /(?:^|[-:@])([0-9a-f]{7,64})(?:…|\.{3})?$/;
const UNDONE = /^(?:aborted|cancelled|expired|rejected|rolled-back)$/;

export const digitsIn = (word: string): string | undefined => DIGITS.exec(word.toLowerCase())?.[1];

/**
 * What an id that begins with these digits leads to: a retained release, else the newest transaction that names it,
 * else its service. More than one result means that the digits fit several ids.
 */
export async function subjectsOf(store: RecordStore, digits: string): Promise<readonly string[]> {
  const launches = await store.list('journal', 'activation', { prefix: `act-${digits}`, limit: 2 });
  const issued = await Promise.all(launches.map(({ key }) => readRecord(store, 'activation', key.id)));
  if (issued.length > 0) return issued.flatMap((one) => one?.transaction ?? []);
  const targets = await store.list('journal', 'target');
  const retained = targets
    .flatMap(({ value }) => admissionsOf(value as unknown as TargetRecord))
    .filter(({ release, build }) => [release, build].some((id) => id.startsWith(`sha256:${digits}`)));
  const releases = [...Map.groupBy(retained, ({ build }) => build).values()].flatMap(([one]) => one?.release ?? []);
  return releases.length > 0 ? releases : inHistory(store, digits);
}

async function inHistory(store: RecordStore, digits: string): Promise<readonly string[]> {
  const pattern = new RegExp(`\\b${digits}[0-9a-f]*`);
  let from = {};
  for (let page = 0; page < SEARCHED.pages; page++) {
    const entries = await store.history({ ...from, limit: SEARCHED.entries, newestFirst: true });
    const found = new Map<string, string>();
    for (const { subject, body } of entries) {
      const { transaction = subject, outcome = '' } = (body ?? {}) as { transaction?: string; outcome?: string };
      // A failure's outcome names the commit that goes on serving.
      const [id] = (UNDONE.test(outcome) ? null : pattern.exec(JSON.stringify(body))) ?? [];
      if (id === undefined || [...found.keys()].some((known) => known.startsWith(id) || id.startsWith(known))) continue;
      found.set(id, transaction ?? subject);
    }
    if (found.size > 0 || entries.length < SEARCHED.entries) return [...found.values()];
    from = { after: entries.at(-1)?.sequence };
  }
  return [];
}
