import type { Client, FleetDirectories, Located } from '@idunn/client';

/** The user, the clock and the terminal of the process. Tests bring their own. */
export interface InstallEnvironment {
  readonly directory: string;
  readonly home: string;
  /** Who runs the command. */
  readonly user: { readonly name: string; readonly uid: number };
  /** Whether we run as root, which has default directories of its own. */
  readonly root: boolean;
  variable(name: string): string | undefined;
  readonly err: { write(text: string): void; readonly terminal: boolean };
  nowMs(): number;
  /** Calls `fire` once after `delayMs` unless the returned function is called first. */
  after(delayMs: number, fire: () => void): () => void;
  /** Calls `fire` when the person interrupts (Ctrl-C) or the program is asked to end. */
  onInterrupt(fire: () => void): () => void;
  /** An id that nobody has used; later ones are greater as text, which keeps the newest receipts. */
  freshId(prefix: string): string;
}

/** A fleet on this machine, and a client of its daemon. */
export interface InstallContext {
  readonly environment: InstallEnvironment;
  readonly json: boolean;
  readonly located: Located;
  readonly directories: FleetDirectories;
  readonly client: Client;
}
