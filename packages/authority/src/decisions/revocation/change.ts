// Decides how the commands admit, retire and revoke change a build's record.

import type { AnyPlan } from '@idunn/config';
import { type Digest, type Moment, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ReleaseCommand, ReleaseUse } from '../../engine/revocation/releases-api.ts';
import type { ReleaseRecord } from '../../records/release.ts';
import { type Requester, requesterIn } from '../../records/requester.ts';
import { describeState, shortBuild } from '../checks/permit.ts';

/** The record that a build gets when it is sealed. */
export const firstRecord = (build: Digest, plan: AnyPlan, by: Requester, at: Moment): ReleaseRecord => ({
  schema: 'idunn.release/v1',
  build,
  state: 'admitted',
  source: { commit: plan.source.commit, tree: plan.source.tree, recipe: plan.source.recipeDigest },
  ...(plan.package === undefined ? {} : { package: plan.package.digest }),
  sealedFor: plan.target,
  actor: by.actor,
  tenant: by.tenant,
  at,
});

export function withState(record: ReleaseRecord, state: ReleaseRecord['state'], by: Requester, at: Moment) {
  const { reason: _, replacing: __, ...rest } = record;
  return { ...rest, state, ...requesterIn(by), at } satisfies ReleaseRecord;
}

/** The record after a command; the same object if nothing changes. `operation` is a fresh id. */
export function changeBuildStatus(
  record: ReleaseRecord,
  command: ReleaseCommand,
  { uses, now, operation }: { readonly uses: readonly ReleaseUse[]; readonly now: Moment; readonly operation: string },
): Outcome<ReleaseRecord> {
  // A tenant can undo its own change. So when the operator repeats that change, the operator's record replaces the
  // tenant's.
  const isTakenOver = command.tenant === 'local' && record.tenant !== 'local' && record.state !== 'admitted';
  const changeTo = (state: ReleaseRecord['state']): ReleaseRecord =>
    record.state === state && record.replacing === undefined && !isTakenOver
      ? record
      : withState(record, state, command, now);

  if (command.verb === 'admit') return ok(changeTo('admitted'));
  const build = shortBuild(record.build);
  if (command.verb === 'retire') {
    const remedy = `To let it run again, admit it first: idunn release admit ${build} --reason TEXT`;
    return record.state === 'revoked'
      ? refused(refusal('release-revoked', describeState(record), { remedy }))
      : ok(changeTo('retired'));
  }

  if (record.state === 'revoked' && command.renews) return ok(withState(record, 'revoked', command, now));
  const serving = uses.filter(({ role }) => role === 'serves');
  if (record.state === 'revoked' || serving.length === 0 || command.inUse === 'stop') return ok(changeTo('revoked'));
  if (command.inUse === undefined) return refused(inUse(serving));
  const { replacing } = record;
  // A replacement that is under way and has not failed is not begun again.
  if (replacing !== undefined && replacing.failure === undefined) {
    return ok(isTakenOver ? { ...withState(record, 'retired', command, now), replacing } : record);
  }
  const irreplaceable = serving.filter(({ replacement }) => replacement === null);
  if (irreplaceable.length === 0)
    return ok({ ...withState(record, 'retired', command, now), replacing: { operation } });
  return refused(
    refusal('release-not-replaced', `No other build of ${listTargets(irreplaceable)} is kept and allowed to run.`),
  );
}

/** Maximum number of targets that a message names. The rest are only counted. */
const NAMED_LIMIT = 8;

function listTargets(uses: readonly ReleaseUse[]): string {
  const names = uses.slice(0, NAMED_LIMIT).map(({ target }) => target);
  return `${names.join(', ')}${uses.length > NAMED_LIMIT ? ` and ${uses.length - NAMED_LIMIT} more` : ''}`;
}

function inUse(serving: readonly ReleaseUse[]) {
  const irreplaceable = serving.filter(({ replacement }) => replacement === null);
  const [only] = serving.length === 1 ? serving : [];
  const next = only?.replacement ? `build ${shortBuild(only.replacement)}` : 'the latest other build of each';
  const replace =
    irreplaceable.length === 0
      ? `--replace first promotes ${next}, without an outage.`
      : `--replace cannot help: no other build of ${listTargets(irreplaceable)} is kept and allowed to run.`;
  const remedy = `${replace} --stop revokes now; the route answers 503 until another build is live.`;
  const reason = `${listTargets(serving)} ${only === undefined ? 'serve' : 'serves'} this build. Nothing was changed.`;
  return refusal('release-in-use', reason, { remedy });
}
