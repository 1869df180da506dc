// The settings of off-site backups: the bucket, and the recovery key.

import type { Answer, Offsite, OffsiteInitRequest } from '@idunn/client';
import { plural, recoveryKeyText, resticPasswordOf } from '@idunn/client/words';
import { useState } from 'react';
import { commandLine } from '../../actions/orders.ts';
import { startTask, TaskNotice, useTask } from '../../actions/task.tsx';
import { post } from '../../api.ts';
import { Command, FormDialog, Section } from '../../components/form.tsx';
import { TextField } from '../../components/text-field.tsx';
import { textIn } from '../../components/typed.ts';
import { Loss } from '../backups/last-backup.tsx';
import { Facts } from '../service/bits.tsx';
import { Locked, OnOff, type SettingsCardProps, type SettingsDialogProps } from './change-dialog.tsx';

/** A bucket that has passed the check, and the key that its backups will need. */
interface Checked {
  readonly request: OffsiteInitRequest;
  readonly key: string;
  readonly recipient: string;
}

/** One upload covers all apps, so each app's card shows it. */
const UPLOAD_TASK = 'off-site upload';

function backUp(): void {
  startTask(UPLOAD_TASK, async (report) => {
    report('Backing up all apps, and uploading…');
    const done = await post<Offsite>('/v1/offsite/backups', {});
    if (!done.ok) return { tone: 'bad', text: 'The off-site backup is not complete.', refusal: done.refusal };
    const { backups, lacks } = done.value;
    const text = `The bucket now holds ${plural(backups.length, 'backup')}.`;
    return lacks.length === 0
      ? { tone: 'good', text }
      : { tone: 'warn', text: `${text} It lacks ${lacks.join('; ')}.` };
  });
}

export function OffsiteBackups({ settings, status: { possibleLoss }, button }: SettingsCardProps) {
  const { offsite, locked, sections } = settings;
  const task = useTask(UPLOAD_TASK);
  const isUploading = task?.tone === 'info';
  const awaitsFirst = isUploading && possibleLoss?.since === null;
  const actions = (
    <>
      {offsite && (
        <button type="button" disabled={isUploading} onClick={backUp}>
          Upload now
        </button>
      )}
      {button(offsite ? 'Change' : 'Set up', BucketDialog)}
    </>
  );
  return (
    <Section
      title="Off-site backups"
      hint="Encrypted copies of all apps, away from this server."
      action={!locked['offsite'] && actions}
    >
      <Facts
        of={{
          Status: <OnOff isOn={offsite !== null} />,
          Bucket: offsite && <code>{offsite.bucket}</code>,
          Kept: offsite && plural(offsite.keepDays, 'day'),
          'Could be lost': offsite && possibleLoss && (
            <Loss {...possibleLoss} advice={awaitsFirst && 'A backup is running.'} />
          ),
        }}
      />
      {offsite?.isCovered === false && sections.includes('backups') && (
        <p className="notice warn">This app’s data is left out. It has no backup schedule, or it is excluded.</p>
      )}
      <TaskNotice task={task} />
      <Locked reason={locked['offsite']} />
    </Section>
  );
}

function requestOf(form: FormData): OffsiteInitRequest {
  const [bucket, region] = [textIn(form, 'bucket'), textIn(form, 'region')];
  const text = `AWS_ACCESS_KEY_ID="${textIn(form, 'id')}"\nAWS_SECRET_ACCESS_KEY="${textIn(form, 'secret')}"\n`;
  return { bucket: region ? `${bucket.split('?')[0]}?region=${region}` : bucket, credentials: { text } };
}

function BucketDialog({ settings: { offsite }, onClose }: SettingsDialogProps) {
  const [bucket, setBucket] = useState(offsite?.bucket ?? '');
  const [checked, setChecked] = useState<Checked | null>(null);
  /**
   * Tests the bucket. For a first bucket, a request without a recipient saves nothing and gets `offsite-key-needed`.
   * The browser then generates the key pair, and the secret key never reaches the server.
   */
  async function check(form: FormData): Promise<Answer<unknown>> {
    const request = requestOf(form);
    const tested = await post('/v1/offsite', request);
    if (tested.ok && offsite === null) onClose();
    if (tested.ok || tested.refusal.code !== 'offsite-key-needed') return tested;
    const { generateX25519Identity, identityToRecipient } = await import('age-encryption');
    const key = await generateX25519Identity();
    setChecked({
      request: { ...request, password: await resticPasswordOf(key) },
      key,
      recipient: await identityToRecipient(key),
    });
    return { ok: true, value: null };
  }
  return (
    <FormDialog
      title={checked ? 'Save your recovery key' : 'Off-site backups'}
      submitLabel={checked ? 'Turn on' : offsite ? 'Check and save' : 'Check the bucket'}
      command={['offsite', 'init', checked?.request.bucket ?? (bucket.trim() || 'ADDRESS')]}
      send={checked ? () => post('/v1/offsite', { ...checked.request, recipients: [checked.recipient] }) : check}
      hasNextStep={offsite === null && checked === null}
      onDone={backUp}
      onClose={onClose}
    >
      {checked && <RecoveryKey checked={checked} />}
      <div className="stack" hidden={checked !== null}>
        <TextField
          required
          label="Address of the bucket"
          name="bucket"
          value={bucket}
          hint="The endpoint and the bucket’s name, such as https://s3.eu-central-1.amazonaws.com/my-backups."
          onChange={(event) => setBucket(event.target.value)}
        />
        <TextField label="Region" name="region" hint="Needed only if the address has no region in it." />
        <TextField required label="Access key ID" name="id" />
        <TextField required label="Secret access key" name="secret" type="password" />
        {offsite && <p>All apps then upload to this bucket. Your recovery key stays, and no old backup is moved.</p>}
      </div>
    </FormDialog>
  );
}

function RecoveryKey({ checked: { request, key, recipient } }: { readonly checked: Checked }) {
  const restore = commandLine(['offsite', 'restore', request.bucket, '--key', 'THIS-FILE']);
  const file = `data:application/octet-stream,${encodeURIComponent(recoveryKeyText(restore, recipient, key))}`;
  return (
    <>
      <p className="notice good">The bucket works: Idunn wrote, read and deleted a test file.</p>
      <p>
        <strong>If the server is lost, only this key opens the backups.</strong> The server never gets it, so Idunn
        cannot show it again. Keep it in your password manager, with the bucket’s access key.
      </p>
      <Command text={key} label="the recovery key" />
      <div className="row">
        <a className="button" href={file} download="idunn-offsite.key">
          Download the key
        </a>
      </div>
      <label>
        <input required type="checkbox" /> I have saved the key
      </label>
      <p className="muted">
        Idunn now backs up all apps, and uploads them with their settings and secrets. restic then uploads the changes
        every hour, and the server keeps a password with which it can read these backups. If restic cannot be used,
        Idunn uploads whole backups daily.
      </p>
    </>
  );
}
