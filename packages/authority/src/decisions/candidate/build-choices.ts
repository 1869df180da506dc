import type { BuildChoices } from '@idunn/config';
import type { TransactionRecord } from '../../records/transaction.ts';

/** What a deployment's request asks of the build, as a field of the request for its plan. */
export function buildChoices({ id, request, actor }: Pick<TransactionRecord, 'id' | 'request' | 'actor'>): {
  readonly choices?: BuildChoices;
} {
  if (request.kind === 'up' && request.promoted !== undefined) return { choices: { promoted: request.promoted } };
  if (request.kind === 'up' && request.images !== undefined && request.noCache !== true)
    return { choices: { images: request.images, ...(request.newState && { newState: request.newState }) } };
  if (request.kind !== 'up' || (request.artifacts ?? request.noCache ?? request.newState) === undefined) return {};
  const prebuilt = (request.artifacts ?? []).map((artifact) => ({ ...artifact, broughtBy: actor }));
  const newState = request.newState && { newState: request.newState };
  return { choices: { prebuilt, ...(request.noCache === true ? { clearCache: id } : {}), ...newState } };
}
