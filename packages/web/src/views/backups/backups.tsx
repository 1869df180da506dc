import type { BackupAnswer, BackupTrial } from '@idunn/client';
import { backupLimits, bytes, unprotectedText, versionNote } from '@idunn/client/words';
import { commitOfVersion } from '@idunn/schemas/traits';
import { useState } from 'react';
import { Link } from 'wouter';
import { type ReportProgress, startTask, TaskNotice, type TaskState, useTask } from '../../actions/task.tsx';
import { post } from '../../api.ts';
import { useHistoryHead } from '../../asking.ts';
import { Empty } from '../../components/empty.tsx';
import { FormDialog, Section } from '../../components/form.tsx';
import { Ago, dateTimeText, Prose, Refusal } from '../../components/index.ts';
import { Table } from '../../components/table.tsx';
import { mayOperate, useSession } from '../../session.ts';
import { scheduleText } from '../jobs/schedule.ts';
import { PRODUCTS } from '../servers/add-server.ts';
import { serviceLink, type TabProps } from '../service/bits.tsx';
import { Unprotected } from '../service/containers.tsx';
import { useRecentCode } from '../timeline/deployments.ts';
import { FilesDialog } from './files-dialog.tsx';
import { ofFirstAttempts, whyTaken } from './kinds.ts';
import { offsiteText, TRIALS, Trial, useBackups } from './last-backup.tsx';
import { useBackupOwner } from './owner.ts';
import { postCopy } from './paths.ts';
import { idOf } from './restore.ts';
import { backupTask, RestoreDialog } from './restore-dialog.tsx';
import { download } from './transfer.ts';
import { UploadButton } from './upload-button.tsx';

async function backUp(target: string, report: ReportProgress): Promise<TaskState> {
  report(`Backing up ${target}…`);
  const taken = await postCopy<BackupAnswer>([target, 'take'], {}, (text) => report(`Backing up ${target}: ${text}`));
  if (!taken.ok) return { ...taken, tone: 'bad', text: 'The backup did not finish.' };
  const notes = [...taken.value.flaws, ...(taken.value.warnings ?? [])];
  const text = `${taken.value.target} is backed up. ${[...notes, ...backupLimits(taken.value)].join('; ')}`;
  return { tone: notes.length > 0 ? 'warn' : 'good', text };
}

/** Runs a test restore. Without `file`, the daemon tests the newest backup and also compares its off-site copy. */
async function testRestore(target: string, file: string | undefined, report: ReportProgress): Promise<TaskState> {
  report('Restoring to a copy, and starting the app on it. The live data is not touched…');
  const tried = await post<BackupTrial>('/v1/backups/try', { target, file });
  if (!tried.ok) return { ...tried, tone: 'bad', text: 'The backup was not tested.' };
  const { outcome, reason, notes, offsite } = tried.value;
  const [tone, result] = TRIALS[outcome];
  const copy = offsite && `Off-site copy: ${offsite.reason ?? offsite.outcome}`;
  return {
    tone: offsite?.outcome === 'failed' ? 'bad' : tone,
    text: [`Test restore: ${result}.`, reason, ...notes, copy].join(' '),
  };
}

export default function Backups({ status, version }: TabProps) {
  const { target, server } = status;
  const [owner, app] = [useBackupOwner(status), server?.backedUpWith];
  if (owner === null) return <Empty title={`${target} is backed up with ${app}`}>Ask an admin for access to it.</Empty>;
  return (
    <>
      {app && owner.target === app && (
        <p className="notice info">
          <span>
            These are the backups of <Link href={serviceLink(app, { tab: 'backups' })}>{app}</Link>. They hold its
            database together with its files, and a restore brings back both.
          </span>
        </p>
      )}
      <BackupList status={owner} version={version} />
    </>
  );
}

