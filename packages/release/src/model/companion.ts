import type { LaunchContract, LaunchProgram, LaunchValue } from './plan.ts';

/** A further process that runs beside the main one for as long as the activation, such as a worker. */
export interface Companion {
  readonly name: string;
  readonly program: LaunchProgram;
  /** What a start script turns into by `exec`. */
  readonly becomes?: LaunchProgram;
  readonly args: readonly LaunchValue[];
  /** It counts as started once it has run this long, in milliseconds. */
  readonly settleMs: number;
  /** Whether a rehearsal starts it too. */
  readonly rehearsed: boolean;
  readonly onExit: 'restart-process' | 'restart-target';
}

/** The contract of one companion or job: its own program and arguments, and everything else of the main process. */
export function companionLaunch(
  launch: LaunchContract,
  { program, becomes, args }: Pick<Companion, 'program' | 'becomes' | 'args'>,
): LaunchContract {
  const { becomes: _becomes, companions: _companions, jobs: _jobs, ...shared } = launch;
  return { ...shared, program, ...(becomes === undefined ? {} : { becomes }), args };
}

/** How long the slowest of them takes to count as started, in milliseconds. */
export const longestSettleMs = (companions: readonly Pick<Companion, 'settleMs'>[] = []): number =>
  Math.max(0, ...companions.map(({ settleMs }) => settleMs));
