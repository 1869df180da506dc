import type { MachineLink, WorkloadCapabilities } from '@idunn/authority';
import type { Json, Moment, Outcome } from '@idunn/kernel';

/** One way for text between hub and agent: a WebSocket, or the simulator's. */
export interface MachineWire {
  send(text: string): void;
  /** Bytes that `send` took and that have not left yet. */
  readonly backlog: number;
  listen(on: { message(text: string): void; closed(): void }): void;
  /** Drops what has not left. `closed` follows, as it does when the other end closes. */
  close(): void;
}

/** What an agent says of itself at the start of each session. */
export interface Greeting {
  readonly version: string;
  readonly platform: 'linux' | 'windows';
  /** For people: `Windows 10.0.26100`. */
  readonly system: string;
  readonly bootId: string;
  /** Hardware addresses, by which a copy of the agent's folder is told from the machine itself. */
  readonly cards: readonly string[];
  /** The schemas and calls that it reads. */
  readonly reads: readonly string[];
  readonly capabilities: WorkloadCapabilities;
}

/** What the hub answers. */
export interface Welcome {
  readonly observer: { readonly keyId: string; readonly publicKey: string };
}

export interface PortCall {
  /** `PORT.METHOD` */
  readonly method: string;
  readonly args: readonly Json[];
}

export interface CallDeps {
  readonly signal: AbortSignal;
  readonly progress: (note: Json) => void;
}

/** The hub's end of the connection to one machine. It outlives each session. */
export interface Caller extends Omit<MachineLink, 'roundTrip'> {
  /**
   * Throws `MachineSilent` at once while the machine is silent, and when it turns silent. Over a shorter loss the hub
   * asks again under the same request id. `bulk`: its answer gives way to all other messages.
   */
  call(call: PortCall, deps?: Partial<CallDeps> & { readonly bulk?: true }): Promise<Json>;
  /** The events of the current session, in order. */
  subscribe(listener: (event: Json) => void): void;
  /** A moment of the agent's monotonic clock on the daemon's. */
  toOwnMs(agentMs: number): number;
  /** The last one, also from before this daemon; `null` before the machine has joined. */
  greeting(): Greeting | null;
}

/** The agent's end: what carries out the calls. */
export interface Callee {
  /** `signal` is aborted when the caller's is, never by a lost connection. A throw reaches the caller as an error. */
  answer(call: PortCall, deps: CallDeps): Promise<Json>;
  /** A session has begun, and no call of it has come yet. `tell` drops events once that session has ended. */
  attached(welcome: Welcome, tell: (event: Json) => void): void;
  detached(): void;
}

/** What the hub keeps of a join code. It stays after its use, so that a refusal can say why. */
export interface JoinInvitation {
  /** A digest of the code. Whoever has it can join, so it is never shown. */
  readonly secret: string;
  readonly made: Moment;
  /** The public key that joined with it. */
  readonly usedBy: string | null;
}

export interface MachineEntry {
  readonly name: string;
  readonly invitation: JoinInvitation | null;
  /** Raw Ed25519 in base64; `null` before the machine has joined. It stays after a removal. */
  readonly publicKey: string | null;
  readonly greeting: Greeting | null;
  /** A removal ends the invitation. With a new one, only the same agent on the same machine can join. */
  readonly removed: { readonly destroyed: boolean } | null;
}

/** What the hub remembers across restarts. The reads are served from a local copy. */
export interface MachineRegistry {
  entry(name: string): MachineEntry | null;
  entries(): readonly MachineEntry[];
  /**
   * One durable commit that sets `publicKey`, `invitation.usedBy` and `greeting`, and clears `removed`. `false`, and no
   * change, unless the machine's invitation is unused and has this secret.
   */
  enrol(name: string, joined: { secret: string; publicKey: string; greeting: Greeting }): Promise<boolean>;
  /** Called only when the greeting differs from the entry's. */
  greeted(name: string, greeting: Greeting): Promise<void>;
}

export type DropReason = 'malformed' | 'unsigned' | 'other-session' | 'out-of-order';

/** One attempt to reach the hub. It ends at once when `signal` is aborted. */
export type DialHub = (signal: AbortSignal) => Promise<Outcome<MachineWire>>;

/** What an agent keeps of its join. */
export interface JoinedHub {
  readonly fleet: string;
  /** The agent's own name in the fleet. */
  readonly machine: string;
  /** Raw Ed25519 in base64. */
  readonly hubKey: string;
}
