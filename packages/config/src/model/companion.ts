import type { Companion, LaunchContract } from './plan.ts';

/**
 * The launch contract of one companion or job: its own program and arguments, with everything else from the main
 * process.
 */
export function companionLaunch(
  launch: LaunchContract,
  { program, becomes, args }: Pick<Companion, 'program' | 'becomes' | 'args'>,
): LaunchContract {
  const { becomes: _becomes, companions: _companions, jobs: _jobs, ...shared } = launch;
  return { ...shared, program, ...(becomes === undefined ? {} : { becomes }), args };
}

/** The names of a launch's companions and jobs. */
export const joinedNames = ({ companions = [], jobs = [] }: LaunchContract): readonly string[] => [
  ...companions.map(({ name }) => name),
  ...jobs.map(({ id }) => id),
];

/** The longest time that any companion needs to count as started, in milliseconds. */
export const longestSettleMs = (companions: readonly Pick<Companion, 'settleMs'>[] = []): number =>
  Math.max(0, ...companions.map(({ settleMs }) => settleMs));
