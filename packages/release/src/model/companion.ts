import type { Companion, LaunchContract } from './plan.ts';

/** The contract of one companion or job: its own program and arguments, and everything else of the main process. */
export function companionLaunch(
  launch: LaunchContract,
  { program, becomes, args }: Pick<Companion, 'program' | 'becomes' | 'args'>,
): LaunchContract {
  const { becomes: _becomes, companions: _companions, jobs: _jobs, ...shared } = launch;
  return { ...shared, program, ...(becomes === undefined ? {} : { becomes }), args };
}

/** The names of its companions and jobs. */
export const joinedNames = ({ companions = [], jobs = [] }: LaunchContract): readonly string[] => [
  ...companions.map(({ name }) => name),
  ...jobs.map(({ id }) => id),
];

/** How long the slowest of them takes to count as started, in milliseconds. */
export const longestSettleMs = (companions: readonly Pick<Companion, 'settleMs'>[] = []): number =>
  Math.max(0, ...companions.map(({ settleMs }) => settleMs));
