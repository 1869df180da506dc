import { noteSent } from './sent.ts';
import './actions.css';
import type { BatchAnswer, OperationReceiptAnswer, RefusalAnswer, StopChangeAnswer } from '@idunn/client';
import { questionsOf } from '@idunn/client/words';
import { type FormEvent, type ReactNode, useEffect, useRef, useState } from 'react';
import { useLocation } from 'wouter';
import { post } from '../api.ts';
import { newOperationId, SameCommand, UNCERTAIN } from '../components/form.tsx';
import { Prose, Refusal } from '../components/index.ts';
import { type OpenQuestions, Questions } from '../components/questions.tsx';
import { forgetSeenOutcomes } from '../components/tasks.ts';
import { useIsStale } from '../live/index.ts';
import { mayOperate, useSession } from '../session.ts';
import { type Action, labelOf, scopeOf, subjectOf } from './action.ts';
import { completed, type Order, withConsents } from './orders.ts';

const REASON_LIMIT = 500;

export interface FormProps<Of extends Action = Action> {
  readonly action: Of;
  readonly onClose: () => void;
}

interface DialogProps extends FormProps {
  /** `null` while there is nothing to confirm. */
  readonly order: Order | null;
  readonly isRisky?: boolean;
  /** The order may be refused with questions. The dialog then shows them, and sends it again with their consents. */
  readonly takesConsent?: boolean;
  readonly children: ReactNode;
}

/**
 * The dialog that every action uses. It checks the user's role, asks for a reason, shows the equivalent command, and
 * sends the order under one operation id.
 */
export function Dialog({ action, order, isRisky = false, takesConsent = false, onClose, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [, navigate] = useLocation();
  const session = useSession();
  const isStale = useIsStale();
  const [operationId] = useState(newOperationId);
  const [reason, setReason] = useState('');
  const [isSending, setSending] = useState(false);
  const [refusal, setRefusal] = useState<RefusalAnswer | null>(null);
  // A request whose result is unknown. Only that same request may be resent under its operation id.
  const [uncertain, setUncertain] = useState<Order | null>(null);
  const [questions, setQuestions] = useState<OpenQuestions>([]);
  const [note, setNote] = useState<string | null>(null);
  useEffect(() => dialog.current?.showModal(), []);
  useEffect(forgetSeenOutcomes, []);

  const target = action.target ?? undefined;
  // A batch also deploys other services, so a role for this service alone is not enough.
  const may = mayOperate(session, order?.path.startsWith('/v1/batches') ? undefined : scopeOf(action));
  const consents = questions.map(({ consent }) => consent);
  const consented = order && consents.length > 0 ? withConsents(order, consents) : order;
  const request = uncertain ?? (consented && completed(consented, operationId, reason));
  const label = action.kind === 'cancel' ? 'Cancel it' : `${labelOf(action)}${consents.length > 0 ? ' anyway' : ''}`;
  const needsReason = 'verb' in action ? action.verb === 'engage' : ['revoke', 'admit'].includes(action.kind);

  async function send(event: FormEvent): Promise<void> {
    event.preventDefault();
    if (request === null || isSending) return;
    setSending(true);
    const answer = await post<OperationReceiptAnswer | BatchAnswer | StopChangeAnswer>(request.path, request.body);
    setSending(false);
    const asked = takesConsent && !answer.ok ? questionsOf(answer.refusal) : [];
    setQuestions([...questions, ...asked]);
    setRefusal(answer.ok || asked.length > 0 ? null : answer.refusal);
    setUncertain(!answer.ok && UNCERTAIN.has(answer.refusal.code) ? request : null);
    if (!answer.ok) return;
    const { value } = answer;
    if ('transaction' in value) noteSent(value.transaction, request.body);
    // The user has closed the dialog meanwhile.
    if (dialog.current === null) return;
    if ('transaction' in value) navigate(`/services/${target}?transaction=${value.transaction}`);
    if ('id' in value && target !== undefined) navigate(`/services/${target}?batch=${value.id}`);
    if ('asSealed' in value) setNote(`${target} restarts with the release that it had. ${value.asSealed}`);
    else dialog.current.close();
  }

  return (
    <dialog ref={dialog} className="action" aria-labelledby="action-title" onClose={onClose}>
      <h2 id="action-title">
        {labelOf(action)}: {subjectOf(action)}
      </h2>
      {!may && <p className="notice warn">Your role does not allow this. Ask an admin.</p>}
      {isStale && <p className="notice warn">The page is stale: what it shows here may have changed.</p>}
      <fieldset className="stack" disabled={isSending || uncertain !== null || note !== null}>
        {children}
      </fieldset>
      <form className="stack" onSubmit={(event) => void send(event)}>
        <label className="field">
          <span>
            Reason{' '}
            <span className="muted">{needsReason ? 'shown to whoever meets it' : 'optional, for the timeline'}</span>
          </span>
          <input
            value={reason}
            maxLength={REASON_LIMIT}
            required={needsReason}
            readOnly={!may || isSending || uncertain !== null}
            onChange={(event) => setReason(event.target.value)}
          />
        </label>
        <Questions questions={questions} />
        {request && <SameCommand words={request.words} />}
        {refusal && <Refusal refusal={refusal} />}
        {uncertain && <p>Idunn may have taken the request. Asking again is safe: it never runs twice.</p>}
        {note && (
          <div className="notice warn" role="status">
            <p>
              <Prose text={note} />
            </p>
          </div>
        )}
        <div className="row answers">
          <button type="button" onClick={() => dialog.current?.close()}>
            Close
          </button>
          <button
            type="submit"
            className={
              isRisky || consents.length > 0 || ['down', 'expire', 'abort', 'revoke'].includes(action.kind)
                ? 'primary danger'
                : 'primary'
            }
            disabled={!may || request === null || note !== null}
          >
            {isSending ? 'Working…' : uncertain ? 'Ask again' : label}
          </button>
        </div>
      </form>
    </dialog>
  );
}
