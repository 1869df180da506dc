import { type EngineApi, WHOLE_FLEET } from '@idunn/authority';
import type { HistoryEntry, RecordStore } from '@idunn/kernel';
import type { FastifyRequest } from 'fastify';
import { lastRemovals } from '../tenants/removals.ts';
import type { ApiParts } from './deps.ts';
import { visitors } from './requester.ts';

/** The page size for searching the history for one transaction's entries. */
const PAGE_ENTRIES = 500;

/**
 * Gives the API its readers of the history. A person who may see only some services gets no entries from before a
 * service's last removal, because those belong to an earlier service of that name.
 */
export function historyParts(
  store: Pick<RecordStore, 'history'>,
  engine: Pick<EngineApi, 'transaction'>,
): Pick<ApiParts, 'history' | 'lastRemoval'> {
  const lastRemoval = lastRemovals(store);
  const history: RecordStore['history'] = async (page) => {
    const [entries, removal] = [await store.history(page), await lastRemoval(page?.subject ?? '')];
    return entries.filter(({ sequence }) => sequence > (removal?.sequence ?? 0));
  };
  return { lastRemoval, history: (page, only) => readHistory(only ? { history } : store, engine, page, only) };
}

/**
 * The time up to which a service's backups and incidents are hidden from the caller. For a tenant, and for a person who
 * may see only some services, that is the service's last removal. 0 hides nothing.
 */
export async function hiddenUntilMs(parts: ApiParts, { raw }: FastifyRequest, target: string): Promise<number> {
  const visitor = visitors.get(raw);
  const isLimited = visitor?.rights === 'tenant' || visitor?.services?.includes(target);
  return (isLimited && (await parts.lastRemoval?.(target))?.atMs) || 0;
}

/** Reads the history of the fleet, a subject or a transaction, newest first. `only` names the visible services. */
export async function readHistory(
  store: Pick<RecordStore, 'history'>,
  engine: Pick<EngineApi, 'transaction'>,
  { subject, limit, before }: { subject?: string; limit: number; before?: number },
  only?: readonly string[],
): Promise<readonly HistoryEntry[]> {
  const newest = { limit, newestFirst: true, ...(before === undefined ? {} : { after: before }) };
  if (subject === undefined && only === undefined) return store.history(newest);
  const transaction = subject === undefined ? null : await engine.transaction(subject);
  if (transaction === null) {
    // A fleet-wide freeze or hold also applies to this target, so it belongs in the target's history.
    const subjects = subject === undefined ? only : [subject, ...(only ? [] : [WHOLE_FLEET])];
    const pages = await Promise.all([...new Set(subjects)].map((name) => store.history({ ...newest, subject: name })));
    return pages
      .flat()
      .toSorted((a, b) => b.sequence - a.sequence)
      .slice(0, limit);
  }

  // Page back through the target's history, until the entry that began the transaction.
  const entries: HistoryEntry[] = [];
  let after = before;
  for (;;) {
    const page = await store.history({
      subject: transaction.target,
      limit: PAGE_ENTRIES,
      newestFirst: true,
      ...(after === undefined ? {} : { after }),
    });
    const matching = page.filter(({ body }) => belongsTo(body, transaction.id));
    entries.push(...matching);
    after = page.at(-1)?.sequence;
    const reachedStart = matching.some(({ kind }) => kind === 'command.accepted');
    if (reachedStart || entries.length >= limit || page.length < PAGE_ENTRIES) return entries.slice(0, limit);
  }
}

const belongsTo = (body: HistoryEntry['body'], id: string): boolean => {
  if (typeof body !== 'object' || body === null) return false;
  const { transaction } = body as { transaction?: unknown };
  return transaction === id;
};
