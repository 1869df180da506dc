// The requests of `idunn env set`, `idunn env unset` and `idunn secret rotate`.

import type { Answer, ChangeVariablesRequest, SecretChanges, SetSecretsRequest, VariableChanges } from '@idunn/client';
import { isUndone, UNDONE } from '../../actions/checkpoint.ts';
import { runCommand, startTask, type TaskState } from '../../actions/task.tsx';
import { post } from '../../api.ts';
import { showTask } from '../../components/tasks.ts';
import type { VariableRow } from './rows.ts';

/** How often the deployment is attempted. A command for any service in the fleet can invalidate its preconditions. */
const DEPLOY_ATTEMPTS = 8;
const STARTING = 'Saved. Starting the app with the change…';
const LATER: TaskState = { tone: 'warn', text: 'Saved, and not live yet. The next deployment or restart applies it.' };

export const variablesTask = (target: string): string => `variables ${target}`;

const toTaskState = (result: Answer<unknown>): TaskState =>
  result.ok
    ? { tone: 'good', text: 'The change is live.' }
    : {
        ...result,
        tone: 'bad',
        text: 'Saved, but not live. Correct it or change it back, or the next deployment uses it.',
      };

export async function saveVariables(target: string, request: ChangeVariablesRequest): Promise<Answer<unknown>> {
  const save = (body: ChangeVariablesRequest) => post<VariableChanges>(`/v1/targets/${target}/variables`, body);
  const saved = await save(request);
  if (!saved.ok) {
    const remedy = `Try again when that has ended${request.previous ? '' : ', or untick “Apply now”'}.`;
    return saved.refusal.code === 'deployment-under-way' ? { ok: false, refusal: { ...saved.refusal, remedy } } : saved;
  }

  const { checkpoint } = saved.value;
  // Deploys the saved change. After `state-changed`, another command may have deployed a newer commit. Saving again
  // changes nothing, but returns that commit and fresh preconditions for the next attempt.
  async function deploy({ ref, expect }: VariableChanges, attempt = 1): Promise<TaskState> {
    if (ref === null || !request.deploys) return LATER;
    const result = await runCommand({ kind: 'up', target, ref, expect, checkpoint });
    if (result.ok) return toTaskState(result);
    if (result.refusal.code !== 'state-changed' || attempt === DEPLOY_ATTEMPTS)
      return {
        ...toTaskState(result),
        ...(!result.isOpen && (await isUndone(target, checkpoint)) && { text: UNDONE }),
      };
    // To ask for the previous values again would undo the change.
    const savedAgain = await save({ ...request, ...(request.previous && { previous: [] }) });
    return savedAgain.ok ? deploy(savedAgain.value, attempt + 1) : toTaskState(savedAgain);
  }
  startTask(variablesTask(target), async (report) => {
    report(STARTING);
    const task = await deploy(saved.value);
    return { ...task, text: [task.text, ...(saved.value.notes ?? [])].join(' ') };
  });
  return saved;
}

/** Saves a secret that the app reads from a file. With `restarts`, it also restarts the app if the secret is in use. */
export function saveSecret(target: string, name: string, text: string, restarts: boolean): Promise<Answer<unknown>> {
  const value = btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCodePoint(byte)).join(''));
  return storeSecret(target, { name, value }, restarts);
}

/** Gives a secret its previous value again, and applies that. */
export async function goBack(target: string, { name, kind }: VariableRow): Promise<void> {
  const saved = await (kind === 'file'
    ? storeSecret(target, { name, previous: true }, true)
    : saveVariables(target, { variables: [], previous: [name], deploys: true }));
  if (!saved.ok) showTask(variablesTask(target), { ...saved, tone: 'bad', text: `${name} keeps its value.` });
}

async function storeSecret(
  target: string,
  secret: SetSecretsRequest['secrets'][number],
  restarts: boolean,
): Promise<Answer<unknown>> {
  const saved = await post<SecretChanges>(`/v1/targets/${target}/secrets`, { secrets: [secret] });
  if (!saved.ok) return saved;
  startTask(variablesTask(target), async (report) => {
    report(STARTING);
    return restarts && saved.value.changes[0]?.inUse
      ? toTaskState(await runCommand({ kind: 'restart', target }))
      : LATER;
  });
  return saved;
}

export async function deleteSecret(target: string, name: string): Promise<Answer<unknown>> {
  const deleted = await post(`/v1/targets/${target}/secrets/remove`, { name });
  if (deleted.ok) showTask(variablesTask(target), { tone: 'good', text: `The secret ${name} is deleted.` });
  return deleted;
}
