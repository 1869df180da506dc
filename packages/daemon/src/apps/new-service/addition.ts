import type { ApiParts } from '../../access/api/deps.ts';

const ENTRIES_LIMIT = 500;
const FAILED = new Set<unknown>(['rejected', 'aborted', 'cancelled', 'expired', 'rolled-back']);
/** The kinds of history entry with which the page's form edits the binding. */
const FORM_EDIT_KIND = /^(?:server\.added|domain\.added|port\.|binding\.corrected)/;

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
  let lastTransaction: string | null = null;
  for (const { kind, body } of entries) {
    const { outcome, before, digest = null, transaction } = body as EntryFields;
    if (FORM_EDIT_KIND.test(kind) && before !== undefined && digest !== null) edits.unshift({ before, digest });
    if (kind === 'binding.granted') {
      // Follow the edits from the granted digest, oldest first. A gap in that chain gives `null`.
      const expectedDigest = edits.reduce((current, edit) => (edit.before === current && edit.digest) || null, digest);
      return { hasServed: false, transaction: lastTransaction, digest: expectedDigest };
    }
    if (kind !== 'transaction.outcome' || removals.includes(transaction)) continue;
    lastTransaction ??= transaction ?? null;
    if (!FAILED.has(outcome)) return { hasServed: true, transaction: transaction ?? null, digest: null };
  }
  return null;
}
