// Shows what fills a machine's disks, by kind of data and by app.

import './disks.css';
import type { MachineDisks } from '@idunn/client';
import { bytes } from '@idunn/client/words';
import { useState } from 'react';
import { useAnswer } from '../../api.ts';
import { useReadingTurn } from '../../asking.ts';
import { Ago, Prose, Refusal } from '../../components/index.ts';
import { Subject } from '../../components/subject.tsx';
import { Table } from '../../components/table.tsx';
import { useLive } from '../../live/index.ts';
import { APP_KINDS, type DiskShare, type MeasuredDisk, shareOf, sharesByApp, sharesByKind } from './disk-shares.ts';

const APPS_SHOWN = 8;
const LOW_SHARE = 0.15;

const KINDS = {
  data: {
    title: 'Data',
    advice:
      'Databases, volumes and uploads. Remove previews that you no longer need, or enlarge the disk. ' +
      'A Compose project keeps a second copy for quick backups.',
  },
  backups: {
    title: 'Backups',
    advice: 'Keep fewer here, in the app’s settings. An off-site bucket can hold the older ones.',
  },
  builds: {
    title: 'Builds',
    advice:
      'Versions to roll back to, sources and caches. Idunn deletes old ones. To keep fewer, lower ' +
      '`retention.releases` or `retention.cache_bytes` with `idunn edit APP`.',
  },
  logs: {
    title: 'Logs',
    advice: 'Idunn rotates them. To keep less, lower `limits.log_files` with `idunn edit APP`.',
  },
  images: {
    title: 'Docker images',
    advice: 'Idunn deletes its own with their versions. `docker image prune` on this machine deletes untagged ones.',
  },
  'build-cache': {
    title: 'Docker build cache',
    advice: 'It is safe to delete with `docker builder prune --all` on this machine. The next build is then slower.',
  },
  rest: {
    title: 'Everything else',
    advice: 'The system, other programs, what containers write outside volumes, and the kept data of removed apps.',
  },
} as const;

function sizeText(share: DiskShare): string {
  if (share.bytes === 0) return share.isPartial ? 'not measured' : '–';
  return `${share.isPartial ? '≥ ' : ''}${bytes(share.bytes)}`;
}

export function Disks({ machine }: { readonly machine: string }) {
  const answer = useAnswer<MachineDisks>(`/v1/machines/${machine}/disks`, useReadingTurn());
  const { disks = [], measuredAt, problem, isMeasuring = answer === null } = answer?.ok ? answer.value : {};
  return (
    <section className="stack" aria-labelledby="disks">
      <div className="row spread">
        <h2 id="disks">What fills the disk</h2>
        {measuredAt && (
          <small className="muted">
            measured <Ago at={measuredAt} />
            {isMeasuring && ', and measuring again'}
          </small>
        )}
      </div>
      {answer?.ok === false && <Refusal refusal={answer.refusal} />}
      {problem && <p className="notice warn">The disk could not be measured. {problem}</p>}
      {isMeasuring && !measuredAt && <p className="card empty">Measuring… Many files can take a few minutes.</p>}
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
  const { mount, totalBytes, freeBytes, contents } = disk;
  const [shares, usedBytes] = [sharesByKind(disk), totalBytes - freeBytes];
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
            <dt>{KINDS[share.kind].title}</dt>
            <dd className="number">{sizeText(share)}</dd>
            <dd className="muted">
              <Prose text={KINDS[share.kind].advice} />
              {share.kind === 'rest' && (
                <Prose text={` To find it, run \`du -xhd2 ${mount} | sort -h\` on this machine.`} />
              )}
            </dd>
          </div>
        ))}
      </dl>
      {shareOf(contents).bytes > usedBytes && (
        <p className="muted">The sizes add up to more than is used, because files share blocks or are compressed.</p>
      )}
    </div>
  );
}

function Apps({ disk }: { readonly disk: MeasuredDisk }) {
  const [showsAll, setShowsAll] = useState(false);
  const live = useLive((store) => store);
  const apps = sharesByApp(disk, (name) => live.target(name)?.previewOf ?? live.target(name)?.partOf ?? name);
  if (apps.length === 0) return null;
  return (
    <>
      <Table head={['App, with its databases and previews', ...APP_KINDS.map((kind) => KINDS[kind].title), 'Total']}>
        {apps.slice(0, showsAll ? undefined : APPS_SHOWN).map(({ app, contents, total }) => (
          <tr key={app ?? ''}>
            <th scope="row">{app === null ? 'Idunn and shared files' : <Subject name={app} />}</th>
            {APP_KINDS.map((kind) => (
              <td key={kind} className="number" data-label={KINDS[kind].title}>
                {sizeText(shareOf(contents, kind))}
              </td>
            ))}
            <td className="number">{sizeText(total)}</td>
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
