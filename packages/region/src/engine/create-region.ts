import { within } from '@idunn/kernel';
import { shownHeadroomBytes } from '../decisions/measured-room.ts';
import { isAlive } from '../decisions/room.ts';
import { foreignTroubles, memberTroubles } from '../decisions/troubles.ts';
import { machineView, serviceView, type ViewFacts } from '../decisions/view.ts';
import type { RegionView } from '../model/view.ts';
import type { Region, RegionEvent, RegionOptions, RegionPorts } from '../ports/region.ts';
import { createClaims } from './claims/create-claims.ts';
import { regionCommands } from './members/commands.ts';
import { EndAsker } from './members/ends.ts';
import { regionLoop } from './members/loop.ts';
import { Members } from './members/members.ts';
import { timedBucket } from './members/timed-bucket.ts';
import { UPKEEP_EVERY_MS, Upkeep } from './members/upkeep.ts';
import { OperationLog } from './operations.ts';
import { RestrictionSync } from './restrictions.ts';

/** How long `look` waits for the bucket. It then queries the routers, for at most 2 s. */
const LOOK_WITHIN_MS = 1_000;

/** One machine's part in a region: the members' engine and the claims' engine over one bucket. */
export function createRegion(given: RegionPorts, options: RegionOptions): Region {
  const ports = { ...given, bucket: timedBucket(given.bucket, given.clock) };
  const listeners: ((event: RegionEvent) => void)[] = [];
  const emit = (event: RegionEvent): void => {
    for (const listener of listeners) listener(event);
  };
  const members = new Members(ports, options, emit);
  const restrictions = new RestrictionSync(ports, members.self, () => members.reader.region?.write);
  const whyNot = restrictions.whyNot.bind(restrictions);
  const claims = createClaims({ ...ports, roster: members, whyNot }, { member: members.self });
  claims.subscribe(emit);
  const operations = new OperationLog(ports, members.self, () => claims.all());
  const ends = new EndAsker(ports, members, options, emit);
  const upkeep = new Upkeep({ ports, members, claims }, options, emit);
  const upkeepLoop = regionLoop(ports.timers, () => upkeep.round().then(() => UPKEEP_EVERY_MS));

  function view(routerStamps?: ViewFacts['routerStamps']): RegionView {
    const { reader, heartbeatSender } = members;
    const facts: ViewFacts = {
      peers: members.peers(),
      claims: claims.all().toSorted((a, b) => (a.service < b.service ? -1 : 1)),
      ends: reader.ends(),
      unread: members.unread(),
      routerAnswers: ends.routerAnswers(),
      ...(routerStamps === undefined ? {} : { routerStamps }),
    };
    const memberCount = facts.peers.filter(({ member }) => member.wanted !== 'left').length;
    const seen = {
      name: reader.region?.name ?? null,
      ...(reader.region === null ? {} : { floor: reader.region.format }),
      machine: members.self,
      standing: members.standing(),
      bucket: ports.bucket.health(),
      headroomBytes: facts.unread.size > 0 ? null : shownHeadroomBytes(facts.peers, facts.claims, memberCount),
      machines: facts.peers
        .map((peer) => machineView(peer, facts))
        .filter(({ wanted, services }) => wanted !== 'left' || services.length > 0),
      services: facts.claims.filter(({ wanted }) => wanted !== 'removed').map((claim) => serviceView(claim, facts)),
    };
    const troubles = memberTroubles({
      view: seen,
      displaced: heartbeatSender.displaced,
      refusals: [
        members.refusal(),
        members.group?.refusal ?? upkeep.scaleRefusal,
        ...(ports.bucket.isQuick() ? restrictions.lastingProblems() : []),
      ],
      unreadable: reader.unreadable(),
      faults: [...members.faults(), ...ends.faults(), upkeepLoop.fault(), operations.loop.fault()],
      endFailures: ends.failures,
    });
    return { ...seen, troubles: [...troubles, ...foreignTroubles(facts.peers), ...claims.troubles()] };
  }

  async function look(): Promise<RegionView> {
    // Let a move that holds requests finish first. `drain` calls `look` several times a second, and its reads of the
    // bucket would slow that move down.
    await claims.afterCuts(LOOK_WITHIN_MS);
    await within(ports.timers, LOOK_WITHIN_MS, Promise.all([members.refresh(), claims.refresh()]));
    const answering = ends.routerAnswers();
    const living = members
      .peers()
      .filter((peer) => peer.member.wanted !== 'left' && (isAlive(peer) || answering.get(peer.member.name) === true));
    const stamps = living.map(async ({ member: { name, address } }) => {
      const answer = await ports.traffic.ask(address);
      return [name, answer.kind === 'seen' && answer.value.member === name ? answer.value.stamps : null] as const;
    });
    return view(new Map(await Promise.all(stamps)));
  }

  return {
    ...regionCommands({ ports, members, claims }),
    home: claims.home,
    askForSite: (service) => claims.askForSite(service),
    syncRestrictions: () => restrictions.sync(),
    noteOperation: (service, id) => operations.note(service, id),
    async start(): Promise<void> {
      await members.heartbeatSender.recall();
      await claims.start();
      members.start();
      ends.start();
      void restrictions.loop.run();
      void operations.loop.run();
      void upkeepLoop.run();
    },
    async stop(): Promise<void> {
      for (const part of [upkeepLoop, operations.loop, restrictions.loop, ends, members]) part.stop();
      await claims.stop();
      ports.bucket.close();
    },
    floor: () => members.floor(),
    members: () => members.reader.members(),
    peers: () => members.peers(),
    claims: () => claims.all(),
    view: () => view(),
    look,
    afterCuts: (withinMs) => claims.afterCuts(withinMs),
    troubles: () => view().troubles,
    subscribe: (listener) => void listeners.push(listener),
    watch: (listener) => members.subscribe(listener),
    async dismiss(service) {
      const dismissed = await ports.copies.dismiss(service);
      members.report({ ...members.heartbeatSender.report, kept: ports.copies.kept() }, true);
      return dismissed;
    },
  };
}
