import type { JobRun, JobStatus } from '@idunn/client';
import { useState } from 'react';
import { Link } from 'wouter';
import { post } from '../../api.ts';
import { Section, useSubmit } from '../../components/form.tsx';
import { Ago, counted, Refusal } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { LogView } from '../logs/log-view.tsx';
import { serviceLink, type TabProps, Tag } from '../service/bits.tsx';
import { scheduleText } from './schedule.ts';

const TONES: Readonly<Record<string, string>> = { running: 'good', succeeded: 'good', ended: 'bad', failed: 'bad' };
const State = ({ of }: { readonly of: string }) => <Tag tone={TONES[of] ?? 'warn'}>{of.replace('-', ' ')}</Tag>;

export function Jobs({ status: { target, admitted, jobs = [] } }: TabProps) {
  const workers = admitted?.companions ?? [];
  if (workers.length + jobs.length === 0) return null;
  return (
    <Section title="Workers and jobs">
      {workers.map(({ name, state, restarts, detail }) => (
        <p key={name}>
          <Link href={serviceLink(target, { tab: 'log', process: name })}>{name}</Link> <State of={state} />{' '}
          {restarts > 0 && `${counted(restarts, 'restart')}.`} {detail}
        </p>
      ))}
      {jobs.map((job) => (
        <Job key={job.job} target={target} {...job} />
      ))}
    </Section>
  );
}

function Job({ target, job, schedule, timeZone, nextAt, current, recent }: JobStatus & { readonly target: string }) {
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
        {mayOperate(useSession(), target) && (
          <button type="button" className="small" disabled={isPending || current !== null} onClick={() => void start()}>
            Run now
          </button>
        )}
      </div>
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
