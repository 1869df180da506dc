import { entries, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const adoptErrors = entries({
  'adopt-unit-unknown': userFinal({
    reason: 'The service manager has no such unit.',
    remedy: 'Find its name with systemctl list-units --type=service. Add --user for a unit of your own user.',
  }),
  'adopt-unit-inactive': userFinal({
    reason: 'The unit does not run, so its command, port and databases cannot be read.',
    remedy: 'Start it with systemctl start, and run idunn adopt again.',
  }),
  'adopt-unsupported': userFinal({
    reason: 'The unit does something that Idunn cannot take over.',
    remedy: 'Change what the refusal names, restart the unit, and run idunn adopt again.',
  }),
  'adopt-not-permitted': userFinal({
    reason: 'This user or the daemon may not control the unit or write beside its data.',
    remedy: 'Adopt a system unit as root into a fleet of root, and a unit of your own user with --user.',
  }),
  'adopt-state-unclear': userFinal({
    reason: 'The data of the unit and the stores of the recipe do not correspond.',
    remedy: 'Say where each store lies now with --store ID=PATH.',
  }),
  'adopt-state-fixed': userFinal({
    reason: 'Under Idunn the program would go on using the files of the unit.',
    remedy: 'Let it take the path of its data from a variable or an argument, and bind that to a {state-path:ID} slot.',
  }),
  'adopt-state-in-use': userRetryable({
    reason: 'A process outside the unit has its data open, and would go on with a stale copy.',
    remedy: 'End that process, or stop and disable its unit. A worker can run as a [[process]] of the recipe.',
  }),
  'adopt-target-busy': userRetryable({
    reason: 'The service runs, is frozen, or has an open adoption.',
    remedy: 'See idunn status. Choose another name with --target, or take the service down first.',
  }),
  'adopt-not-open': userFinal({
    reason: 'The unit has no adoption that can be finished or taken back.',
    remedy: 'Begin or continue one with idunn adopt UNIT.',
  }),
  'adopt-interrupted': systemRetryable({
    reason: 'An adoption was left in the middle, so the service may be down.',
    remedy: 'Run the same idunn adopt again to go on, or add --back to return to the unit.',
  }),
  'adopt-step-failed': systemRetryable({
    reason: 'A step of the adoption failed.',
    remedy: 'Remove the cause, and run the same idunn adopt again.',
  }),
});
