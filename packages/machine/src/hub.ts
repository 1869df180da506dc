import { type Clock, type Ids, publicKeyOf, type SigningKey, type Timers } from '@idunn/kernel';
import { jsonOf } from '@idunn/release';
import type { Caller, DropReason, MachineRegistry, MachineWire, Welcome } from './connection.ts';
import { answerJoin } from './join.ts';
import {
  HANDSHAKE_MS,
  MAX_STRANGER_FRAME_BYTES,
  MAX_STRANGER_FRAMES,
  MAX_STRANGERS,
  STALL_MS,
  TICK_MS,
} from './limits.ts';
import { AgentLink } from './link.ts';
import {
  type AgentHello,
  type DismissalCode,
  type HubChallenge,
  type JoinFrame,
  messageOf,
  openingSchema,
  PROTOCOL,
} from './messages.ts';
import { hubSession, noDrops } from './session.ts';

export interface MachineHubOptions {
  readonly fleet: string;
  /** The name of the daemon's own machine. */
  readonly machine: string;
  readonly key: SigningKey;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
  readonly book: MachineRegistry;
  readonly welcome: () => Welcome;
  readonly log: (line: string) => void;
}

export interface MachineHub {
  readonly accept: (wire: MachineWire) => void;
  /** Always returns the same object for a given name. */
  caller(name: string): Caller;
  /** Call it after each change of the machine's entry that the hub did not make. */
  changed(name: string): void;
  /** When the machine last responded, on the monotonic clock. `null` if it never responded to this hub. */
  heardAtMs(name: string): number | null;
  readonly dropped: Readonly<Record<DropReason, number>>;
  /** Pending calls throw `MachineSilent`. The agents still execute them. */
  close(): void;
}

/** The daemon's end of the connections to all agents. */
export function createHub(options: MachineHubOptions): MachineHub {
  const { fleet, machine, key, clock, timers, ids, book, log } = options;
  const publicKey = publicKeyOf(key.privateKey);
  const links = new Map<string, AgentLink>();
  /** The connections that have no session, each with the time at which it began to wait. */
  const strangers = new Map<MachineWire, number>();
  const dropped = noDrops();
  const startedAtMs = clock.monotonicMs();
  const wasKnown = new Set(book.entries().map(({ name }) => name));
  let tickedAtMs = startedAtMs;
  let stalledBeforeMs = 0;
  let isClosed = false;
  let withdraw = timers.after(TICK_MS, tick);

  const stalledMs = (): number => stalledBeforeMs + Math.max(0, clock.monotonicMs() - tickedAtMs - STALL_MS);
  const listenedMs = (): number => Math.min(clock.monotonicMs(), tickedAtMs + STALL_MS) - stalledBeforeMs;

  function tick(): void {
    stalledBeforeMs = stalledMs();
    tickedAtMs = clock.monotonicMs();
    withdraw = timers.after(TICK_MS, tick);
    const nowMs = listenedMs();
    for (const [wire, sinceMs] of strangers) if (nowMs - sinceMs >= HANDSHAKE_MS) turnAway(wire);
    for (const link of links.values()) link.tick(nowMs);
  }

  function linkOf(name: string): AgentLink {
    const link =
      links.get(name) ??
      new AgentLink(name, { ...options, listenedMs, stalledMs }, wasKnown.has(name) ? startedAtMs : listenedMs());
    links.set(name, link);
    return link;
  }

  function turnAway(wire: MachineWire): void {
    strangers.delete(wire);
    wire.close();
  }

  function addStranger(wire: MachineWire): void {
    if (!strangers.has(wire)) strangers.set(wire, listenedMs());
    const [oldest = wire] = strangers.keys();
    if (strangers.size > MAX_STRANGERS) turnAway(oldest);
  }

  async function join(wire: MachineWire, challenge: HubChallenge, frame: JoinFrame): Promise<void> {
    try {
      const answer = await answerJoin(options, challenge, frame);
      if (answer.kind === 'joined') {
        log(`${answer.machine} has joined.`);
        linkOf(answer.machine).changed();
      }
      wire.send(JSON.stringify(answer));
    } catch (error) {
      log(`A join failed: ${messageOf(error)}`);
      turnAway(wire);
    }
  }

  function greet(wire: MachineWire, challenge: HubChallenge, hello: AgentHello, challengedAtMs: number): WireListener {
    const session = hubSession({ wire, key, challenge, hello, timers, dropped });
    let link: AgentLink | undefined;
    const dismiss = (code: DismissalCode): void => {
      session.send({ kind: 'dismissal', code });
      // Let the agent close the connection. Closing it here could drop the dismissal before it arrives.
      addStranger(wire);
    };
    return {
      closed: () => link?.lose(session),
      message(text) {
        const message = session.read(text);
        if (message === null) return;
        if (message.kind !== 'greeting') return link?.take(session, message);
        if (link !== undefined || !strangers.has(wire)) return;
        if (book.entry(hello.machine)?.publicKey !== hello.publicKey) return dismiss('agent-not-enrolled');
        strangers.delete(wire);
        link = linkOf(hello.machine);
        link.arrive({ session, publicKey: hello.publicKey, arrival: message, challengedAtMs, dismiss });
      },
    };
  }

  function accept(wire: MachineWire): void {
    if (isClosed) return wire.close();
    const nonce = ids.fresh('nonce');
    const challenge = { kind: 'challenge', protocol: PROTOCOL, fleet, machine, publicKey, nonce } as const;
    const challengedAtMs = clock.monotonicMs();
    let next: WireListener | undefined;
    let frames = 0;
    addStranger(wire);
    wire.listen({
      message(text) {
        if (strangers.has(wire)) frames += text.length > MAX_STRANGER_FRAME_BYTES ? Number.POSITIVE_INFINITY : 1;
        if (frames > MAX_STRANGER_FRAMES) return turnAway(wire);
        if (next !== undefined) return next.message(text);
        const opening = openingSchema.safeParse(jsonOf(text)).data;
        if (opening === undefined) dropped.malformed += 1;
        else if (opening.kind === 'hello') next = greet(wire, challenge, opening, challengedAtMs);
        else {
          next = { message() {}, closed() {} };
          void join(wire, challenge, opening);
        }
      },
      closed() {
        strangers.delete(wire);
        next?.closed();
      },
    });
    wire.send(JSON.stringify(challenge));
  }

  return {
    accept,
    caller: (name) => linkOf(name).caller,
    changed: (name) => linkOf(name).changed(),
    heardAtMs: (name) => links.get(name)?.heardAtMs ?? null,
    dropped,
    close() {
      isClosed = true;
      withdraw();
      for (const wire of strangers.keys()) turnAway(wire);
      for (const link of links.values()) link.close();
    },
  };
}

type WireListener = Parameters<MachineWire['listen']>[0];
