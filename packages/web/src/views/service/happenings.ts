import type { HistoryEntryAnswer } from '@idunn/client';

export interface Happening {
  readonly at: string;
  readonly what: string;
  readonly who: string;
  readonly why: string;
  /** Of a transaction, with its outcome once it has one. */
  readonly transaction?: string;
  outcome?: string;
  code?: string;
  revision?: string;
}

type Body = Partial<
  Record<'transaction' | 'reason' | 'cause' | 'by' | 'code' | 'job' | 'title' | 'outcome' | 'revision', string>
> & {
  readonly replica?: number;
  readonly request?: { readonly kind: string; readonly transaction?: string };
  readonly refusal?: { readonly code: string } | null;
};

/** One line for each transaction and each other entry. Both come newest first. */
export function happeningsOf(entries: readonly HistoryEntryAnswer[]): Happening[] {
  const lines: Happening[] = [];
  const begun = new Map<string | undefined, Happening>();
  for (const { at, kind, actor, body: json } of entries.toReversed()) {
    const body = (json ?? {}) as Body;
    const { transaction, request, replica } = body;
    // The actor of a stop is the owner of its file.
    const line = { at, who: body.by ?? actor, why: body.reason ?? body.cause ?? '' };
    if (/^(?:transaction\.|target\.admitted|continuity\.waiting)/.test(kind)) {
      const own = begun.get(transaction);
      if (own === undefined) continue;
      // An outcome names the commit that serves, which may not be the one that was tried.
      if (kind !== 'transaction.outcome') Object.assign(own, body.revision && { revision: body.revision });
      else Object.assign(own, { outcome: body.outcome }, body.refusal && { code: body.refusal.code });
    } else if (request?.transaction !== undefined) {
      lines.push({ ...line, what: request.kind, transaction: request.transaction, outcome: 'done' });
    } else if (transaction !== undefined && (kind === 'command.accepted' || kind === 'continuity.restart')) {
      const verb = request?.kind.replace(/^up$/, 'deploy') ?? 'automatic restart';
      const own = { ...line, transaction, what: replica === undefined ? verb : `replica ${replica}: ${verb}` };
      begun.set(transaction, own);
      lines.push(own);
    } else {
      const about = [body.code, body.job, body.title, body.outcome].filter((word) => typeof word === 'string');
      lines.push({ ...line, what: [kind.replace('.', ' '), ...about].join(' · ') });
    }
  }
  return lines.toReversed();
}
