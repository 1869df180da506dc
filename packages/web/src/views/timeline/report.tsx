import type { TransactionAnswer } from '@idunn/client';
import { type ReportRow, reportRows } from '@idunn/client/steps';
import { useState } from 'react';
import { useAnswer } from '../../api.ts';
import { Table } from '../../components/table.tsx';
import { Disclosure } from './bits.tsx';

/** So many rows are shown at first, or all that have a finding. */
const FIRST_ROWS = 8;

/** What the rehearsal of a deployment saw on the copy. `phase` makes it look again while the deployment goes on. */
export function Report({ id, phase }: { readonly id: string; readonly phase: string }) {
  const answer = useAnswer<TransactionAnswer>(`/v1/transactions/${encodeURIComponent(id)}`, phase);
  const report = answer?.ok ? answer.value.report : undefined;
  if (report === undefined) return null;
  const { pages, counts } = reportRows(report);
  return (
    <section className="rehearsal-report" aria-label="What the rehearsal saw">
      <Disclosure summary="What the rehearsal saw" isOpen={report.verdict !== 'passed'}>
        {report.summary !== '' && <p className="sentence">{report.summary}.</p>}
        <Rows title="Page" rows={pages} />
        <Rows title="Data" rows={counts} />
      </Disclosure>
    </section>
  );
}

function Rows({ title, rows }: { readonly title: string; readonly rows: readonly ReportRow[] }) {
  const [showsAll, setShowsAll] = useState(false);
  if (rows.length === 0) return null;
  const shown = rows.filter(({ change }, at) => showsAll || at < FIRST_ROWS || change === 'flagged');
  return (
    <>
      <Table head={[title, 'Before', 'After']}>
        {shown.map(({ name, where, before, after, change }, at) => (
          <tr key={at}>
            <td className="wide">
              <code>{name}</code> <span className="muted">{where}</span>
            </td>
            <td className="number" data-label="Before">
              {before}
            </td>
            <td className={`number ${change}`} data-label="After">
              {after}
              {change === 'flagged' && <span className="unseen"> (a finding)</span>}
            </td>
          </tr>
        ))}
      </Table>
      {shown.length < rows.length && (
        <div className="row">
          <button type="button" className="small" onClick={() => setShowsAll(true)}>
            Show all {rows.length}
          </button>
        </div>
      )}
    </>
  );
}
