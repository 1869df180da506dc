import type { History as Entries } from '@idunn/client';
import { useState } from 'react';
import { Link } from 'wouter';
import { useAnswer } from '../../api.ts';
import { Ago, Digest, Refusal } from '../../parts/index.ts';
import { serviceLink, Table, Tag, words } from './bits.tsx';
import { happeningsOf } from './happenings.ts';
import { Outcome } from './transaction.tsx';

const PAGE_ENTRIES = 1_000;

export function History({ target, version }: { readonly target: string; readonly version: string }) {
  const [befores, setBefores] = useState<readonly number[]>([]);
  const before = befores.length === 0 ? '' : `&before=${befores.at(-1)}`;
  const history = useAnswer<Entries>(`/v1/history?subject=${target}&limit=${PAGE_ENTRIES}${before}`, version);
  if (history === null) return <p className="muted">Reading the history…</p>;
  if (!history.ok) return <Refusal refusal={history.refusal} />;
  const { entries } = history.value;
  // Pages overlap, so that a transaction which one cuts in two stands whole in the next.
  const next = entries.length === PAGE_ENTRIES ? entries.at(-100)?.sequence : undefined;
  return (
    <>
      {entries.length === 0 && <p className="empty">Nothing has happened yet.</p>}
      <Table
        title="What happened"
        rows={happeningsOf(entries)}
        columns={{
          When: ({ at }) => <Ago at={at} />,
          What: ({ what, transaction, revision }) =>
            words(
              transaction ? <Link href={serviceLink(target, { transaction })}>{what}</Link> : what,
              revision && <Digest value={revision} />,
            ),
          Outcome: ({ transaction, outcome, code }) =>
            outcome
              ? words(<Outcome outcome={outcome} />, code)
              : transaction && <Tag>{before ? 'on a newer page' : 'open'}</Tag>,
          Who: ({ who }) => who,
          Why: ({ why }) => why,
        }}
      />
      <div className="row">
        {before && (
          <button type="button" onClick={() => setBefores(befores.slice(0, -1))}>
            Newer
          </button>
        )}
        {next !== undefined && (
          <button type="button" onClick={() => setBefores([...befores, next])}>
            Older
          </button>
        )}
      </div>
    </>
  );
}
