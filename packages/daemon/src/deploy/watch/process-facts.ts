/** How one container or process is doing. */
export interface ProcessFacts {
  /** Tells apart the containers of one service. */
  readonly id: string;
  /** The name of its service in the compose file, or of its process in the recipe. Its logs have that name. */
  readonly name: string;
  readonly noun: 'container' | 'process';
  readonly isRunning: boolean;
  /** The engine is restarting the service, which may take long, as after a reboot. */
  readonly isRestarting?: boolean;
  /** Rises with each exit, unless somebody has stopped it. It may fall, as when a container is replaced. */
  readonly exits: number;
  /** It has exited in a way that cannot be by design. A container may exit with 0 by design. */
  readonly hasFailed: boolean;
  /** How it has exited, as the end of a sentence, if that is known. */
  readonly how: string | null;
  /** When it last started or exited. For a process that is an estimate. */
  readonly sinceMs: number;
}
