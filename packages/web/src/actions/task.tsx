import type { Answer, OperationReceiptAnswer, TransactionAnswer } from '@idunn/client';
import { useEffect } from 'react';
import { get, post } from '../api.ts';
import { after } from '../clock.ts';
import { newOperationId, UNCERTAIN } from '../components/form.tsx';
import { Refusal } from '../components/index.ts';
import { markSeen, showTask, type TaskState } from '../components/tasks.ts';
import { ActionButton } from './action-button.tsx';
import { consentAction, noteSent } from './sent.ts';

export { type TaskState, useTask } from '../components/tasks.ts';

const LOOK_AGAIN_MS = 400;
const SEND_ATTEMPTS = 25;

export type ReportProgress = (text: string) => void;

/**
 * Starts a task that continues when the user leaves the view. Closing the page would end it, so the browser asks first.
 * `isDurable` skips that question, for work that the daemon finishes by itself.
 */
export function startTask(
  key: string,
  work: (report: ReportProgress) => Promise<TaskState>,
  { isDurable = false }: { readonly isDurable?: boolean } = {},
): void {
  const show = (task: TaskState): void => showTask(key, task);
  const running = new AbortController();
  if (!isDurable) addEventListener('beforeunload', (event) => event.preventDefault(), { signal: running.signal });
  void work((text) => show({ tone: 'info', text }))
    .finally(() => running.abort())
    .then(show);
}

export function TaskNotice({ task }: { readonly task: TaskState | undefined }) {
  useEffect(() => markSeen(task), [task]);
  if (task === undefined) return null;
  return (
    <div className="stack" role="status">
      <p className={`notice ${task.tone}`}>{task.text}</p>
      {task.refusal && <Refusal refusal={task.refusal} />}
      {task.consent && (
        <div className="row">
          <ActionButton action={task.consent} small />
        </div>
      )}
    </div>
  );
}

const pause = (): Promise<void> => new Promise((resolve) => void after(LOOK_AGAIN_MS, resolve));

/** A command's result. On a failure, `isOpen` means that the command may still take effect, or has done so in part. */
type CommandEnd = Answer<TransactionAnswer> & Pick<TaskState, 'consent'> & { readonly isOpen?: boolean };

/** Sends a command, and waits for its end. */
export async function runCommand(command: object): Promise<CommandEnd> {
  const body = { ...command, operationId: newOperationId() };
  const send = () => post<OperationReceiptAnswer>('/v1/commands', body);
  let receipt = await send();
  for (let attempt = 1; !receipt.ok && UNCERTAIN.has(receipt.refusal.code); attempt += 1) {
    if (attempt === SEND_ATTEMPTS) return { ...receipt, isOpen: true };
    receipt = await pause().then(send);
  }
  if (receipt.ok) noteSent(receipt.value.transaction, body);
  const end = receipt.ok ? await awaitTransaction(receipt.value.transaction) : receipt;
  return end.ok ? end : { ...end, consent: consentAction(body, end.refusal) };
}

export async function awaitTransaction(id: string): Promise<CommandEnd> {
  for (; ; await pause()) {
    const read = await get<TransactionAnswer>(`/v1/transactions/${id}`);
    if (!read.ok && !UNCERTAIN.has(read.refusal.code)) return { ...read, isOpen: true };
    if (!read.ok || read.value.result === null) continue;
    const { outcome, refusal } = read.value.result;
    if (['admitted', 'restored', 'unchanged', 'done'].includes(outcome)) return read;
    const ended = { code: outcome, reason: 'It did not finish.', remedy: 'The timeline shows why.' };
    return { ok: false, refusal: refusal ?? ended, isOpen: outcome === 'operator-required' || outcome === 'waiting' };
  }
}
