import type { ChangeJobRequest, JobChange, JobSettingsList } from '@idunn/client';
import { type ChangeEvent, useId, useState } from 'react';
import { post } from '../../api.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import { commandIn, commandText } from './command.ts';

export type SavedJob = JobSettingsList['jobs'][number];

interface Props {
  readonly list: JobSettingsList;
  readonly onDone: (change: JobChange) => void;
  readonly onClose: () => void;
}

const MINUTE_MS = 60_000;
const OVERLAPS = [
  ['skip', 'Skip the new run'],
  ['queue', 'Let the new run wait'],
  ['replace', 'Stop the old run'],
];

const save = (target: string, job: string, settings: ChangeJobRequest['settings']) =>
  post<JobChange>(`/v1/targets/${target}/job-settings`, { job, settings });

/** Adds a job, or changes the one that is given. */
export function EditJob({ list: { target, services, jobs }, saved, ...events }: Props & { readonly saved?: SavedJob }) {
  const choices = useId();
  const [form, setForm] = useState({
    job: saved?.job ?? '',
    service: saved?.service ?? (services.length === 1 ? (services[0] ?? '') : ''),
    command: commandText(saved?.command),
    schedule: saved?.schedule ?? '0 3 * * *',
    timeZone: saved?.timeZone ?? 'UTC',
    minutes: String((saved?.timeoutMs ?? 60 * MINUTE_MS) / MINUTE_MS),
    overlap: saved?.overlap ?? 'skip',
  });
  const bind = (key: keyof typeof form) => ({
    value: form[key],
    onChange: (event: ChangeEvent<{ value: string }>) => setForm({ ...form, [key]: event.target.value }),
    autoCapitalize: 'none',
    spellCheck: false,
  });
  const { job, service, schedule, timeZone, overlap } = form;
  const [command, timeoutMs] = [commandIn(form.command), Math.round(Number(form.minutes) * MINUTE_MS)];
  const isTaken = saved === undefined && jobs.some((other) => other.job === job);
  const named = ['job', 'add', target, job || 'NAME', '--schedule', schedule, '--in', service || 'CONTAINER'];
  const words = [
    ...named,
    ...(timeZone === 'UTC' ? [] : ['--time-zone', timeZone]),
    ...(form.minutes === '60' ? [] : ['--time-limit', `${Math.round(timeoutMs / 1_000)}s`]),
    ...(overlap === 'skip' ? [] : ['--overlap', overlap]),
    ...(Array.isArray(command) ? ['--', ...command] : command === undefined ? [] : [command]),
  ];
  const send = () => save(target, job, { service, schedule, timeZone, command, overlap, timeoutMs });
  const title = saved ? `Edit ${saved.job}` : 'Add a job';
  return (
    <FormDialog title={title} submitLabel="Save" command={words} disabled={isTaken} send={send} {...events}>
      {!saved && (
        <Field label="Name" hint={isTaken ? 'A job has this name already.' : 'Letters a to z, digits and hyphens.'}>
          <input required pattern="[a-z0-9]([a-z0-9\-]*[a-z0-9])?" {...bind('job')} />
        </Field>
      )}
      <Field label="Container" hint="A service of the compose file. If it does not run, each run gets a new container.">
        <input required list={choices} {...bind('service')} />
      </Field>
      <datalist id={choices}>
        {services.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <Field label="Command" hint={'A shell line. For an image without a shell, write ["program", "argument"].'}>
        <textarea rows={2} placeholder="php artisan schedule:run" {...bind('command')} />
      </Field>
      <Field label="Schedule" hint="A cron expression: minute, hour, day, month, weekday. Or @hourly, @daily, @weekly.">
        <input required {...bind('schedule')} />
      </Field>
      <Field label="Time zone">
        <input required {...bind('timeZone')} />
      </Field>
      <Field label="Time limit in minutes">
        <input required type="number" min={0} step="any" {...bind('minutes')} />
      </Field>
      <Field label="If the last run has not ended">
        <select {...bind('overlap')}>
          {OVERLAPS.map(([rule, text]) => (
            <option key={rule} value={rule}>
              {text}
            </option>
          ))}
        </select>
      </Field>
    </FormDialog>
  );
}

export function RemoveJob({ list: { target }, job, ...events }: Props & { readonly job: string }) {
  const [command, send] = [['job', 'remove', target, job], () => save(target, job, null)];
  return (
    <FormDialog title={`Remove ${job}`} submitLabel="Remove" danger command={command} send={send} {...events}>
      <p>It no longer runs. If it is running now, Idunn stops it. Its log stays.</p>
    </FormDialog>
  );
}
