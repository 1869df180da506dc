import type { HistoryEntry } from '@idunn/kernel';
import type { QueryOf } from '@idunn/schemas/calls';
import type { ApiParts } from './deps.ts';

/** The limits of one request. A job that runs every minute fills them soon, and the client then continues at `next`. */
const LIMITS = { entries: 1_000, reads: 20 } as const;

/** Reads a page of the history. A brief one skips the entries that no timeline shows. */
export async function historyPage(
  parts: Pick<ApiParts, 'history'>,
  { brief, ...query }: QueryOf<'getHistory'>,
): Promise<{ entries: readonly HistoryEntry[]; next?: number | null }> {
  if (brief !== 'true') return { entries: await parts.history(query) };
  const { isOnTimeline } = await import('@idunn/client/timeline');
  const { subject, limit } = query;
  const entries: HistoryEntry[] = [];
  let before = query.before ?? Number.MAX_SAFE_INTEGER;
  for (let reads = 0; reads < LIMITS.reads; reads++) {
    const page = await parts.history({ ...query, limit: LIMITS.entries, before });
    entries.push(...page.filter((entry) => isOnTimeline(entry, subject)));
    if (entries.length > limit) return { entries: entries.slice(0, limit), next: entries[limit - 1]?.sequence ?? null };
    if (page.length < LIMITS.entries) return { entries, next: null };
    before = page.at(-1)?.sequence ?? 1;
  }
  return { entries, next: before };
}

export function commitSubjectsOf(
  parts: Pick<ApiParts, 'subjectOf'>,
  entries: readonly HistoryEntry[],
): { commitSubjects: Record<string, string> } {
  const pairs = entries.flatMap(({ subject: target, body }) => {
    const { commit, revision = commit } = Object(body) as Record<string, unknown>;
    const subject = typeof revision === 'string' && parts.subjectOf?.(target, revision);
    return subject ? [[revision, subject] as const] : [];
  });
  return { commitSubjects: Object.fromEntries(pairs) };
}
