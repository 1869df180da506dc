import { type Code, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { choose, whyNowhere } from '../../decisions/choose.ts';
import { hasLeft, noSuchMember, withRaisedFloor, withWanted } from '../../decisions/membership.ts';
import { planDrain, planRebalance, type RequestedMove, requestedMoveOf } from '../../decisions/planned-moves.ts';
import { isAlive } from '../../decisions/room.ts';
import { leaderOf, setOf, whyKept } from '../../decisions/sets.ts';
import { unprovenRuns } from '../../decisions/silence.ts';
import { KEYS } from '../../model/keys.ts';
import { memberSchema, type RegionMember, regionSchema } from '../../model/member.ts';
import type { Claims } from '../../ports/claims.ts';
import type { PlannedMove, Region } from '../../ports/region.ts';
import type { SeenMember } from '../../ports/roster.ts';
import { announceChange, changeRecord, unreachable } from '../change.ts';
import { routerAnswers, writeProofs } from './ends.ts';
import type { Members, MembersPorts } from './members.ts';

export interface CommandParts {
  readonly ports: MembersPorts;
  readonly members: Members;
  readonly claims: Pick<Claims, 'all' | 'refresh' | 'moving'>;
}

type Commands = Pick<
  Region,
  'drain' | 'endDrain' | 'move' | 'rebalance' | 'endFacts' | 'declareEnded' | 'leave' | 'beginUpdate' | 'raiseFloor'
>;

const refuse = (code: Code, reason: string): Outcome<never> => refused(refusal(code, reason));

/** Changes a member's record, and makes every member reread it. */
export async function changeMember(
  { ports, members }: CommandParts,
  name: string,
  change: (member: RegionMember) => Outcome<RegionMember>,
): Promise<Outcome<RegionMember>> {
  const changed = await changeRecord(ports, KEYS.member(name), memberSchema, (stored) =>
    stored === null ? refused(noSuchMember(name)) : change(stored),
  );
  if (!changed.ok) return changed;
  await announceChange(ports);
  await members.refresh();
  return changed;
}

/** Stores requested moves in their home's member record. A later request for a service replaces the earlier one. */
export const requestMoves = (
  parts: CommandParts,
  from: string,
  requests: readonly RequestedMove[],
): Promise<Outcome<unknown>> =>
  changeMember(parts, from, (member) => {
    const others = member.moves.filter((old) => !requests.some(({ service }) => service === old.service));
    return ok({ ...member, moves: [...others, ...requests.map(({ service, stamp, to }) => ({ service, stamp, to }))] });
  });

export function regionCommands(parts: CommandParts): Commands {
  const { ports, members, claims } = parts;

  /** Rereads the bucket, so that a command never decides on stale data. */
  async function readPeers(): Promise<Outcome<readonly SeenMember[]>> {
    const answers = await Promise.all([members.refresh(), claims.refresh()]);
    const barred = members.reader.refusal;
    if (barred !== null) return refused(barred);
    if (answers.includes(false)) return unreachable(ports.bucket.health().problem ?? 'a record could not be read');
    return ok(members.peers());
  }

  async function readMember(name: string): Promise<Outcome<SeenMember>> {
    const peers = await readPeers();
    if (!peers.ok) return peers;
    const peer = peers.value.find(({ member }) => member.name === name);
    return peer === undefined ? refused(noSuchMember(name)) : ok(peer);
  }

  const setWanted = (name: string, wanted: RegionMember['wanted']): Promise<Outcome<RegionMember>> =>
    changeMember(parts, name, (member) => {
      if (member.wanted === wanted && member.isSpare === undefined) return ok(member);
      return member.wanted === 'left' ? refused(hasLeft(name)) : ok(withWanted(member, wanted));
    });

  const servicesOn = (name: string, runs: readonly string[]): string[] =>
    claims
      .all()
      .filter(({ home, wanted }) => wanted !== 'removed' && home?.member === name && runs.includes(home.run))
      .map(({ service }) => service)
      .sort();

  const runsWithoutProof = ({ member }: SeenMember): string[] =>
    unprovenRuns(member, claims.all(), members.reader.ends());

  return {
    async drain(machine) {
      const peer = await readMember(machine);
      if (!peer.ok) return peer;
      const moves = planDrain(machine, members.peers(), claims.all());
      const wanted = await setWanted(machine, 'draining');
      return wanted.ok ? ok(moves) : wanted;
    },

    async endDrain(machine) {
      const peer = await readMember(machine);
      const wanted = peer.ok ? await setWanted(machine, 'active') : peer;
      return wanted.ok ? ok('active') : wanted;
    },

    async move(service, to) {
      const peers = await readPeers();
      if (!peers.ok) return peers;
      const named = claims.all().find((candidate) => candidate.service === service && candidate.wanted !== 'removed');
      if (named === undefined) return refuse('service-unclaimed', `The region has no service ${service}.`);
      // Moving any service of a set moves its leader, and the others follow.
      const claim = leaderOf(named, claims.all());
      if (to !== null && !peers.value.some(({ member }) => member.name === to)) return refused(noSuchMember(to));

      const home = peers.value.find(({ member }) => member.name === claim.home?.member);
      const cannot = (why: string): Outcome<never> => refuse('move-impossible', `${service} cannot move: ${why}.`);
      const kept = whyKept(claim, claims.all());
      if (kept !== null) return cannot(kept);
      if (home === undefined || named.home?.member !== home.member.name) return cannot('it is moving already');
      const from = home.member.name;
      // A move to the current home cancels the pending request to move.
      const set = setOf(claim, claims.all());
      if (to === from && set.some((one) => requestedMoveOf(one, peers.value) !== undefined)) {
        const names = set.map((one) => one.service);
        const withdrawn = await changeMember(parts, from, (member) =>
          ok({ ...member, moves: member.moves.filter((request) => !names.includes(request.service)) }),
        );
        return withdrawn.ok ? ok({ service, stamp: named.stamp, from, to }) : withdrawn;
      }

      if (!isAlive(home)) return cannot(`its machine ${from} is silent`);
      if (home.beat?.offer.updating === true) return cannot(`its machine ${from} is being updated`);
      const noDestination = whyNowhere(claim, to, peers.value, claims.all());
      if (noDestination !== null) return cannot(noDestination);

      const best = to ?? claim.next ?? choose(claim, peers.value, claims.all())[0] ?? null;
      const requested = await requestMoves(parts, from, [{ service: claim.service, stamp: claim.stamp, to }]);
      return requested.ok ? ok({ service, stamp: named.stamp, from, to: best }) : requested;
    },

    async rebalance({ dryRun }) {
      const peers = await readPeers();
      if (!peers.ok) return peers;
      const moves: readonly PlannedMove[] = planRebalance(peers.value, claims.all());
      if (dryRun) return ok(moves);
      if (await ports.machine.isFrozen())
        return refuse('rebalance-frozen', `${members.self} is frozen, so nothing moves.`);
      for (const [from, requests] of Map.groupBy(moves, (move) => move.from)) {
        const requested = await requestMoves(parts, from, requests);
        if (!requested.ok) return requested;
      }
      return ok(moves);
    },

    async endFacts(machine) {
      if (machine === members.self) return refuse('machine-alive', `${machine} is this machine, and it runs.`);
      const peer = await readMember(machine);
      if (!peer.ok) return peer;
      const { member, beat, silentMs } = peer.value;
      const runs = runsWithoutProof(peer.value);
      return ok({
        machine,
        runs,
        beat: beat?.write ?? null,
        silentForMs: Math.round(silentMs),
        routerAnswers: await routerAnswers(ports.traffic, machine, member.address),
        services: servicesOn(machine, runs),
      });
    },

    async declareEnded({ machine, runs, beat }, by) {
      if (machine === members.self) return refuse('machine-alive', `${machine} is this machine, and it runs.`);
      const peer = await readMember(machine);
      if (!peer.ok) return peer;
      const unproven = runsWithoutProof(peer.value);
      // A new heartbeat or a new boot since `endFacts` shows that the machine is not off.
      if ((peer.value.beat?.write ?? null) !== beat || unproven.some((run) => !runs.includes(run))) {
        return refuse('machine-alive', `${machine} has given a sign of life since those facts were read.`);
      }
      const ended = { how: 'person', seenMs: ports.clock.wallMs(), by } as const;
      const written = await writeProofs(ports, { machine, runs: unproven, ended });
      await members.refresh();
      return written;
    },

    async leave(machine) {
      const peer = await readMember(machine);
      if (!peer.ok) return peer;
      const coming = claims.all().filter(({ next, wanted }) => next === machine && wanted !== 'removed');
      const remaining = [...servicesOn(machine, runsWithoutProof(peer.value)), ...coming.map(({ service }) => service)];
      if (remaining.length > 0) return refuse('member-has-services', `${machine} still has ${remaining.join(', ')}.`);
      const wanted = await setWanted(machine, 'left');
      return wanted.ok ? ok('left') : wanted;
    },

    async raiseFloor() {
      const peers = await readPeers();
      if (!peers.ok) return peers;
      // An older daemon that starts after this read stops taking part once it reads the record.
      const raised = await changeRecord(ports, KEYS.region, regionSchema, (stored) =>
        withRaisedFloor(stored, members.peers()),
      );
      if (!raised.ok) return raised;
      await members.refresh();
      return ok(raised.value.format);
    },

    async beginUpdate() {
      // Do not await between the check and setting the flag. The claims' engine runs in this process, and reads the
      // flag first.
      const moving = claims.moving();
      if (moving.length > 0) return refuse('move-open', `${moving.join(', ')} is moving to or from ${members.self}.`);
      members.heartbeatSender.isUpdating = true;
      void members.beatNow();
      return ok('begun');
    },
  };
}
