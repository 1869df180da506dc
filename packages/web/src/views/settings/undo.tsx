// Offers to undo limits or a health path that did not go live. It reads what runs now, so it survives a page reload.
import type { ServiceSettings } from '@idunn/client';
import { useEffect, useState } from 'react';
import type { TaskState } from '../../actions/task.tsx';
import { Section } from '../../components/form.tsx';
import { Deployment } from '../timeline/deployment.tsx';
import {
  type SettingsCardProps,
  type SettingsDialogProps,
  type SettingsEdit,
  SwitchDialog,
  sendEdit,
} from './change-dialog.tsx';

/** While a deployment runs, this shows its steps instead of Undo, because they say what it is waiting for. */
export function UndoNotice({
  settings,
  status,
  button,
  task,
}: SettingsCardProps & { readonly task: TaskState | undefined }) {
  const { live, limits, healthPath } = settings;
  if (live === null) return null;
  const hasOtherPath = healthPath !== null && healthPath !== live.healthPath;
  if (task?.tone !== 'bad' && !hasOtherPath && JSON.stringify(limits) === JSON.stringify(live.limits)) return null;
  if (status.transaction !== null) {
    const { id } = status.transaction;
    return (
      <Section title="In progress">
        <Deployment key={id} id={id} />
      </Section>
    );
  }
  if (task?.tone === 'info') return null;
  return (
    <div className="notice warn">
      <span>A saved limit or health path is not live. The next deployment uses it.</span>
      {button('Undo', UndoDialog)}
    </div>
  );
}

async function editBackToLive(settings: ServiceSettings): Promise<SettingsEdit> {
  const { live, sections } = settings;
  if (live === null) return {};
  const { limits, healthPath } = live;
  if (!sections.includes('healthPath')) return { limits };
  // A dry run tells whether the live health path is the app's own. If so, leave it unset: saving it would override the
  // repository, and make a Compose project's check stricter.
  const own = await sendEdit(settings, { limits, healthPath: null }, true);
  const isOwn = own.ok && !own.value.difference?.changes.some(({ setting }) => setting.startsWith('health'));
  return { limits, healthPath: isOwn ? null : healthPath };
}

function UndoDialog(props: SettingsDialogProps) {
  const [edit, setEdit] = useState<SettingsEdit | null>(null);
  useEffect(() => void editBackToLive(props.settings).then(setEdit), [props.settings]);
  return edit && <SwitchDialog {...props} title="Go back to the live settings" edit={edit} />;
}
