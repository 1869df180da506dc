// Resolves a shortened id that a user typed to the release, transaction or service that it belongs to.
import { admissionsOf, type TargetRecord } from '@idunn/authority';
import type { RecordStore } from '@idunn/kernel';
import { readRecord } from '../../core/records.ts';

/** How much of the history is searched for an id that no record has as its key. */
const SEARCH_LIMITS = { pages: 10, entries: 1_000 } as const;
/** The digits at the end of an id. Idunn prints 7 of a commit, and marks a shortened digest with an ellipsis. */
const DIGITS = /(?:^|[-:@])([0-9a-f]{7,64})(?:…|\.{3})?$/;
const FAILED_OUTCOMES = /^(?:aborted|cancelled|expired|rejected|rolled-back)$/;

export const digitsIn = (word: string): string | undefined => DIGITS.exec(word.toLowerCase())?.[1];

/**
 * Finds what an id that begins with these digits belongs to. An activation gives its transaction. Any other id gives a
 * retained release, else the newest transaction that names it, else its service. Several results mean that the digits
 * match several ids.
 */
export async function subjectsOf(store: RecordStore, digits: string): Promise<readonly string[]> {
  const launches = await store.list('journal', 'activation', { prefix: `act-${digits}`, limit: 2 });
  const issued = await Promise.all(launches.map(({ key }) => readRecord(store, 'activation', key.id)));
  if (issued.length > 0) return issued.flatMap((record) => record?.transaction ?? []);

  const targets = await store.list('journal', 'target');
  const retained = targets
    .flatMap(({ value }) => admissionsOf(value as unknown as TargetRecord))
    .filter(({ release, build }) => [release, build].some((id) => id.startsWith(`sha256:${digits}`)));
  const releases = [...Map.groupBy(retained, ({ build }) => build).values()].flatMap(
    ([record]) => record?.release ?? [],
  );
  return releases.length > 0 ? releases : searchHistory(store, digits);
}

async function searchHistory(store: RecordStore, digits: string): Promise<readonly string[]> {
  const pattern = new RegExp(`\\b${digits}[0-9a-f]*`);
  let cursor = {};
  for (let page = 0; page < SEARCH_LIMITS.pages; page++) {
    const entries = await store.history({ ...cursor, limit: SEARCH_LIMITS.entries, newestFirst: true });
    const subjectById = new Map<string, string>();
    for (const { subject, body } of entries) {
      const { transaction = subject, outcome = '' } = (body ?? {}) as { transaction?: string; outcome?: string };
      // Skip a failure's outcome, because it names the commit that still serves and not the failed one.
      const [id] = (FAILED_OUTCOMES.test(outcome) ? null : pattern.exec(JSON.stringify(body))) ?? [];
      if (id === undefined || [...subjectById.keys()].some((known) => known.startsWith(id) || id.startsWith(known)))
        continue;
      subjectById.set(id, transaction ?? subject);
    }
    if (subjectById.size > 0 || entries.length < SEARCH_LIMITS.entries) return [...subjectById.values()];
    cursor = { after: entries.at(-1)?.sequence };
  }
  return [];
}
