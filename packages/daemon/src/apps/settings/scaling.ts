// What makes a change of replicas a command, as `idunn scale` is for any service: it has an id and preconditions.
import { keyOf, whyPreconditionsFail } from '@idunn/authority';
import type { ChangeSettingsRequest, RouteChange } from '@idunn/client';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { readRecord } from '../../core/records.ts';
import type { SettingsDeps } from './save.ts';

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
