import type { TestContext } from 'node:test';
import { must } from '@idunn/authority/testing';
import { publicKeyOf, randomIds, systemClock, systemTimers, unknown } from '@idunn/kernel';
import type { Caller, DialHub } from '../connection.ts';
import { dialHub, listenForAgents } from '../edge.ts';
import { createHub, type MachineHub } from '../hub.ts';
import type { AgentPorts } from '../ports/agent-ports.ts';
import { readsOf } from '../ports/calls.ts';
import { type RemotePorts, remotePorts } from '../ports/remote-ports.ts';
import { type ServedPorts, servePorts } from '../ports/serve-ports.ts';
import { createResponder } from '../responder.ts';
import { FaultyNetwork } from './network.ts';
import { MemoryRegistry, TEST_GREETING, TEST_WELCOME, testKey } from './pair.ts';

export type CarriedBy = 'memory' | 'WebSocket';

/** Only what a test calls has to be there. */
export type SomePorts = { readonly [Port in keyof AgentPorts]?: Partial<AgentPorts[Port]> };

export function agentPortsOf(ports: SomePorts): AgentPorts {
  const idle = { subscribe: () => undefined, presence: () => unknown('no channel') };
  return { workload: idle, channel: idle, ...ports } as unknown as AgentPorts;
}

function reach(t: TestContext, hub: MachineHub, transport: CarriedBy): DialHub {
  if (transport === 'memory') return Object.assign(new FaultyNetwork(systemTimers), { accept: hub.accept }).dial;
  const listening = listenForAgents({ host: '127.0.0.1', port: 0 }, hub.accept).then(must);
  t.after(async () => (await listening).close());
  return async (signal) => dialHub(`ws://127.0.0.1:${(await listening).port}`)(signal);
}

/** The ports as a new daemon sees them through a real hub and responder. Its first calls wait for the session. */
export function carry(
  t: TestContext,
  some: SomePorts,
  transport: CarriedBy,
  more: { readonly presenceSocket?: string } = {},
): RemotePorts & { readonly served: ServedPorts } {
  const ports = agentPortsOf(some);
  const [key, agentKey, book] = [testKey('hub'), testKey('agent'), new MemoryRegistry()];
  const edges = { clock: systemClock(), timers: systemTimers, ids: randomIds, log: () => undefined };
  const { capabilities = TEST_GREETING.capabilities } = ports.workload;
  const greeting = { ...TEST_GREETING, reads: readsOf(ports), capabilities };
  book.set('raven', { publicKey: publicKeyOf(agentKey.privateKey), greeting });
  const hub = createHub({ ...edges, fleet: 'test', machine: 'home', key, book, welcome: () => TEST_WELCOME });
  const real = hub.caller('raven');
  const attached = new Promise<void>((resolve) => real.onStanding(resolve));
  const caller: Caller = {
    ...real,
    call: (...asked) => attached.then(() => real.call(...asked)),
    onStanding: (listener) => void attached.then(() => real.onStanding(listener)),
  };
  const remote = remotePorts(caller, { ...edges, ...more, machine: 'raven', isHere: () => true });
  const served = servePorts(ports, edges);
  t.after(() => {
    for (const end of [remote, responder, served, hub]) end.close();
  });
  const joined = { fleet: 'test', machine: 'raven', hubKey: publicKeyOf(key.privateKey) };
  const dial = reach(t, hub, transport);
  const responder = createResponder({
    ...edges,
    joined,
    key: agentKey,
    dial,
    callee: served,
    greeting: () => greeting,
  });
  return Object.assign(remote, { served });
}
