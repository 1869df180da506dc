import type { ApiParts } from '../../access/api/deps.ts';

const ENTRIES_LIMIT = 500;
const FAILED = new Set<unknown>(['rejected', 'aborted', 'cancelled', 'expired', 'rolled-back']);
const OF_THE_FORM = /^(?:server\.added|domain\.added|port\.|binding\.corrected)/;

type EntryFields = Partial<Record<'outcome' | 'before' | 'digest' | 'phase' | 'transaction', string>>;

export interface PageAddition {
  readonly hasServed: boolean;
  /** The last deployment that has ended. */
  readonly transaction: string | null;
  /** The digest that the service's binding should have. Another digest means that somebody has edited the file. */
  readonly digest: string | null;
}

/**
 * Reads what has happened to a service since the page added it. `null` if the page did not add it and it never served.
 */
export async function readAddition(parts: Pick<ApiParts, 'history'>, target: string): Promise<PageAddition | null> {
  const entries = await parts.history({ subject: target, limit: ENTRIES_LIMIT });
  const bodies = entries.map(({ body }) => body as EntryFields);
  const removals = bodies.flatMap(({ phase, transaction }) => (phase === 'removing' ? [transaction] : []));
  // A server, an address or a correction edits the binding too. Each such edit leads from one digest to the next.
  const edits: EntryFields[] = [];
  let last: string | null = null;
  for (const { kind, body } of entries) {
    const { outcome, before, digest = null, transaction } = body as EntryFields;
    if (OF_THE_FORM.test(kind) && before !== undefined && digest !== null) edits.unshift({ before, digest });
    if (kind === 'binding.granted') {
      const now = edits.reduce((sum, one) => (one.before === sum && one.digest) || null, digest);
      return { hasServed: false, transaction: last, digest: now };
    }
    if (kind !== 'transaction.outcome' || removals.includes(transaction)) continue;
    last ??= transaction ?? null;
    if (!FAILED.has(outcome)) return { hasServed: true, transaction: transaction ?? null, digest: null };
  }
  return null;
}
