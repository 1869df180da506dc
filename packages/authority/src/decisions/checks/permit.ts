import type { AnyPlan } from '@idunn/config';
import { type Digest, type Refusal, refusal } from '@idunn/kernel';
import type { ReleaseRecord } from '../../records/release.ts';
import type { Deployable } from '../../records/replica.ts';
import { isInStages, type TransactionRecord } from '../../records/transaction.ts';
import { nextLookMs } from '../steps/deadline.ts';
import { wait } from '../steps/decision.ts';
import type { CommonEvidence, DeployEvidence } from '../steps/evidence.ts';
import { type FallibleSteps, failOn } from '../steps/steps.ts';
import { whyNotTrusted } from './trust.ts';

/** `deploy` brings a build to a target or raises its share. `restart` keeps an already permitted build running. */
export type PermitPurpose = 'deploy' | 'restart';

export interface PermitContext {
  readonly tx: TransactionRecord;
  readonly e: DeployEvidence;
  readonly subject: Pick<Deployable, 'build' | 'plan' | 'release'>;
}

type Barred = Pick<CommonEvidence, 'barred'>;

/**
 * Every decision that leads to a launch, to traffic or to the lease passes this step (I13). The engine commits the
 * transaction only if the build's record is unchanged since this decision read it.
 */
export function* passPermit({ tx, e, subject }: PermitContext, purpose: PermitPurpose): FallibleSteps {
  yield* failOn(whyNotPermitted(e, subject.build, purpose));
  if (e.trust?.plan !== subject.plan) return;
  const { verdict } = e.trust;
  const waitsForPolicy = verdict.kind === 'unknown' && purpose === 'deploy' && isInStages(tx);
  if (!waitsForPolicy) return yield* failOn(whyNotTrusted(verdict, purpose));
  // A typo in the policy must not abort a rollout. A rollout that cannot read its policy pauses itself and keeps its
  // share.
  if (e.rollout?.policy.kind === 'unknown') return;
  yield wait(verdict.why.reason, verdict.why.remedy, { untilMs: null, wakeAtMs: nextLookMs(e) });
}

export const isRevoked = ({ barred }: Barred, build: Digest): boolean => barred?.[build]?.state === 'revoked';

export function whyNotPermitted({ barred }: Barred, build: Digest, purpose: PermitPurpose): Refusal | null {
  const record = barred?.[build];
  if (record === undefined || (record.state === 'retired' && purpose === 'restart')) return null;
  const code = record.state === 'revoked' ? 'release-revoked' : 'release-retired';
  const remedy = `Deploy another build, or allow this one again: ${admitCommand(build)}`;
  return refusal(code, describeState(record), { remedy });
}

/** Building the same source again must not bring a revoked build back under another digest. */
export function whySourceRevoked({ barred }: Barred, { source }: AnyPlan): Refusal | null {
  const isRevokedSource = (release: ReleaseRecord): boolean =>
    release.state === 'revoked' && release.source.tree === source.tree && release.source.recipe === source.recipeDigest;
  const record = barred === undefined ? undefined : Object.values(barred).find(isRevokedSource);
  if (record === undefined) return null;
  const commit = source.commit.slice(0, 12);
  const reason = `Commit ${commit} has the tree and recipe of a revoked build. ${describeState(record)}`;
  const remedy = `Commit the fix and deploy that, or take the revocation back: ${admitCommand(record.build)}`;
  return refusal('source-revoked', reason, { remedy });
}

export const shortBuild = (build: Digest): string => build.slice('sha256:'.length, 'sha256:'.length + 12);

const admitCommand = (build: Digest): string => `idunn release admit ${shortBuild(build)} --reason TEXT`;

export const describeState = ({ build, state, actor, reason }: ReleaseRecord): string =>
  `${actor} ${state} build ${shortBuild(build)}${reason === undefined ? '' : `: ${reason.replace(/\.$/, '')}`}.`;
