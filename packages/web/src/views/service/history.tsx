import type { History as Entries } from '@idunn/client';
import { happeningsOf } from '@idunn/client/happenings';
import { Link } from 'wouter';
import { useAnswer } from '../../api.ts';
import { Ago, Refusal } from '../../components/index.ts';
import { serviceLink, Table } from './bits.tsx';
import { Outcome } from './transaction.tsx';

export function History({ target, version }: { readonly target: string; readonly version: string }) {
  const history = useAnswer<Entries>(`/v1/history?subject=${target}&limit=1000`, version);
  if (history === null) return <p className="muted">Reading the history…</p>;
  if (!history.ok) return <Refusal refusal={history.refusal} />;
  return (
    <>
      <Table
        title="What happened"
        rows={happeningsOf(history.value.entries).toReversed()}
        columns={{
          When: ({ at }) => <Ago at={at} />,
          What: ({ what, transaction }) =>
            transaction ? <Link href={serviceLink(target, { transaction })}>{what}</Link> : what,
          Outcome: ({ outcome }) => <Outcome outcome={outcome} />,
          Who: ({ who }) => who,
          Why: ({ why }) => why,
        }}
      />
      <Link href={`/activity?subject=${target}`}>Every entry of {target}, and older ones</Link>
    </>
  );
}
