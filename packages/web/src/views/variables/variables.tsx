import type { Answer, VariableList } from '@idunn/client';
import { useEffect, useState } from 'react';
import { TaskNotice, useTask } from '../../actions/task.tsx';
import { post, useAnswer } from '../../api.ts';
import { useHistoryHead } from '../../asking.ts';
import { Empty } from '../../components/empty.tsx';
import { Section } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { Table } from '../../components/table.tsx';
import { mayOperate, useSession } from '../../session.ts';
import { type TabProps, Tag } from '../service/bits.tsx';
import { goBack, variablesTask } from './apply.ts';
import { EditDialog, type VariableEdit } from './edit-dialog.tsx';
import { rowsOf, type VariableRow } from './rows.ts';

const STATES: Readonly<Record<VariableRow['state'], readonly [tone: string, text: string]>> = {
  deployed: ['good', 'live'],
  pending: ['warn', 'not live yet'],
  missing: ['bad', 'has no value'],
  stored: ['', 'stored'],
  'not-asked': ['', 'not used'],
};
const HIDDEN = { text: '', slots: '', secret: 'Secret.', file: 'Secret.', unused: 'Secret.', new: 'Not set.' };

export default function Variables(props: TabProps) {
  if (mayOperate(useSession(), props.status.target)) return <VariableTable {...props} />;
  return <Empty title="You cannot change these variables">Ask an operator for the right to change this service.</Empty>;
}

function VariableTable({ status, version }: TabProps) {
  const { target } = status;
  const task = useTask(variablesTask(target));
  const [edit, setEdit] = useState<VariableEdit | null>(null);
  const [plan, setPlan] = useState<Answer<unknown> | null>(null);
  const listed = useAnswer<VariableList>(
    `/v1/targets/${target}/variables`,
    [version, useHistoryHead(), task?.tone, edit?.verb].join(),
  );
  // Fetch the next deployment's plan, because only planning reveals which variables the repository requires.
  useEffect(() => void post('/v1/plan', { target, ref: null }).then(setPlan), [target]);
  if (!listed?.ok) return listed && <Refusal refusal={listed.refusal} />;
  const rows = rowsOf(listed.value, plan);
  // Hide the "not live yet" notice once a later deployment has applied the saved change.
  const isOutdated = task?.tone === 'warn' && status.admitted && rows.every(({ state }) => state !== 'pending');
  const button = (verb: VariableEdit['verb'], row?: VariableRow, label: string = verb) => (
    <button
      type="button"
      className={row ? 'small' : verb === 'Add' ? 'primary' : ''}
      aria-label={row && `${verb} ${row.name}`}
      disabled={task?.tone === 'info'}
      onClick={() => setEdit({ verb, row })}
    >
      {label}
    </button>
  );
  return (
    <>
      <Section
        title="Variables and secrets"
        hint="The app gets them when it starts. A change needs no new build."
        action={
          <>
            {button('Paste', undefined, 'Paste .env')} {button('Add', undefined, 'Add variable')}
          </>
        }
      >
        {!isOutdated && <TaskNotice task={task} />}
        {rows.length === 0 && <Empty title="No variables yet">Add one, or paste the app’s .env file.</Empty>}
      </Section>
      {rows.length > 0 && (
        <Table head={['Name', 'State', 'Value', 'Actions']}>
          {rows.map((row) => (
            <tr key={`${row.kind} ${row.name}`}>
              <th scope="row" className="mono">
                {row.name}
              </th>
              <td>
                <Tag tone={STATES[row.state][0]}>{STATES[row.state][1]}</Tag>
              </td>
              <td className="wide">
                <code>{row.value}</code>{' '}
                <span className="muted">
                  {HIDDEN[row.kind]} {row.locked}
                </span>
              </td>
              <td>
                {row.locked && row.kind !== 'slots' && <span className="muted">Command line only</span>}
                {!row.locked && row.kind !== 'unused' && button(row.state === 'missing' ? 'Set' : 'Change', row)}{' '}
                {!row.locked && row.hasPrevious && row.kind !== 'unused' && (
                  <>
                    <button
                      type="button"
                      className="small"
                      aria-label={`Use previous value of ${row.name}`}
                      disabled={task?.tone === 'info'}
                      onClick={() => void goBack(target, row)}
                    >
                      Use previous value
                    </button>{' '}
                  </>
                )}
                {!row.locked && row.kind !== 'new' && row.kind !== 'file' && button('Remove', row)}
              </td>
            </tr>
          ))}
        </Table>
      )}
      {edit && <EditDialog rows={rows} status={status} {...edit} onClose={() => setEdit(null)} />}
    </>
  );
}
