import { type Digest, moment, type Refusal, refusal } from '@idunn/kernel';
import { withState } from '../../decisions/revocation/change.ts';
import { replacementFor } from '../../decisions/revocation/uses.ts';
import { operationOf } from '../../records/batch.ts';
import type { ReleaseRecord } from '../../records/release.ts';
import { type Requester, requesterIn } from '../../records/requester.ts';
import { isInStages } from '../../records/transaction.ts';
import type { EngineApi } from '../api.ts';
import type { EngineCore } from '../core.ts';
import type { RolloutsApi } from '../rollout/rollouts-api.ts';
import type { ReleaseRegistry } from './release-registry.ts';
import type { Actors } from './release-views.ts';
import type { ReleaseView } from './releases-api.ts';

export interface RevocationContext {
  readonly core: EngineCore;
  readonly registry: ReleaseRegistry;
  readonly actors: Actors;
  readonly submit: EngineApi['submit'];
  readonly rollouts: () => RolloutsApi;
}

/** One step of `revoke --replace`. Every step follows from the records, so a crash repeats nothing (I6). */
export async function replace(at: RevocationContext, record: ReleaseRecord, { uses }: ReleaseView): Promise<void> {
  const { replacing } = record;
  if (replacing === undefined) return;
  const targets = uses.map(({ target }) => target);
  const serving = uses.filter(({ role }) => role === 'serves');
  if (serving.length === 0) {
    await at.registry.write(withState(record, 'revoked', record, moment(at.core.ports.clock)), { targets });
    return;
  }
  for (const { target } of serving) {
    const by = { ...requesterIn(record), operationId: operationOf(replacing, target) };
    const why = await replaceOn(at, target, record.build, by);
    if (why === null) continue;
    const reason = `${target} could not leave the build, which stays retired: ${why.code}: ${why.reason}`;
    // Put the cause's remedy last, because it may end in a command to paste.
    const remedy = `Revoke now with --stop, or again after this step. ${why.remedy}`;
    const failure = refusal('release-not-replaced', reason, { remedy });
    await at.registry.write({ ...record, replacing: { ...replacing, failure } }, { targets });
    return;
  }
}

/** Why the build cannot be replaced on the target, or `null` while replacement is still possible. */
async function replaceOn(
  { core: { journal }, registry, actors, submit, rollouts }: RevocationContext,
  target: string,
  build: Digest,
  by: Requester & { readonly operationId: string },
): Promise<Refusal | null> {
  const receipt = await journal.read('operation', by.operationId);
  if (receipt !== null) {
    return (await journal.read('transaction', receipt.value.transaction))?.value.result?.refusal ?? null;
  }

  const actor = actors.get(target);
  if (actor === undefined || actor.record === null) return null;
  // A queued transaction may replace the build, so wait. One that already has a result is stuck, and yields to the
  // rollback.
  if (actor.record.value.queue.length > 0 && (actor.firstInQueue?.result ?? null) === null) {
    const { firstInQueue } = actor;
    // Only the operator overrules a policy, so a tenant waits for the stages.
    if (firstInQueue === null || !isInStages(firstInQueue) || by.tenant !== 'local') return null;
    await rollouts().steer({
      ...by,
      operationId: `${by.operationId}:${firstInQueue.id}`,
      target,
      verb: 'advance',
      all: true,
    });
    return null;
  }

  const next = replacementFor(actor.record.value, build, registry.barred);
  if (next === null) {
    const since = actor.record.value.admissions?.some(({ beforeMove }) => beforeMove) ? ' since the last move' : '';
    return refusal('nothing-to-roll-back', `No other build${since} is kept and allowed to run.`);
  }
  const submitted = await submit({ ...by, kind: 'rollback', target, to: next.release });
  if (!submitted.ok && submitted.refusal.code === 'intake-uncertain') throw new Error(submitted.refusal.reason);
  return submitted.ok ? null : submitted.refusal;
}