function BackupList(props: TabProps) {
  const { target, server, admitted } = props.status;
  const session = useSession();
  // A running database server is backed up only with its app, so "Back up now" must back up that app.
  const taker = (admitted && server?.backedUpWith) ?? target;
  const isSqlServer = Boolean(PRODUCTS[server?.kind ?? '']?.store);
  const key = backupTask(target);
  const task = useTask(key);
  const [chosen, setChosen] = useState<BackupAnswer | null>(null);
  const [browsed, setBrowsed] = useState<BackupAnswer | null>(null);
  const [showsAll, setShowsAll] = useState(false);
  const [unwanted, setUnwanted] = useState<BackupAnswer | null>(null);
  const { listed, own, newest } = useBackups(props, `${useHistoryHead()} ${task?.tone} ${unwanted?.file}`);
  const mayChange = mayOperate(session, target);
  const { codeOf } = useRecentCode(target, props.version);
  if (!listed?.ok) return listed && <Refusal refusal={listed.refusal} />;
  const { schedule, unreadable, unprotected, dataIn } = listed.value;
  if (dataIn !== undefined && own.length === 0) {
    return (
      <Empty title={`The data of ${target} is in ${dataIn}`}>
        <Link href={serviceLink(dataIn, { tab: 'backups' })}>See its backups</Link>
      </Empty>
    );
  }
  if (isSqlServer && admitted && own.length === 0) {
    return (
      <Empty title={`Idunn does not back up ${target}`}>
        It backs up a database together with its app, and no app keeps its database here.
      </Empty>
    );
  }
  const folded = showsAll ? [] : ofFirstAttempts(own);
  const shown = own.filter((one) => !folded.includes(one));
  const button = (label: string, className: string, act: () => void) =>
    mayChange && (
      <button type="button" className={className} disabled={task?.tone === 'info'} onClick={act}>
        {label}
      </button>
    );
  const test = (one: BackupAnswer) =>
    startTask(key, (report) => testRestore(target, one === newest ? undefined : idOf(one), report));
  const hint = schedule?.nextAt ? (
    <>
      Taken {scheduleText(schedule.cron, schedule.timeZone)}, next <Ago at={schedule.nextAt} />. The last{' '}
      {schedule.keep} of these are kept.
    </>
  ) : (
    <>
      No backups are scheduled. An admin can schedule them in{' '}
      <Link href={serviceLink(target, { tab: 'settings' })}>the settings of {target}</Link>.
    </>
  );
  return (
    <>
      <Section
        title="Backups"
        hint={taker === target ? hint : `One is taken with each manual or scheduled backup of ${taker}.`}
        action={
          <>
            {mayOperate(session) && !isSqlServer && <UploadButton target={target} disabled={task?.tone === 'info'} />}
            {mayOperate(session, taker) &&
              button('Back up now', 'primary', () => startTask(key, (report) => backUp(taker, report)))}
          </>
        }
      >
        <TaskNotice task={task} />
        <Unprotected paths={props.status.project?.unprotected} />
        {unprotected && <p className="notice warn">{unprotectedText(unprotected)}</p>}
        {unreadable.map((one) => (
          <p key={one.file} className="notice bad">
            {idOf(one)} cannot be read: {one.because}
          </p>
        ))}
        {own.length === 0 && (
          <Empty title="No backups yet">
            A backup holds the databases and files of {target}, and is taken while it runs.
          </Empty>
        )}
        {newest && !listed.value.hasOffsite && (
          <p className="muted">
            <Prose text="To keep encrypted copies off this server, an admin sets up a bucket under Settings." />
          </p>
        )}
      </Section>
      {shown.length > 0 && (
        <Table
          head={[
            'When',
            'Why and which code',
            'Size',
            'Off-site copy',
            'Test restore',
            ...(mayChange ? ['Actions'] : []),
          ]}
        >
          {shown.map((one) => (
            <tr key={one.file}>
              <th scope="row">{dateTimeText(one.takenAt)}</th>
              <td className="clipped">
                {whyTaken(one)}{' '}
                {one.kind === 'manual' && !one.isUploaded && <span className="muted">{one.reason}</span>}
                <small className="second-line muted">{codeOf(commitOfVersion(one.revision)) + versionNote(one)}</small>
              </td>
              <td>{bytes(one.bytes)}</td>
              <td data-label="Off-site copy:">{offsiteText(one, listed.value)}</td>
              <td className="wide" data-label="Test restore:">
                <Trial trial={one.trial} />
              </td>
              {mayChange && (
                <td className="buttons">
                  {button('Test restore', 'small', () => test(one))}{' '}
                  {!isSqlServer && button('Files', 'small', () => setBrowsed(one))}{' '}
                  {button('Download', 'small', () => startTask(key, (report) => download(one, report)))}{' '}
                  {button('Restore', 'small danger', () => setChosen(one))}{' '}
                  {one.isUploaded && mayOperate(session) && button('Delete', 'small danger', () => setUnwanted(one))}
                </td>
              )}
            </tr>
          ))}
        </Table>
      )}
      {folded.length > 0 && (
        <p>
          <button type="button" className="quiet small" onClick={() => setShowsAll(true)}>
            Show {folded.length} from before {target} first went live
          </button>
        </p>
      )}
      {unwanted && (
        <FormDialog
          title="Delete the uploaded backup"
          submitLabel="Delete"
          danger
          send={() => post(`/v1/targets/${target}/backups/delete`, { file: idOf(unwanted) })}
          onDone={() => startTask(key, async () => ({ tone: 'good', text: 'The uploaded backup is deleted.' }))}
          onClose={() => setUnwanted(null)}
        >
          <p>This deletes the backup of {dateTimeText(unwanted.takenAt)} from the server. The app’s data stays.</p>
        </FormDialog>
      )}
      {browsed && <FilesDialog target={target} backup={browsed} onClose={() => setBrowsed(null)} />}
      {chosen && (
        <RestoreDialog
          status={props.status}
          backup={chosen}
          withCode={chosen.kind === 'replaced' && !chosen.afterFailure}
          onClose={() => setChosen(null)}
        />
      )}
    </>
  );
}
