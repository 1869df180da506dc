import type { Client, FleetDirectories, Located } from '@idunn/client';

/** The user, the clock and the terminal of the process. Tests bring their own. */
export interface InstallEnvironment {
  readonly directory: string;
  readonly home: string;
  /** Who runs the command. */
  readonly user: { readonly name: string; readonly uid: number };
  /** Whether the command runs as root, which has its own default directories. */
  readonly root: boolean;
  variable(name: string): string | undefined;
  readonly err: { write(text: string): void; readonly terminal: boolean };
  nowMs(): number;
  /** Calls `fire` once after `delayMs` unless the returned function is called first. */
  after(delayMs: number, fire: () => void): () => void;
  /** Calls `fire` on Ctrl-C or SIGTERM. */
  onInterrupt(fire: () => void): () => void;
  /** An unused id. Later ids sort higher as text, so the newest receipts are the ones kept. */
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
