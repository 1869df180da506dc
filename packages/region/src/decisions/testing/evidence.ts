import { absent, digestBytes, type Evidence, refusal, seen } from '@idunn/kernel';
import type { Claim, Source } from '../../model/claim.ts';
import type { Copy } from '../../model/field-schemas.ts';
import type { Tenure } from '../../model/tenure.ts';
import type { LocalService } from '../../ports/services.ts';
import type { ActionKind, ServiceDecision } from '../service/action.ts';
import type { ServiceEvidence } from '../service/evidence.ts';
import { NO_MEMORY, type ServiceMemory } from '../service/memory.ts';
import { aClaim, aPeer } from './peers.ts';

export const RELEASE = digestBytes('release');
export const COPY: Copy = { stamp: 1, positions: { db: 7 }, untilMs: 90_000 };
export const RELEASED: Source = { how: 'released', from: 'b', copy: COPY, marker: 'marker', proof: null, atMs: 0 };
const SEALED = { plan: RELEASE, release: RELEASE };

export const aTenure = (phase: Tenure['phase'], claim: Claim, more: Partial<Tenure> = {}): Tenure => ({
  schema: 'idunn.tenure/v1',
  run: 'a-1',
  phase,
  claim,
  ran: true,
  ...more,
});

export const aLocal = (more: Partial<LocalService> = {}): Evidence<LocalService> =>
  seen({ state: 'admitted', wanted: 'running', admitted: SEALED, busy: false, ...more });

/** Of a daemon that has the package in place. */
export const aMemory = (more: Partial<ServiceMemory> = {}): ServiceMemory => ({
  ...NO_MEMORY,
  stored: { release: RELEASE, needs: aClaim('shop', 'a').needs, sealed: SEALED },
  prepared: RELEASE,
  sent: RELEASE,
  ...more,
});

export const failed = (kind: ActionKind, count = 1): Pick<ServiceMemory, 'failed'> => ({
  failed: { [kind]: { count, why: refusal('bucket-unreachable', 'It was refused.') } },
});

/** What the run `a-1` knows of a service that it has never held. `b` is the other member. */
export const evidence = (claim: Claim, more: Partial<ServiceEvidence> = {}): ServiceEvidence => ({
  me: { member: 'a', run: 'a-1' },
  standing: 'present',
  isBucketQuick: true,
  claim: seen(claim),
  claimKnownForMs: 0,
  proof: null,
  heardStamp: 0,
  peers: [aPeer('a'), aPeer('b')],
  claims: [claim],
  tenure: null,
  local: absent,
  mark: absent,
  sending: null,
  following: null,
  memory: aMemory(),
  resting: [],
  wallMs: 100_000,
  freshId: 'fresh',
  ...more,
});

/** The same at a home that serves, and whose copy is current. */
export const atHome = (claim: Claim, more: Partial<ServiceEvidence> = {}): ServiceEvidence =>
  evidence(claim, {
    tenure: aTenure('serving', claim),
    local: aLocal(),
    mark: seen({ stamp: claim.stamp, marker: null, release: RELEASE }),
    sending: { stamp: claim.stamp, whole: true, percent: null, positions: { db: 7 }, untilMs: 100_000, problem: null },
    ...more,
  });

/** The kind of a decision, with the phase that it records or the code of its trouble. */
export function gist(decision: ServiceDecision | null): string | null {
  if (decision?.kind === 'record') return `record ${decision.tenure.phase}`;
  return (decision?.kind === 'idle' ? decision.trouble?.code : undefined) ?? decision?.kind ?? null;
}

/** The claim that a decision writes, or records. */
export const claimOf = (decision: ServiceDecision | null): Claim | undefined =>
  decision?.kind === 'record' ? decision.tenure.claim : decision?.kind === 'write-claim' ? decision.claim : undefined;
