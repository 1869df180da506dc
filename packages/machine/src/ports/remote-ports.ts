import {
  type ChannelEvent,
  type ChannelPort,
  type MachineLink,
  MachineSilent,
  type RouteEvent,
  type RoutePort,
  type SitePort,
  type WorkloadEvent,
  type WorkloadHandle,
  type WorkloadPort,
} from '@idunn/authority';
import { type Clock, type Digest, seen, type Timers } from '@idunn/kernel';
import type { Caller } from '../connection.ts';
import type { AgentPorts, AgentReleasePort } from './agent-ports.ts';
import { OPTIONAL_PORTS, TIMED_REHEARSAL } from './calls.ts';
import { remoteChanges } from './changes-calls.ts';
import { type AgentEvent, agentEventSchema } from './events.ts';
import { remoteExec } from './exec-calls.ts';
import { remoteLooks } from './look-calls.ts';
import { PresenceCopy } from './presence-copy.ts';
import { createRelayOutlet } from './relay.ts';
import type { SealSecret } from './secret-calls.ts';
import { remoteBackups } from './state-calls.ts';
import { remoteStreams } from './streams.ts';
import { stubOf } from './stubs.ts';
import { remoteAccessLog } from './traffic-calls.ts';
import { remoteTransfers } from './transfer-calls.ts';

export interface RemoteOptions {
  readonly machine: string;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Whether the target is on this agent's machine. The agent's reports about other targets are dropped. */
  readonly isHere: (target: string) => boolean;
  /** The observer's `presence.sock`. If omitted, no presence is relayed. */
  readonly presenceSocket?: string;
  /** If omitted, no stored secret is sent. */
  readonly sealSecret?: SealSecret;
  readonly routeCapabilities?: NonNullable<RoutePort['capabilitiesOf']>;
  readonly log: (line: string) => void;
}

/** `workload.capabilities` and the optional ports and methods follow the agent's last greeting, so do not copy them. */
export interface RemotePorts extends AgentPorts {
  readonly link: MachineLink;
  /** An agent without a router refuses each call. */
  readonly route: RoutePort;
  /** This port is never absent, so that a silent machine is not mistaken for one whose site has no symlink (I10). */
  readonly site: SitePort;
  close(): void;
}

/** Adds the members of `own` to a port's remote stub, preserving the getters of both. */
const over = <Stub extends object, Own extends object>(stub: Stub, own: Own): Omit<Stub, keyof Own> & Own =>
  Object.create(Object.prototype, {
    ...Object.getOwnPropertyDescriptors(stub),
    ...Object.getOwnPropertyDescriptors(own),
  });

