import './settings.css';
import type { ServiceSettings, SettingsSection } from '@idunn/client';
import { type ComponentType, useReducer, useState } from 'react';
import { TaskNotice, useTask } from '../../actions/task.tsx';
import { get, useAnswer } from '../../api.ts';
import { Command, Section } from '../../components/form.tsx';
import { Refusal } from '../../components/refusal.tsx';
import { Links } from '../links/links.tsx';
import type { TabProps } from '../service/bits.tsx';
import { BackupSchedule } from './backups.tsx';
import { CanaryRollouts } from './canary.tsx';
import { type SettingsCardProps, type SettingsDialogProps, settingsTask } from './change-dialog.tsx';
import { DeleteApp } from './delete.tsx';
import { Limits } from './limits.tsx';
import { OffsiteBackups } from './offsite.tsx';
import { PreviewSettings } from './previews.tsx';
import { DeployOnPush } from './push.tsx';
import { Replicas } from './replicas.tsx';
import { Repository } from './repository.tsx';
import { Compression, HealthCheck } from './requests.tsx';
import { UndoNotice } from './undo.tsx';
import { WatchPaths } from './watch-paths.tsx';

/** A dialog keeps the settings that it was opened with, so that the daemon can refuse a stale edit. */
type Opened = { readonly Dialog: ComponentType<SettingsDialogProps>; readonly settings: ServiceSettings };

export default function Settings({ status, version }: TabProps) {
  const { target } = status;
  const [turn, refresh] = useReducer((count: number) => count + 1, 0);
  const [opened, setOpened] = useState<Opened | null>(null);
  const task = useTask(settingsTask(target));
  const path = `/v1/targets/${target}/settings`;
  const answer = useAnswer<ServiceSettings>(path, `${version} ${turn}`);
  const everything = (
    <Section title="All other settings" hint="On your own computer, this opens them in your editor.">
      <Command text={`idunn edit ${target}`} />
    </Section>
  );
  if (answer === null) return <p className="muted">Reading the settings…</p>;
  if (!answer.ok) {
    return (
      <div className="stack">
        <Refusal refusal={answer.refusal} />
        {everything}
      </div>
    );
  }

  const settings = answer.value;
  const has = (section: SettingsSection): boolean => settings.sections.includes(section);
  // The tab may have been open for hours, so a dialog starts from the settings as they are now.
  async function open(Dialog: Opened['Dialog']): Promise<void> {
    const now = await get<ServiceSettings>(path);
    if (now.ok) setOpened({ Dialog, settings: now.value });
    else refresh();
  }
  const button: SettingsCardProps['button'] = (label, Dialog) => (
    <button type="button" onClick={() => void open(Dialog)}>
      {label}
    </button>
  );
  // Show a failure beside Undo. Its message is long, and would cover the cards if it floated like the other notices.
  const hasFailed = task?.tone === 'bad';
  const card = { settings, status, button };
  const onClose = (): void => {
    setOpened(null);
    refresh();
  };
  return (
    <div className="stack settings">
      {has('repository') && <Repository {...card} />}
      {has('deployOnPush') && <DeployOnPush {...card} />}
      {has('watchPaths') && <WatchPaths {...card} />}
      {has('previews') && <PreviewSettings {...card} />}
      {hasFailed && (
        <div>
          <TaskNotice task={task} />
        </div>
      )}
      {has('limits') && <UndoNotice {...card} task={task} />}
      {has('limits') && (
        <div className="columns">
          <Limits {...card} />
          {has('healthPath') && <HealthCheck {...card} />}
        </div>
      )}
      {(has('replicas') || has('canary')) && (
        <div className="columns">
          {has('replicas') && <Replicas {...card} />}
          {has('canary') && <CanaryRollouts {...card} />}
        </div>
      )}
      <div className="columns">
        {has('backups') && <BackupSchedule {...card} />}
        <OffsiteBackups {...card} />
      </div>
      <div className="columns">
        {has('compress') && <Compression {...card} />}
        {everything}
      </div>
      <Links status={status} version={version} />
      {settings.grants && <Grants target={target} grants={settings.grants} />}
      {status.partOf === undefined && <DeleteApp status={status} />}
      {!hasFailed && <TaskNotice task={task} />}
      {opened && <opened.Dialog settings={opened.settings} onClose={onClose} />}
    </div>
  );
}

const Grants = ({ target, grants }: { readonly target: string; readonly grants: readonly string[] }) => (
  <Section
    title="Access to the server"
    hint="What the containers may use, such as a port or a directory of the server."
  >
    <div className="row">
      {grants.map((grant) => (
        <code key={grant} className="tag">
          {grant}
        </code>
      ))}
      {grants.length === 0 && 'Nothing.'}
    </div>
    <p className="muted">Only the command line can allow more. If a deployment needs more, it says what to allow.</p>
    <Command text={`idunn up ${target} --grant GRANT`} />
  </Section>
);
