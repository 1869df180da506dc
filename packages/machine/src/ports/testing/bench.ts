import type { TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { ChannelEvent, WorkloadEvent, WorkloadHandle } from '@idunn/authority';
import { type Clock, ok, seen, unknown } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import type { Presence } from '@idunn/readiness';
import { sampleWorkload } from '@idunn/readiness/testing';
import { agentPortsOf, type SomePorts } from '../../testing/carry.ts';
import { connectedPair } from '../../testing/pair.ts';
import { readsOf } from '../calls.ts';
import { remotePorts } from '../remote-ports.ts';
import { type ServeOptions, servePorts } from '../serve-ports.ts';

export const game = sampleWorkload({ target: 'game' });
export const { activation } = game.activation;
export const handle = {
  version: 1,
  driver: 'process',
  target: 'game',
  activation,
  identity: game.observed.identity,
} as WorkloadHandle;

/** The agent's clock is this far ahead of the daemon's. */
export const AHEAD_MS = 7_000_000;

/** The drivers of one run of an agent, around one program. */
function driversOf(program: { lives: boolean }, clock: Clock, more: SomePorts) {
  const ofWorkload: ((event: WorkloadEvent) => void)[] = [];
  const ofChannel: ((event: ChannelEvent) => void)[] = [];
  const tell = (event: ChannelEvent): void => {
    for (const listener of ofChannel) listener(event);
  };
  const died = (target: string): void => {
    for (const listener of ofWorkload) listener({ kind: 'died', target, activation });
  };
  let heard: { presence: Presence; atMs: number } | null = null;
  let isOpen = false;
  const closed = { ok: false, refusal: { code: 'channel-closed', reason: '', remedy: '' } } as const;
  const ports = agentPortsOf({
    ...more,
    workload: {
      subscribe: (listener) => void ofWorkload.push(listener),
      watch: () => (program.lives ? undefined : died('game')),
      ...more.workload,
    },
    channel: {
      subscribe: (listener) => void ofChannel.push(listener),
      async open() {
        isOpen = program.lives;
        return isOpen ? ok('open') : closed;
      },
      grant: async () => (isOpen ? ok('delivered') : closed),
      presence: () =>
        heard === null
          ? unknown('closed')
          : seen({ presence: heard.presence, ageMs: clock.monotonicMs() - heard.atMs }),
      ...more.channel,
    },
  });
  function say(sequence: number): void {
    heard = { presence: game.says(sequence), atMs: clock.monotonicMs() };
    tell({ kind: 'presence', target: 'game', activation, presence: heard.presence });
  }
  return { ports, tell, died, say };
}

/** Remote ports, hub, responder and served ports in fake time. Only `game` is on the machine. */
export async function bench(
  t: TestContext,
  more: SomePorts = {},
  { authorize, presenceSocket }: Pick<ServeOptions, 'authorize'> & { readonly presenceSocket?: string } = {},
) {
  const time = new FakeTime();
  const { clock } = time;
  const agentClock = { ...clock, monotonicMs: () => clock.monotonicMs() + AHEAD_MS };
  const program = { lives: true };
  function agent() {
    const drivers = driversOf(program, agentClock, more);
    return {
      ...drivers,
      served: servePorts(drivers.ports, { clock: agentClock, timers: time, ...(authorize && { authorize }) }),
    };
  }
  const first = agent();
  const greeting = { reads: readsOf(first.ports) };
  const pair = await connectedPair({ callee: first.served, clock, agentClock, timers: time, greeting });
  const options = { machine: 'raven', clock, timers: time, isHere: (one: string) => one === 'game', log: () => {} };
  const remote = remotePorts(pair.caller, { ...options, ...(presenceSocket && { presenceSocket }) });
  t.after(() => {
    for (const end of [remote, pair, first.served]) end.close();
  });
  const events: (ChannelEvent | WorkloadEvent)[] = [];
  for (const port of [remote.workload, remote.channel]) port.subscribe((event) => void events.push(event));
  async function pass(spanMs: number): Promise<void> {
    await setImmediate();
    for (let leftMs = spanMs; leftMs > 0; leftMs -= 250) {
      time.pass(Math.min(250, leftMs));
      await setImmediate();
    }
  }
  const restartAgent = () => pair.restartAgent(agent().served);
  return { ...first, clock, agentClock, pair, remote, program, events, pass, restartAgent };
}
