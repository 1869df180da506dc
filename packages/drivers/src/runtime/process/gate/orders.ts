import type { Forward } from '../../supervisor/start-request.ts';

/** The launcher's instructions. They are written before the ticket and read once at its start. */
export interface GateOrders {
  readonly schema: 'idunn.gate-orders/v1';
  readonly activation: string;
  readonly stateId: string;
  /** Where the launcher listens for its grant. */
  readonly socket: string;
  /** Created exclusively by the launcher before it becomes the program: a gate opens once (I1). A task has none. */
  readonly opened?: string;
  /** The lease file, whose row the launcher checks before it opens the gate. With `null` it does not wait. */
  readonly lease: string | null;
  /** In a container: the fifo that takes the output. */
  readonly log?: string;
  /** In a container, for an operator's command: the paths of its input, output and errors. */
  readonly streams?: readonly [string, string, string];
  /** For a container with a fixed port: the command of the port relay, which the launcher starts. */
  readonly portRelay?: readonly [string, ...string[]];
  /** The command of the relay to the database and the links. The launcher waits until it listens. */
  readonly databaseRelay?: readonly [string, ...string[]];
  /** The relay reads its forwards from these orders, because a password must not appear in an argument. */
  readonly forwards?: readonly Forward[];
  /** The command of the probe server, which reads the other fields of this object itself. */
  readonly probe?: { readonly server: readonly [string, ...string[]] };
  /** The program's command, preceded by any wrapper that sets limits. */
  readonly argv: readonly [string, ...string[]];
  readonly environment: Readonly<Record<string, string>>;
}

/** The launcher's record of the grant that it took. */
export interface GateOpened {
  readonly schema: 'idunn.gate-opened/v1';
  readonly activation: string;
  readonly epoch: number;
}

/** One line on the gate's socket. */
export interface GateGrant {
  readonly activation: string;
  readonly epoch: number;
}

/** The launcher's reply to a refused grant. An accepted grant just closes the connection. */
export interface GateRefusal {
  readonly because: string;
}

/** Where a container with several users has a copy of its secrets' files, which each of them can read. */
export const SECRETS_INSIDE = '/.idunn/secrets';

/** Longest line on the socket, in bytes. */
export const GATE_LINE_LIMIT_BYTES = 4_096;
