import { createHash } from 'node:crypto';
import {
  type Clock,
  publicKeyOf,
  randomIds,
  type SigningKey,
  signingKeyFromSeed,
  systemClock,
  systemTimers,
  type Timers,
} from '@idunn/kernel';
import type { Callee, Caller, Greeting, MachineEntry, MachineRegistry, Welcome } from '../connection.ts';
import { createHub, type MachineHub } from '../hub.ts';
import { createResponder, type Responder } from '../responder.ts';
import { FaultyNetwork } from './network.ts';

export const testKey = (name: string): SigningKey =>
  signingKeyFromSeed(createHash('sha256').update(name).digest('base64'));

export const TEST_GREETING: Greeting = {
  version: '0.1.0',
  platform: 'linux',
  system: 'Linux',
  bootId: 'boot-1',
  cards: ['02:00:00:00:00:01'],
  reads: [],
  capabilities: { provesAllProcessesGone: true, canGate: true, survivesReboot: false },
};

const observer = testKey('observer');
export const TEST_WELCOME: Welcome = {
  observer: { keyId: observer.keyId, publicKey: publicKeyOf(observer.privateKey) },
};

export class MemoryRegistry implements MachineRegistry {
  readonly #entries = new Map<string, MachineEntry>();

  /** Adds the machine, or changes these fields of it. */
  set(name: string, fields: Partial<MachineEntry>): void {
    const blank = { name, invitation: null, publicKey: null, greeting: null, removed: null };
    this.#entries.set(name, { ...(this.entry(name) ?? blank), ...fields });
  }

  entry(name: string): MachineEntry | null {
    return this.#entries.get(name) ?? null;
  }

  entries(): readonly MachineEntry[] {
    return [...this.#entries.values()];
  }

  async enrol(
    name: string,
    { secret, publicKey, greeting }: Parameters<MachineRegistry['enrol']>[1],
  ): Promise<boolean> {
    const { invitation } = this.entry(name) ?? {};
    if (invitation?.secret !== secret || invitation.usedBy !== null) return false;
    this.set(name, { publicKey, greeting, removed: null, invitation: { ...invitation, usedBy: publicKey } });
    return true;
  }

  async greeted(name: string, greeting: Greeting): Promise<void> {
    this.set(name, { greeting });
  }
}

interface PairOptions {
  readonly callee: Callee;
  readonly clock?: Clock;
  readonly agentClock?: Clock;
  readonly timers?: Timers;
  readonly greeting?: Partial<Greeting>;
  readonly welcome?: Welcome;
}

/** A real hub, and the real responder of its machine `raven` in the fleet `test`. */
export interface ConnectedPair {
  readonly hub: MachineHub;
  readonly caller: Caller;
  readonly responder: Responder;
  readonly network: FaultyNetwork;
  readonly book: MemoryRegistry;
  /** What both ends have logged. */
  readonly lines: readonly string[];
  /** Resolves once the machine counts as attached, as it does during the grace after a lost connection. */
  attached(): Promise<void>;
  /** Starts one more agent with the same key. */
  startAgent(options?: Partial<PairOptions>): Responder;
  /** Resolves when the new agent has its session. */
  restartAgent(callee?: Callee): Promise<void>;
  /** The agent dials again when its timers fire. */
  restartHub(): void;
  close(): void;
}

export async function connectedPair(options: PairOptions): Promise<ConnectedPair> {
  const { clock = systemClock(), timers = systemTimers, welcome = TEST_WELCOME } = options;
  const [hubKey, agentKey] = [testKey('hub'), testKey('agent')];
  const lines: string[] = [];
  const shared = { timers, ids: randomIds, log: (line: string) => void lines.push(line) };
  const network = new FaultyNetwork(timers);
  const book = new MemoryRegistry();
  const agents: Responder[] = [];
  book.set('raven', { publicKey: publicKeyOf(agentKey.privateKey) });

  function startHub(): MachineHub {
    const hub = createHub({
      ...shared,
      fleet: 'test',
      machine: 'home',
      key: hubKey,
      clock,
      book,
      welcome: () => welcome,
    });
    network.accept = hub.accept;
    return hub;
  }

  function startAgent(changes: Partial<PairOptions> = {}): Responder {
    const { callee, agentClock = clock, greeting } = { ...options, ...changes };
    const agent = createResponder({
      ...shared,
      joined: { fleet: 'test', machine: 'raven', hubKey: publicKeyOf(hubKey.privateKey) },
      key: agentKey,
      dial: network.dial,
      clock: agentClock,
      callee,
      greeting: () => ({ ...TEST_GREETING, bootId: agentClock.bootId, ...greeting }),
    });
    agents.push(agent);
    return agent;
  }

  /** Resolves once the hub has said so, and the callee has had its welcome. */
  async function nextSession(): Promise<void> {
    const caller = hub.caller('raven');
    await new Promise<void>((resolve) => caller.onStanding(() => caller.standing().kind === 'attached' && resolve()));
  }

  let hub = startHub();
  let responder = startAgent();
  await nextSession();
  return {
    get hub() {
      return hub;
    },
    get caller() {
      return hub.caller('raven');
    },
    get responder() {
      return responder;
    },
    network,
    book,
    lines,
    attached: async () => (hub.caller('raven').standing().kind === 'attached' ? undefined : nextSession()),
    startAgent,
    async restartAgent(callee = options.callee) {
      responder.close();
      await responder.ended;
      responder = startAgent({ callee });
      await nextSession();
    },
    restartHub() {
      hub.close();
      hub = startHub();
    },
    close() {
      for (const agent of agents) agent.close();
      hub.close();
    },
  };
}
