export type MachineStanding =
  | { readonly kind: 'attached'; readonly bootId: string }
  /** `sinceMs` is on the daemon's monotonic clock. It is never earlier than the time when the hub started listening. */
  | { readonly kind: 'silent'; readonly sinceMs: number; readonly invited?: true; readonly because?: string }
  /** `destroyed`: an operator declared that nothing runs there any more. */
  | { readonly kind: 'removed'; readonly destroyed: boolean };

/** The connection to the agent of another machine, or to the API server of a cluster. */
export interface MachineLink {
  standing(): MachineStanding;
  /** Calls the listener on each change and on each new session. Events may have been lost before a new session. */
  onStanding(listener: () => void): void;
  /**
   * Resolves when the agent has answered an empty call, which does not queue behind other calls. May throw
   * `MachineSilent`.
   */
  roundTrip(): Promise<void>;
}

/**
 * Thrown by any call to a machine that does not answer. As after a daemon crash, the call may or may not have taken
 * effect. So the caller reads the world again once the machine reconnects (I6, I10).
 */
export class MachineSilent extends Error {
  readonly machine: string;
  readonly isCluster: boolean;

  constructor(machine: string, kind: 'agent' | 'cluster' = 'agent') {
    super(`${machine} does not answer`);
    this.machine = machine;
    this.isCluster = kind === 'cluster';
  }
}

/** Rethrows `MachineSilent`. Use it in a `catch` that would otherwise turn a fault into a result. */
export function rethrowSilence(fault: unknown): void {
  if (fault instanceof MachineSilent) throw fault;
}
