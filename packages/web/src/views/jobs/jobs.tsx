import type { JobChange, JobRun, JobSettingsList, JobStatus } from '@idunn/client';
import { type ReactNode, useState } from 'react';
import { Link } from 'wouter';
import { post, useAnswer } from '../../api.ts';
import { Section, useSubmit } from '../../components/form.tsx';
import { Ago, counted, Duration, Prose, Refusal } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { LogView } from '../logs/log-view.tsx';
import { serviceLink, type TabProps, Tag } from '../service/bits.tsx';
import { commandText } from './command.ts';
import { EditJob, RemoveJob, type SavedJob } from './dialogs.tsx';
import { scheduleText } from './schedule.ts';

const TONES: Readonly<Record<string, string>> = { running: 'good', succeeded: 'good', ended: 'bad', failed: 'bad' };
const State = ({ of }: { readonly of: string }) => <Tag tone={TONES[of] ?? 'warn'}>{of.replace('-', ' ')}</Tag>;

export function Jobs({ status: { target, admitted, jobs = [], project }, version }: TabProps) {
  const workers = admitted?.companions ?? [];
  const [dialog, setDialog] = useState<ReactNode>(null);
  const [changes, setChanges] = useState<readonly JobChange[]>([]);
  // Only a binding's jobs can be changed here. A recipe's are part of its commit.
  const path = mayOperate(useSession()) && project ? `/v1/targets/${target}/job-settings` : null;
  const answer = useAnswer<JobSettingsList>(path, `${version} ${changes.length} ${jobs.length}`);
  const list = answer?.ok ? answer.value : null;
  if (workers.length + jobs.length === 0 && list === null) return null;

  const props = list && {
    list,
    onDone: (change: JobChange) => setChanges((earlier) => [change, ...earlier]),
    onClose: () => setDialog(null),
  };
  const button = (label: string, opened: ReactNode) => (
    <button type="button" className="small" onClick={() => setDialog(opened)}>
      {label}
    </button>
  );
  const mayEdit = props !== null && list?.lockedOnPage === null;
  return (
    <Section
      title={workers.length === 0 && project ? 'Scheduled jobs' : 'Workers and jobs'}
      hint={jobs.length === 0 && list && 'Run a command in a container at set times, as cron does.'}
      action={mayEdit && button('Add a job', <EditJob {...props} />)}
    >
      {changes[0] && <p role="status">{changes[0].notes.join(' ')}</p>}
      {list?.lockedOnPage && (
        <p className="muted">
          <Prose text={list.lockedOnPage} />
        </p>
      )}
      {workers.map(({ name, state, restarts, detail }) => (
        <p key={name}>
          <Link href={serviceLink(target, { tab: 'log', process: name })}>{name}</Link> <State of={state} />{' '}
          {restarts > 0 && `${counted(restarts, 'restart')}.`} {detail}
        </p>
      ))}
      {jobs.map((status) => {
        const saved = list?.jobs.find(({ job }) => job === status.job);
        return (
          <Job key={status.job} target={target} saved={saved} {...status}>
            {saved && mayEdit && button('Edit', <EditJob {...props} saved={saved} />)}
            {saved && props && button('Remove', <RemoveJob {...props} job={saved.job} />)}
          </Job>
        );
      })}
      {dialog}
    </Section>
  );
}

interface JobProps extends JobStatus {
  readonly target: string;
  readonly saved: SavedJob | undefined;
  /** Further buttons. */
  readonly children: ReactNode;
}

function Job({ target, job, schedule, timeZone, nextAt, current, recent, saved, children }: JobProps) {
  const { isPending, refusal, submit } = useSubmit();
  const [run, setRun] = useState<string | null>(null);
  const [last] = recent;
  const since = current?.run === run ? current.since : recent.find((one) => one.run === run)?.startedAt;
  async function start(): Promise<void> {
    const answer = await submit(() => post<JobRun>('/v1/job-runs', { target, job }));
    if (answer.ok) setRun(answer.value.run);
  }
  return (
    <div className="stack" role="group" aria-label={job}>
      <div className="row spread">
        <div>
          <Link href={serviceLink(target, { tab: 'log', process: job })}>{job}</Link>{' '}
          {current || !last ? (
            <Tag>{current?.state ?? 'has not run yet'}</Tag>
          ) : (
            <>
              <State of={last.outcome} /> <Ago at={last.startedAt} /> {last.outcome !== 'succeeded' && last.detail}
            </>
          )}
          <p className="muted">
            Runs {scheduleText(schedule, timeZone)}, next {nextAt ? <Ago at={nextAt} /> : 'once the service is up'}
          </p>
        </div>
        <div className="row">
          {mayOperate(useSession(), target) && (
            <button
              type="button"
              className="small"
              disabled={isPending || current !== null}
              onClick={() => void start()}
            >
              Run now
            </button>
          )}
          {children}
        </div>
      </div>
      {saved && (
        <p className="muted">
          In {saved.service}: {saved.command ? <code>{commandText(saved.command)}</code> : 'its own command'}
        </p>
      )}
      {recent.length > 1 && <Runs recent={recent} />}
      {refusal && <Refusal refusal={refusal} />}
      {since && (
        <LogView
          target={target}
          label={`Output of ${job}`}
          query={{ process: job, since }}
          turn={`${current?.state}`}
        />
      )}
    </div>
  );
}

const Runs = ({ recent }: Pick<JobStatus, 'recent'>) => (
  <details>
    <summary>Last runs</summary>
    {recent.map(({ run, attempt, outcome, startedAt, durationMs, detail }) => (
      <p key={`${run} ${attempt}`}>
        <State of={outcome} /> <Ago at={startedAt} />
        {durationMs !== null && (
          <>
            , took <Duration ms={durationMs} />
          </>
        )}
        {outcome !== 'succeeded' && `: ${detail}`}
      </p>
    ))}
  </details>
);
