import { useState } from 'react';
import { Field, Section } from '../../components/form.tsx';
import { TextField } from '../../components/text-field.tsx';
import { textIn } from '../../components/typed.ts';
import { scheduleText } from '../jobs/schedule.ts';
import { Facts } from '../service/bits.tsx';
import { ChangeDialog, type SettingsCardProps, type SettingsDialogProps, type SettingsEdit } from './change-dialog.tsx';

const SCHEDULES: Readonly<Record<string, string>> = {
  '0 * * * *': 'Every hour',
  '0 */6 * * *': 'Every 6 hours',
  '0 3 * * *': 'Daily at 3:00',
  '0 3 * * 0': 'Sundays at 3:00',
};
const CHOICES = { ...SCHEDULES, custom: 'Another schedule', none: 'No schedule' };

export function BackupSchedule({ settings: { backups, impliedSchedule }, button }: SettingsCardProps) {
  const { cron, timeZone } = impliedSchedule ?? backups;
  const when = cron && (SCHEDULES[cron] ? `${SCHEDULES[cron]} (${timeZone})` : scheduleText(cron, timeZone));
  return (
    <Section
      title="Backup schedule"
      hint="Copies of the data on this server."
      action={button('Change', ScheduleDialog)}
    >
      <Facts of={{ When: when ?? 'No schedule', Kept: cron && `The newest ${backups.keep}` }} />
    </Section>
  );
}

function ScheduleDialog(props: SettingsDialogProps) {
  const { cron, timeZone, keep } = props.settings.backups;
  const [choice, setChoice] = useState(cron === null ? '0 3 * * *' : cron in SCHEDULES ? cron : 'custom');
  function read(form: FormData): SettingsEdit {
    if (choice === 'none') return { backups: { cron: null, timeZone, keep } };
    const chosen = choice === 'custom' ? textIn(form, 'cron') : choice;
    return { backups: { cron: chosen, timeZone: textIn(form, 'zone'), keep: Number(textIn(form, 'keep')) } };
  }
  return (
    <ChangeDialog {...props} title="Backup schedule" read={read}>
      <Field label="When">
        <select value={choice} onChange={(event) => setChoice(event.target.value)}>
          {Object.entries(CHOICES).map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      </Field>
      {choice === 'custom' && (
        <TextField
          required
          label="Cron expression"
          name="cron"
          defaultValue={cron ?? ''}
          hint="30 1 * * * is daily at 1:30."
        />
      )}
      {choice !== 'none' && (
        <div className="pair">
          <TextField required label="Time zone" name="zone" defaultValue={timeZone} hint="Such as Europe/Oslo." />
          <TextField
            required
            label="Backups to keep"
            name="keep"
            type="number"
            min={1}
            max={1_000}
            defaultValue={keep}
          />
        </div>
      )}
    </ChangeDialog>
  );
}
