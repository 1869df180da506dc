import { isUndone, UNDONE } from '../../actions/checkpoint.ts';
import '../../actions/actions.css';
import type {
  Answer,
  ChangeSettingsRequest,
  RefusalAnswer,
  ServiceSettings,
  SettingsChange,
  TargetStatus,
} from '@idunn/client';
import { type ComponentType, type ReactNode, useEffect, useState } from 'react';
import { RERUNS_MIGRATION } from '../../actions/consequences.ts';
import { Difference } from '../../actions/difference.tsx';
import { awaitTransaction, startTask, type TaskState } from '../../actions/task.tsx';
import { post } from '../../api.ts';
import { FormDialog } from '../../components/form.tsx';
import { Prose, Refusal } from '../../components/refusal.tsx';
import { Tag } from '../service/bits.tsx';

export interface SettingsDialogProps {
  readonly settings: ServiceSettings;
  readonly onClose: () => void;
}

export interface SettingsCardProps {
  readonly settings: ServiceSettings;
  readonly status: TargetStatus;
  /** A button that opens a dialog. */
  readonly button: (label: string, Dialog: ComponentType<SettingsDialogProps>) => ReactNode;
}

export type SettingsEdit = Omit<ChangeSettingsRequest, 'digest' | 'dryRun'>;

export const settingsTask = (target: string): string => `settings ${target}`;

export const OnOff = ({ isOn }: { readonly isOn: boolean }) => (isOn ? <Tag tone="good">On</Tag> : <Tag>Off</Tag>);

export const NotLive = () => <Tag tone="warn">Saved, not live yet</Tag>;

export const Locked = ({ reason }: { readonly reason: string | undefined }) =>
  reason && (
    <p className="muted">
      <Prose text={reason} />
    </p>
  );

export const sendEdit = ({ target, digest }: ServiceSettings, edit: SettingsEdit, dryRun: boolean) =>
  post<SettingsChange>(`/v1/targets/${target}/settings`, { ...edit, digest, dryRun });

function follow({ target, deployment }: SettingsChange): void {
  async function outcome(report: (text: string) => void): Promise<TaskState> {
    if (deployment === null) return { tone: 'good', text: 'Saved.' };
    report('Starting the app with the change…');
    const ended = await awaitTransaction(deployment.transaction);
    if (ended.ok) return { tone: 'good', text: 'The change is live.' };
    const text = (await isUndone(target, deployment.checkpoint))
      ? UNDONE
      : 'Saved, but not live. The next deployment uses this setting, so correct it or press Undo.';
    return { tone: 'bad', text, refusal: ended.refusal };
  }
  startTask(settingsTask(target), outcome, { isDurable: true });
}

function Effect({ change: { notes, changes, difference } }: { readonly change: SettingsChange }) {
  const lines = changes.flatMap(({ setting, before, after }) => [
    ...(before === null ? [] : [`- ${setting} = ${before}`]),
    ...(after === null ? [] : [`+ ${setting} = ${after}`]),
  ]);
  return (
    <div className="stack" aria-live="polite">
      {notes.map((note) => (
        <p key={note}>{note}</p>
      ))}
      {difference && <p className="notice">Idunn deploys the live version again to apply this. {RERUNS_MIGRATION}</p>}
      {difference && <Difference difference={difference} isRollback={false} />}
      {lines.length > 0 ? <pre>{lines.join('\n')}</pre> : <p className="muted">These values are saved already.</p>}
    </div>
  );
}

interface ChangeDialogProps extends SettingsDialogProps {
  readonly title: string;
  readonly read: (form: FormData) => SettingsEdit;
  readonly onRefusal?: (refusal: RefusalAnswer) => void;
  readonly children: ReactNode;
}

/**
 * A dialog in two steps: the fields, and then a review of their effect. It saves exactly the edit that was reviewed.
 */
export function ChangeDialog({ title, settings, read, onRefusal, onClose, children }: ChangeDialogProps) {
  const [review, setReview] = useState<{ edit: SettingsEdit; change: SettingsChange } | null>(null);
  async function ask(form: FormData): Promise<Answer<SettingsChange>> {
    const edit = read(form);
    const answer = await sendEdit(settings, edit, true);
    if (answer.ok) setReview({ edit, change: answer.value });
    else onRefusal?.(answer.refusal);
    return answer;
  }
  return (
    <FormDialog
      title={title}
      submitLabel={review ? 'Apply' : 'Review'}
      command={review ? ['edit', settings.target] : undefined}
      send={review ? () => sendEdit(settings, review.edit, false) : ask}
      hasNextStep={review === null}
      onBack={review ? () => setReview(null) : undefined}
      onDone={follow}
      onClose={onClose}
    >
      <div className="stack" hidden={review !== null}>
        {children}
      </div>
      {review && <Effect change={review.change} />}
    </FormDialog>
  );
}

/** The dialog for a change without fields. It shows the change's effect at once. */
export function SwitchDialog(props: SettingsDialogProps & { readonly title: string; readonly edit: SettingsEdit }) {
  const { title, settings, edit, onClose } = props;
  const [review, setReview] = useState<Answer<SettingsChange> | null>(null);
  useEffect(() => void sendEdit(settings, edit, true).then(setReview), []);
  return (
    <FormDialog
      title={title}
      submitLabel="Apply"
      command={['edit', settings.target]}
      disabled={review?.ok !== true}
      send={() => sendEdit(settings, edit, false)}
      onDone={follow}
      onClose={onClose}
    >
      {review === null && <p className="muted">Checking…</p>}
      {review && (review.ok ? <Effect change={review.value} /> : <Refusal refusal={review.refusal} />)}
    </FormDialog>
  );
}
