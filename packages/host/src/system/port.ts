import type { Directories } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { Runtime, RuntimeContext } from '../runtime/port.ts';

/** All that differs between Linux and Windows. It can be used before a host is open. */
export interface HostSystem {
  readonly platform: 'linux' | 'windows';
  /** A display name, such as `Windows 10.0.26100`. */
  describe(): string;
  /** Where a local server of this agent listens. `runtime` tells the agents of one machine apart. */
  socketPath(runtime: string, name: 'agent' | 'attendant'): string;
  /** Where an activation sends its presence. Without `activation`, returns the socket that all programs share. */
  presencePath(runtime: string, activation?: string): string;
  /** Creates the missing directories. Refuses if they are unusable, or if another user could modify them. */
  prepare(directories: Directories): Promise<Outcome<unknown>>;
  /** The absolute path of a program in PATH. */
  findProgram(name: string): string | null;
  drivers(context: RuntimeContext): Promise<Runtime>;
  /** Registers the agent to start at boot or logon, and starts it. Returns lines to show to the owner. */
  install(start: AgentStart): Promise<Outcome<readonly string[]>>;
  uninstall(name: string): Promise<Outcome<readonly string[]>>;
  /** Refused as `replaced-still-starts` unless each of these units or tasks is seen to be off or missing. */
  checkReplaced(names: readonly string[]): Promise<Outcome<{ readonly missing: readonly string[] }>>;
  /** The `doctor` checks for this system. `name` is `null` before the machine has joined. */
  checks(name: string | null): Promise<readonly AgentCheck[]>;
}

export interface AgentStart {
  /** `FLEET.MACHINE`, which no daemon or other agent on this system has. */
  readonly name: string;
  /** Node, the agent's folder, `run` and its options. */
  readonly argv: readonly [string, ...string[]];
  /** On Linux: a unit of the system, which needs root and no user's session. */
  readonly isSystem?: boolean;
}

/** A check of `idunn.doctor/v1`. */
export interface AgentCheck {
  readonly check: string;
  readonly verdict: 'good' | 'note' | 'bad';
  readonly detail: string;
  readonly remedy?: string;
}

/** The environment variables passed to `linuxSystem` and `windowsSystem`. */
export type SystemEnvironment = Readonly<Record<string, string | undefined>>;

/** The exit status of an agent that was replaced or removed. Whatever starts the agent must not start it again then. */
export const DISMISSED = 78;
