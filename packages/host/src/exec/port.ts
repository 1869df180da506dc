import type { ExecOrders, RunningExec } from '@idunn/drivers';
import type { Outcome } from '@idunn/kernel';

export type { ExecCause, ExecEnd, ExecOrders, RunningExec } from '@idunn/drivers';

/** Runs an operator's command beside a program. */
export interface ExecPort {
  /** The command ends with its activation and with the daemon. The caller must read both of its outputs. */
  start(orders: ExecOrders): Promise<Outcome<RunningExec>>;
}
