import type { EngineApi } from '@idunn/authority';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import type { MoveStep, ServiceMoveRecord } from './record.ts';

export interface ServiceMoveDeps {
  readonly context: DaemonContext;
  readonly drivers: Drivers;
  readonly engine: EngineApi;
}

/** What the code of one step gets: the move, the step and the daemon's dependencies. */
export interface MoveWork extends ServiceMoveDeps {
  readonly move: ServiceMoveRecord;
  readonly step: MoveStep;
  /** Aborts when the daemon stops. */
  readonly signal: AbortSignal;
  readonly progress: (text: string | null) => void;
}

/** The key to which another machine seals a secret for this one. */
export const publicKeyOf = ({ context }: Pick<ServiceMoveDeps, 'context'>, machine: string): string =>
  context.machines.entry(machine)?.publicKey ?? context.authority.record.publicKey;
