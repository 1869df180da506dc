import type { Evidence } from '@idunn/kernel';
import type { FollowedCopy } from '../../model/beat.ts';
import type { Claim } from '../../model/claim.ts';
import type { Run } from '../../model/field-schemas.ts';
import type { Tenure } from '../../model/tenure.ts';
import type { Following, Mark, OwnSending } from '../../ports/copies.ts';
import type { EndProof, SeenMember } from '../../ports/roster.ts';
import type { LocalService } from '../../ports/services.ts';
import type { SiteCopy } from '../../ports/site-copies.ts';
import { setOf } from '../sets.ts';
import type { ActionKind } from './action.ts';
import type { ServiceMemory } from './memory.ts';

/** All that one machine knows of one service. */
export interface ServiceEvidence {
  readonly me: Run;
  readonly standing: 'present' | 'displaced' | 'unknown';
  readonly isBucketQuick: boolean;
  /** The format that every member reads. The default is 1. */
  readonly floor?: number;
  /** The claim as this daemon last read it. */
  readonly claim: Evidence<Claim>;
  /** The time since this daemon first read this exact claim. */
  readonly claimKnownForMs: number;
  /** For how long a migration has been over while the claim still pins the copy from before it. */
  readonly pinOutlivedMs?: number;
  /** The end proof for the run that the claim names. */
  readonly proof: EndProof | null;
  /** How long the home's machine has sent no beat. The default is 0. */
  readonly homeMissedForMs?: number;
  /** The highest stamp that another router has named. */
  readonly heardStamp: number;
  readonly peers: readonly SeenMember[];
  /** The claims of all services. */
  readonly claims: readonly Claim[];
  /** The daemon has just started, and may not have read the claims that tie this service to others. */
  readonly isSetUnknown?: boolean;
  /** The evidence for each other service of its set, without their own `siblings`. */
  readonly siblings?: readonly ServiceEvidence[];

  readonly tenure: Tenure | null;
  readonly local: Evidence<LocalService>;
  readonly mark: Evidence<Mark>;
  readonly sending: OwnSending | null;
  readonly following: Following | null;
  readonly siteCopy?: SiteCopy;
  /** An operator of this machine wants to change the service. */
  readonly isAskedFor?: boolean;

  readonly memory: ServiceMemory;
  /** Actions that failed recently and are in backoff. */
  readonly resting: readonly ActionKind[];
  /** For display, never to decide who writes (R9). */
  readonly wallMs: number;
  /** A fresh id, for a marker or for a claim's `write`. */
  readonly freshId: string;
}

export const known = <T>(evidence: Evidence<T>): T | null => (evidence.kind === 'seen' ? evidence.value : null);

/** Whether the service is admitted, or sleeps where it has not run yet. Either way, the region has nothing to start. */
export const isUp = (local: LocalService | null): boolean =>
  local?.state === 'admitted' || (local?.hasArrivedAsleep === true && local.sleep === 'asleep');

/** Whether a command may change what is admitted at any moment. A rollout does not, while it is in its stages. */
export const isChanging = (local: LocalService | null): boolean => local?.busy === true && local.rollout === undefined;

export const peerOf = (e: Pick<ServiceEvidence, 'peers'>, name: string | null): SeenMember | undefined =>
  e.peers.find(({ member }) => member.name === name);

/** What a member last reported about its copy of a claim's service. */
export const copyOn = (e: ServiceEvidence, name: string | null, claim: Claim): FollowedCopy | undefined =>
  peerOf(e, name)?.beat?.copies.find(({ service }) => service === claim.service);

/** Whether a member reports that it cannot prepare the service, or another one of its set. */
export const isUnable = (e: ServiceEvidence, name: string, claim: Claim): boolean =>
  setOf(claim, e.claims).some((one) => copyOn(e, name, one)?.state === 'unable');

export const failuresOf = (e: ServiceEvidence, kind: ActionKind): number => e.memory.failed[kind]?.count ?? 0;
