import type { Requester } from '@idunn/authority';
import type { FleetEnding, Removal } from '@idunn/client';
import type { Outcome } from '@idunn/kernel';

export interface EndingParts {
  /** What a removal would leave, or why it would be refused. */
  removal(asked: { readonly target: string; readonly deleteState: boolean }): Promise<Outcome<Removal>>;
  /** Stops the observer, the helpers and then this daemon. Refused unless every target is down, or is removed. */
  endFleet(removed: boolean, by: Requester): Promise<Outcome<FleetEnding>>;
  isEnding(): boolean;
  /** Whether a command was accepted under this operation id. */
  isRepeat(operationId: string): Promise<boolean>;
}
