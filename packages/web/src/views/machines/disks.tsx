// Shows what fills a machine's disks, by kind of data and by app.

import './disks.css';
import type { MachineDisks, MachinePruned } from '@idunn/client';
import {
  bytes,
  diskItems,
  diskShare,
  type MeasuredDisk,
  prunableBytes,
  SHARED_BLOCKS,
  sharesByKind,
  shareText,
} from '@idunn/client/words';
import { useState } from 'react';
import { startTask, TaskNotice, type TaskState, useTask } from '../../actions/task.tsx';
import { post, useAnswer } from '../../api.ts';
import { useReadingTurn } from '../../asking.ts';
import { Ago, Prose, Refusal } from '../../components/index.ts';
import { Subject } from '../../components/subject.tsx';
import { Table } from '../../components/table.tsx';
import { useLive } from '../../live/index.ts';
import { mayOperate, useSession } from '../../session.ts';

const APPS_SHOWN = 8;
const LOW_SHARE = 0.15;

async function prune(machine: string): Promise<TaskState> {
  const pruned = await post<MachinePruned>(`/v1/machines/${machine}/prune`, {});
  if (!pruned.ok) return { tone: 'bad', text: 'The caches were not deleted.', refusal: pruned.refusal };
  const { freedBytes, problems } = pruned.value;
  return { tone: problems.length > 0 ? 'warn' : 'good', text: [`Freed ${bytes(freedBytes)}.`, ...problems].join(' ') };
}

export function Disks({ machine }: { readonly machine: string }) {
  const task = useTask(`prune ${machine}`);
  const [measurements, setMeasurements] = useState(0);
  const answer = useAnswer<MachineDisks>(
    `/v1/machines/${machine}/disks`,
    [useReadingTurn(), task?.tone, measurements].join(),
  );
  const { disks = [], measuredAt, problem, isMeasuring = answer === null } = answer?.ok ? answer.value : {};
  const mayAct = mayOperate(useSession());
  const prunable = prunableBytes(disks);
  const measureAgain = (): void =>
    void post(`/v1/machines/${machine}/disks/measure`, {}).then(() => setMeasurements((count) => count + 1));
  const startPruning = (): void =>
    startTask(
      `prune ${machine}`,
      (report) => {
        report('Deleting build caches and kept rehearsal copies…');
        return prune(machine);
      },
      { isDurable: true },
    );
  return (
    <section className="stack" aria-labelledby="disks">
      <div className="row spread">
        <h2 id="disks">What fills the disk</h2>
        {measuredAt && (
          <small className="muted">
            measured <Ago at={measuredAt} />
            {isMeasuring && ', and measuring again'}{' '}
            {mayAct && !isMeasuring && (
              <button type="button" className="small" onClick={measureAgain}>
                Measure again
              </button>
            )}
          </small>
        )}
      </div>
      {answer?.ok === false && <Refusal refusal={answer.refusal} />}
      {problem && <p className="notice warn">The disk could not be measured. {problem}</p>}
      {isMeasuring && !measuredAt && <p className="card empty">Measuring… Many files can take a few minutes.</p>}
      <TaskNotice task={task} />
      {prunable > 0 && (
        <div className="card disk-offer">
          <p>
            <strong>About {bytes(prunable)} can be freed</strong> by deleting build caches and kept rehearsal copies. No
            data is lost, but the next deployment is slower.
          </p>
          {mayAct && (
            <button type="button" disabled={task?.tone === 'info'} onClick={startPruning}>
              Free this space
            </button>
          )}
        </div>
      )}
      {disks.map((disk) => (
        <div key={disk.mount} className="stack disk">
          <Kinds disk={disk} />
          <Apps disk={disk} />
        </div>
      ))}
    </section>
  );
}

function Kinds({ disk }: { readonly disk: MeasuredDisk }) {
  const { mount, totalBytes, freeBytes, mayShareBlocks } = disk;
  const [shares, usedBytes] = [sharesByKind(disk, '“Free this space”'), totalBytes - freeBytes];
  return (
    <div className="card">
      <div className="row spread">
        <p>
          <strong className="disk-free">{bytes(freeBytes)}</strong>{' '}
          <span className="muted">
            free of {bytes(totalBytes)} on <code>{mount}</code>
          </span>
        </p>
        <span className={`tag ${freeBytes < totalBytes * LOW_SHARE ? 'warn' : ''}`}>
          {Math.round((100 * usedBytes) / totalBytes)} % full
        </span>
      </div>
      <div className="disk-bar" aria-hidden="true">
        <div style={{ width: `${(100 * usedBytes) / totalBytes}%` }}>
          {shares.map((share) => (
            <span key={share.kind} data-kind={share.kind} style={{ flexGrow: share.bytes }} />
          ))}
        </div>
      </div>
      <dl className="disk-kinds">
        {shares.map((share) => (
          <div key={share.kind} data-kind={share.kind}>
            <dt>{share.title}</dt>
            <dd className="number">{shareText(share)}</dd>
            <dd className="muted">
              <Prose text={share.advice} />
              {share.freeableBytes !== null && ` Deleting all of it frees ${bytes(share.freeableBytes)}.`}
            </dd>
          </div>
        ))}
      </dl>
      {mayShareBlocks && <p className="muted">{SHARED_BLOCKS}</p>}
    </div>
  );
}

function Apps({ disk }: { readonly disk: MeasuredDisk }) {
  const [showsAll, setShowsAll] = useState(false);
  const live = useLive((store) => store);
  const appOf = (name: string): string => live.target(name)?.previewOf ?? live.target(name)?.partOf ?? name;
  const kinds = sharesByKind(disk).filter(({ items }) => items.some(({ target }) => target !== null));
  const apps = [...Map.groupBy(diskItems(disk), ({ target }) => target && appOf(target))]
    .flatMap(([app, items]) => (app === null ? [] : { app, items, total: diskShare(items) }))
    .sort((one, other) => other.total.bytes - one.total.bytes);
  if (apps.length === 0) return null;
  return (
    <>
      <Table head={['App, with its databases and previews', ...kinds.map(({ title }) => title), 'Total']}>
        {apps.slice(0, showsAll ? undefined : APPS_SHOWN).map(({ app, items, total }) => (
          <tr key={app}>
            <th scope="row">
              <Subject name={app} />
            </th>
            {kinds.map(({ kind, title }) => (
              <td key={kind} className="number" data-label={title}>
                {shareText(diskShare(items.filter((item) => item.kind === kind)))}
              </td>
            ))}
            <td className="number">{shareText(total)}</td>
          </tr>
        ))}
      </Table>
      {!showsAll && apps.length > APPS_SHOWN && (
        <button type="button" className="quiet" onClick={() => setShowsAll(true)}>
          Show {apps.length - APPS_SHOWN} more
        </button>
      )}
    </>
  );
}
