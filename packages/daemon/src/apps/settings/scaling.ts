// What makes a change of replicas a command, as `idunn scale` is for any service: it has an id, and it can fail.
import { keyOf, type Requester, whyPreconditionsFail } from '@idunn/authority';
import type { ChangeSettingsRequest, RouteChange } from '@idunn/client';
import type { BindingDocument } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused, type Turns } from '@idunn/kernel';
import { readRecord } from '../../core/records.ts';
import { applyEdit } from '../domains/apply.ts';
import type { SettingsDeps } from './save.ts';

/** `turns` lets one edit of a binding run at a time. */
export type FormDeps = SettingsDeps & { readonly turns: Turns };

const SUCCEEDED: ReadonlySet<string> = new Set(['admitted', 'unchanged', 'done']);

/** The deployment that this operation has begun, or `null` if the id is new (I12). */
export async function earlierDeployment(
  { context }: SettingsDeps,
  target: string,
  operationId: string,
): Promise<Outcome<RouteChange['deployment']>> {
  const earlier = await readRecord(context.store, 'operation', operationId);
  if (earlier === null) return ok(null);
  const { request, transaction } = earlier;
  if (earlier.target === target && request.kind === 'up' && request.ref !== null)
    return ok({ transaction, operationId, ref: request.ref });
  return refused(refusal('operation-conflict', `The operation ${operationId} was another request.`));
}

/** The deployment checks the preconditions again. This read also covers a change that needs none. */
export async function whyStateChanged(
  { context: { store } }: SettingsDeps,
  target: string,
  expected: NonNullable<ChangeSettingsRequest['expect']>,
): Promise<Refusal | null> {
  const generation = (await store.get(keyOf('desired', target)))?.generation ?? 0;
  return whyPreconditionsFail(expected, { generation, stateVersion: await store.stateVersion() }, target);
}

interface Scaling {
  readonly transaction: string;
  readonly before: BindingDocument;
  readonly after: BindingDocument;
  readonly by: Requester;
}

/**
 * Puts the earlier text back if the deployment fails. Some obstacles show only in the images or the data, and the new
 * number would then fail every later deployment too. A binding that has been edited since stays as it is.
 */
export async function undoIfFailed(deps: FormDeps, { transaction, before, after, by }: Scaling): Promise<void> {
  const [{ engine }, { target }] = [deps.parts, before.binding];
  const history = [{ kind: 'settings.changed', body: { name: 'replicas' } }];
  const undo = async (): Promise<void> => {
    const undone = await applyEdit(deps, after, { text: before.document.text, history, deploys: false, by });
    if (!undone.ok) deps.context.log.warn({ target, refusal: undone.refusal }, 'the earlier replicas were not saved');
  };
  const conclude = (outcome: string): void => {
    unsubscribe();
    if (SUCCEEDED.has(outcome)) return;
    deps.turns
      .take(target, undo)
      .catch((err: unknown) => deps.context.log.warn({ target, err }, 'the earlier replicas were not saved'));
  };
  const unsubscribe = engine.subscribe((event) => {
    if (event.event === 'outcome' && event.transaction === transaction) conclude(event.outcome);
  });
  const result = (await engine.transaction(transaction))?.result;
  if (result) conclude(result.outcome);
}
