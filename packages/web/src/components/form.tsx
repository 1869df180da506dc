import type { Answer, RefusalAnswer } from '@idunn/client';
import { questionsOf } from '@idunn/client/words';
import { type FormEvent, type ReactNode, useEffect, useId, useRef, useState } from 'react';
import { commandLine, operationIdAt } from '../actions/orders.ts';
import { now } from '../clock.ts';
import { Copy } from './copy.tsx';
import { Refusal } from './refusal.tsx';
import { forgetSeenOutcomes } from './tasks.ts';
import { usePlaced } from './use-place.ts';

export const newOperationId = (): string => operationIdAt(now(), crypto.getRandomValues(new Uint8Array(16)));

interface SectionProps {
  readonly title: string;
  readonly hint?: ReactNode;
  /** Buttons beside the title. */
  readonly action?: ReactNode;
  readonly children?: ReactNode;
}

export const Section = ({ title, hint, action, children }: SectionProps) => (
  <section className="card" aria-label={title}>
    <div className="card-head">
      <div>
        <h2>{title}</h2>
        {hint && <p className="muted">{hint}</p>}
      </div>
      {action && <div className="row">{action}</div>}
    </div>
    {children}
  </section>
);

interface FieldProps {
  readonly label: string;
  readonly hint?: ReactNode;
  readonly children: ReactNode;
}

export const Field = ({ label, hint, children }: FieldProps) => (
  <div className="field">
    <label className="field">
      <span className="label">{label}</span>
      {children}
    </label>
    {hint && <small className="muted">{hint}</small>}
  </div>
);

type OptionProps = Readonly<{ name: string; label: string; disabled?: boolean; children: ReactNode }>;

/** A checkbox. `children` say what it does. */
export const Option = ({ label, children, ...input }: OptionProps) => (
  <div className="field">
    <label className="label">
      <input type="checkbox" {...input} /> {label}
    </label>
    <small className="muted">{children}</small>
  </div>
);

interface Submission {
  readonly isPending: boolean;
  readonly refusal: RefusalAnswer | null;
  readonly submit: <T>(send: () => Promise<Answer<T>>) => Promise<Answer<T>>;
}

/** Tracks one request at a time, and keeps its refusal. */
export function useSubmit(): Submission {
  const [isPending, setPending] = useState(false);
  const [refusal, setRefusal] = useState<RefusalAnswer | null>(null);
  async function submit<T>(send: () => Promise<Answer<T>>): Promise<Answer<T>> {
    setPending(true);
    setRefusal(null);
    const answer = await send().finally(() => setPending(false));
    if (!answer.ok) setRefusal(answer.refusal);
    return answer;
  }
  return { isPending, refusal, submit };
}

export function Command({ text, label = 'the command' }: { readonly text: string; readonly label?: string }) {
  const line = usePlaced(text);
  return (
    <div className="command">
      <code>{line}</code>
      <Copy text={line} label={label} />
    </div>
  );
}

/** Shows the command that does the same as a dialog. It is hidden on phones, which have no room or use for it. */
export const SameCommand = ({ words }: { readonly words: readonly string[] }) => (
  <div className="wide-only">
    <Command text={commandLine(words)} />
  </div>
);

interface FormDialogProps<T> {
  readonly title: string;
  readonly submitLabel: string;
  /** The arguments of the `idunn` command that does the same. */
  readonly command?: readonly string[] | undefined;
  /** The name that the user must type to confirm an action that destroys data. */
  readonly confirmName?: string | undefined;
  readonly danger?: boolean;
  readonly disabled?: boolean;
  /** The operation id stays the same after a lost answer, so sending again never runs anything twice. */
  readonly send: (fields: FormData, operationId: string) => Promise<Answer<T>>;
  /** This request only leads to the dialog's next step, so the dialog stays open. */
  readonly hasNextStep?: boolean;
  /** The children show a refusal's questions, so the dialog does not repeat them. */
  readonly showsQuestions?: boolean;
  readonly onBack?: (() => void) | undefined;
  readonly onDone?: (value: T) => void;
  readonly onClose: () => void;
  readonly children?: ReactNode;
}

/** After a refusal with one of these codes, the daemon may or may not have recorded the request. */
export const UNCERTAIN = new Set(['daemon-unreachable', 'daemon-failed', 'intake-uncertain', 'member-answer-lost']);

/** A modal form that is open while it is rendered. It closes once the daemon has accepted its request. */
export function FormDialog<T>(props: FormDialogProps<T>) {
  const { title, submitLabel, command, confirmName, danger = confirmName !== undefined, disabled = false } = props;
  const dialog = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  const [operationId, setOperationId] = useState(newOperationId);
  const [typed, setTyped] = useState('');
  const { isPending, refusal, submit } = useSubmit();
  useEffect(() => dialog.current?.showModal(), []);
  useEffect(forgetSeenOutcomes, []);

  async function onSubmit(event: FormEvent<HTMLFormElement>): Promise<void> {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    const answer = await submit(() => props.send(fields, operationId));
    if (answer.ok && props.hasNextStep) return;
    if (answer.ok) {
      dialog.current?.close();
      props.onDone?.(answer.value);
    } else if (!UNCERTAIN.has(answer.refusal.code)) setOperationId(newOperationId());
  }

  return (
    <dialog ref={dialog} aria-labelledby={titleId} onClose={props.onClose}>
      <h2 id={titleId}>{title}</h2>
      <form className="stack" onSubmit={(event) => void onSubmit(event)}>
        {props.children}
        {confirmName !== undefined && (
          <Field label={`Type ${confirmName} to confirm`}>
            <input value={typed} autoCapitalize="none" onChange={(event) => setTyped(event.target.value)} />
          </Field>
        )}
        {command && <SameCommand words={command} />}
        {refusal && !(props.showsQuestions && questionsOf(refusal).length > 0) && <Refusal refusal={refusal} />}
        <div className="row answers">
          {props.onBack && (
            <button type="button" onClick={props.onBack}>
              Back
            </button>
          )}
          <button type="button" onClick={() => dialog.current?.close()}>
            Close
          </button>
          <button
            type="submit"
            className={danger ? 'primary danger' : 'primary'}
            disabled={disabled || isPending || typed.trim() !== (confirmName ?? '')}
          >
            {isPending ? 'Working…' : submitLabel}
          </button>
        </div>
      </form>
    </dialog>
  );
}