/** Creates the ports of another machine. Call it before registering any other `onStanding` listener on the caller. */
export function remotePorts(caller: Caller, options: RemoteOptions): RemotePorts {
  const { machine, clock, timers, isHere, presenceSocket, log } = options;
  const stub = <Port extends Parameters<typeof stubOf>[2]>(port: Port) =>
    stubOf(caller, machine, port, options.sealSecret);
  const [release, workload, channel] = [stub('release'), stub('workload'), stub('channel')];
  const [agent, site] = [stub('agent'), stub('site')];
  const copy = new PresenceCopy(caller, clock);
  const watched = new Map<string, WorkloadHandle>();
  /** The open channels. `again` resolves when this session's attempt to reopen the channel has finished. */
  const opened = new Map<string, { readonly handle: WorkloadHandle; again?: Promise<void> }>();
  const ofWorkload: ((event: WorkloadEvent) => void)[] = [];
  const ofChannel: ((event: ChannelEvent) => void)[] = [];
  const ofRoute: ((event: RouteEvent) => void)[] = [];
  const unlessSilent = (fault: unknown): void => (fault instanceof MachineSilent ? undefined : log(String(fault)));
  const relay =
    presenceSocket === undefined
      ? null
      : createRelayOutlet(presenceSocket, timers, {
          missed: () => copy.missed(),
          hangUp: (connections) => void agent.hangUp(connections).catch(unlessSilent),
        });
  let isClosed = false;

  function hear(event: AgentEvent): void {
    switch (event.kind) {
      case 'report':
        return copy.report(event);
      case 'relayed': {
        const tookMs = clock.monotonicMs() - copy.toOwnMs(event.atMs);
        return relay?.pass(event.connection, event.envelope, tookMs, event.capacity);
      }
      case 'died':
      case 'companion-ended':
        // Drop duplicates. If a watch races with the exit, the driver reports the exit twice.
        if (event.kind === 'died' && !watched.delete(event.activation)) return;
        for (const listener of ofWorkload) listener(event);
        return;
      case 'route':
        if (event.event.kind === 'drained' && !isHere(event.event.incarnation.replace(/@.*/, ''))) return;
        for (const listener of ofRoute) listener(event.event);
        return;
      case 'closed':
        opened.delete(event.activation);
        copy.forget(event.activation);
        return tell(event);
      case 'first-write':
        return tell({ ...event, atMs: copy.toOwnMs(event.atMs) });
      case 'presence':
        copy.hear(event);
        return tell({ kind: 'presence', target: event.target, activation: event.activation, presence: event.presence });
    }
  }

  function tell(event: ChannelEvent): void {
    for (const listener of ofChannel) listener(event);
  }

  function watch(handle: WorkloadHandle): void {
    watched.set(handle.activation, handle);
    workload.watch(handle).catch((fault: unknown) => {
      if (!(fault instanceof MachineSilent)) watched.delete(handle.activation);
      unlessSilent(fault);
    });
  }

  async function openAgain(handle: WorkloadHandle): Promise<void> {
    const { target, activation } = handle;
    const again = await channel.open(handle).catch(unlessSilent);
    if (again?.ok === false && opened.has(activation)) hear({ kind: 'closed', target, activation });
  }

  caller.subscribe((told) => {
    const event = agentEventSchema.safeParse(told).data;
    if (event === undefined) return log(`dropped an event of ${machine} that is not of a known form`);
    if (!isClosed && (!('target' in event) || isHere(event.target))) hear(event);
  });
  // The agent may have restarted and lost its state, so repeat the watches and reopen the channels. Its driver reports
  // any watched process that has exited.
  caller.onStanding(() => {
    copy.clear();
    relay?.reset();
    if (isClosed || caller.standing().kind !== 'attached') return;
    for (const handle of watched.values()) watch(handle);
    for (const line of opened.values()) line.again = openAgain(line.handle);
  });

  /** Wait for the channel to be reopened. Until then, a restarted agent would report it as closed. */
  const reopened =
    <Args extends unknown[], Answer>(speak: (activation: string, ...args: Args) => Promise<Answer>) =>
    async (activation: string, ...args: Args): Promise<Answer> => {
      await opened.get(activation)?.again;
      return speak(activation, ...args);
    };

  const ports: RemotePorts = {
    link: {
      standing: () => caller.standing(),
      onStanding: (listener) => caller.onStanding(listener),
      roundTrip: () => agent.roundTrip(),
    },
    host: stub('host'),
    lease: stub('lease'),
    route: over(stub('route'), {
      capabilitiesOf: (contract) => options.routeCapabilities?.(contract),
      subscribe: (listener) => void ofRoute.push(listener),
    } satisfies Partial<RoutePort>),
    site: over(site, {
      // The engine asks this about every target. An agent without the call serves no static release.
      isRouted: async (target) => caller.greeting()?.reads.includes('site.isRouted') === true && site.isRouted(target),
    } satisfies Partial<SitePort>),
    upkeep: stub('upkeep'),
    release: over(release, {
      async collect(keep, before) {
        const agreed: Digest[] = [];
        for (const { release: one, sealed } of await release.collectable(keep)) {
          if (keep.includes(one) || (sealed !== null && !isHere(sealed.target))) continue;
          if ((await before?.(one, sealed)) ?? true) agreed.push(one);
        }
        if (agreed.length > 0) await release.collect(keep, agreed);
      },
    } satisfies Partial<AgentReleasePort>),
    workload: over(workload, {
      get capabilities() {
        return (
          caller.greeting()?.capabilities ?? { provesAllProcessesGone: false, canGate: false, survivesReboot: true }
        );
      },
      async launched() {
        const all = (await workload.launched?.()) ?? { kind: 'absent' };
        return all.kind === 'seen' ? seen(all.value.filter(({ target }) => isHere(target))) : all;
      },
      watch: (handle) => (watched.has(handle.activation) ? undefined : watch(handle)),
      rehearse({ timed, ...request }, ...rest) {
        const isRead = timed !== undefined && caller.greeting()?.reads.includes(TIMED_REHEARSAL) === true;
        return workload.rehearse({ ...request, ...(isRead && { timed }) }, ...rest);
      },
      retire: (target, activation) => workload.retire(target, activation).then(() => void watched.delete(activation)),
      subscribe: (listener) => void ofWorkload.push(listener),
    } satisfies Partial<WorkloadPort>),
    channel: over(channel, {
      async open(handle) {
        const open = await channel.open(handle);
        if (open.ok) opened.set(handle.activation, { handle });
        return open;
      },
      async close(activation) {
        opened.delete(activation);
        await channel.close(activation);
        copy.forget(activation);
      },
      echo: reopened(channel.echo),
      withdraw: reopened(channel.withdraw),
      grant: reopened(channel.grant),
      async relinquish(...asked) {
        const answer = await reopened(channel.relinquish)(...asked);
        if (answer.kind === 'silent' || answer.lastWriteAtMs === null) return answer;
        return { ...answer, lastWriteAtMs: copy.toOwnMs(answer.lastWriteAtMs) };
      },
      presence: (activation) => copy.presence(activation, opened.has(activation)),
      listened: (activation) => copy.listened(activation),
      subscribe: (listener) => void ofChannel.push(listener),
    } satisfies Partial<ChannelPort>),
    close() {
      isClosed = true;
      relay?.reset();
    },
  };
  const streams = remoteStreams(agent, machine);
  const streamed: Partial<AgentPorts> = {
    exec: remoteExec(stub('exec'), streams),
    looks: remoteLooks(stub('looks'), streams),
    transfers: remoteTransfers(stub('transfers'), streams),
    backups: remoteBackups(stub('backups'), streams),
    changes: remoteChanges(stub('changes'), streams),
    traffic: over(stub('traffic'), remoteAccessLog(stub('traffic'), streams)),
  };
  for (const port of OPTIONAL_PORTS) {
    const calls = streamed[port] ?? stub(port);
    const get = () => (caller.greeting()?.reads.some((method) => method.startsWith(`${port}.`)) ? calls : undefined);
    Object.defineProperty(ports, port, { enumerable: true, get });
  }
  return ports;
}
