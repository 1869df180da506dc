import { absent, seen, unknown } from '@idunn/kernel';
import { type Beat, type Claim, REGION_FORMAT, type SeenMember, type ServiceEvidence } from '@idunn/region';
import { type ExploredMember, type ExploredState, PREPARED, RELEASE, runOf } from './state.ts';

/** Time is abstract: every wait has expired, and a slow member is one whose step comes later. */
const LONG_MS = 3_600_000;

/**
 * Builds the evidence for a member's decision. A heartbeat grants nothing, so the explorer uses only the strongest one:
 * every member says that it is ready to take the service.
 */
export function evidenceOf(state: ExploredState, member: ExploredMember, freshId: string): ServiceEvidence {
  const { claim, tenure, data, local, copier } = member;
  const home = claim?.home ?? null;
  const admitted = { plan: RELEASE, release: RELEASE };
  const uploadCount = copier === null ? 0 : (state.uploads[copier]?.length ?? 0);
  const sending = {
    whole: uploadCount > 0,
    percent: null,
    positions: { db: uploadCount },
    untilMs: null,
    problem: null,
  };
  const isNext = claim !== null && claim.next === member.name;
  return {
    me: runOf(member),
    standing: 'present',
    isBucketQuick: true,
    claim: claim === null ? unknown('unread') : seen(claim),
    claimKnownForMs: LONG_MS,
    proof: home !== null && state.proven.includes(home.run) ? { run: home, seenMs: 0, knownForMs: LONG_MS } : null,
    heardStamp: 0,
    peers: state.members.map((peer) => peerOf(state, peer, claim)),
    claims: claim === null ? [] : [claim],
    tenure,
    local: local === null ? absent : seen({ state: local, wanted: 'running', admitted, busy: false }),
    mark: data === null ? absent : seen(data.mark),
    sending: copier === null ? null : { ...sending, stamp: copier },
    following: isNext && claim.settled ? { stamp: claim.stamp, pace: 'close', state: 'current', problem: null } : null,
    memory: { ...member.memory, ...PREPARED },
    resting: [],
    wallMs: 0,
    freshId,
  };
}

function peerOf(state: ExploredState, peer: ExploredMember, claim: Claim | null): SeenMember {
  const { name } = peer;
  const { run } = runOf(peer);
  const beat: Beat = {
    schema: 'idunn.beat/v1',
    write: '',
    member: name,
    run,
    number: 1,
    atMs: 0,
    formats: [REGION_FORMAT],
    offer: { memoryBytes: 1, reservedBytes: 0, lacks: [], updating: false },
    services: [],
    copies: [{ service: 'shop', stamp: claim?.stamp ?? 1, state: 'ready', release: RELEASE, problem: null }],
    cuts: [],
    kept: [],
  };
  const moves = [{ service: 'shop', stamp: state.moveOf, to: null }];
  return {
    member: {
      schema: 'idunn.member/v1',
      write: '',
      name,
      key: name,
      identity: name,
      address: name,
      run,
      wanted: 'active',
      moves,
    },
    beat,
    silentMs: peer.isOn ? 0 : LONG_MS,
  };
}
