import { entries, SYSTEM_RETRYABLE, USER_FINAL, USER_RETRYABLE } from './entry.ts';

export const adoptErrors = entries({
  'adopt-unit-unknown': {
    reason: 'The service manager has no such unit.',
    remedy: 'Find its name with systemctl list-units --type=service. Add --user for a unit of your own user.',
    ...USER_FINAL,
  },
  'adopt-unit-inactive': {
    reason: 'The unit does not run, so its command, port and databases cannot be read.',
    remedy: 'Start it with systemctl start, and run idunn adopt again.',
    ...USER_FINAL,
  },
  'adopt-unsupported': {
    reason: 'The unit does something that Idunn cannot take over.',
    remedy: 'Change what the refusal names, restart the unit, and run idunn adopt again.',
    ...USER_FINAL,
  },
  'adopt-not-permitted': {
    reason: 'This user or the daemon may not control the unit or write beside its data.',
    remedy: 'Adopt a system unit as root into a fleet of root, and a unit of your own user with --user.',
    ...USER_FINAL,
  },
  'adopt-state-unclear': {
    reason: 'The data of the unit and the stores of the recipe do not correspond.',
    remedy: 'Say where each store lies now with --store ID=PATH.',
    ...USER_FINAL,
  },
  'adopt-state-fixed': {
    reason: 'Under Idunn the program would go on using the files of the unit.',
    remedy: 'Let it take the path of its data from a variable or an argument, and bind that to a {state-path:ID} slot.',
    ...USER_FINAL,
  },
  'adopt-state-in-use': {
    reason: 'A process outside the unit has its data open, and would go on with a stale copy.',
    remedy: 'End that process, or stop and disable its unit. A worker can run as a [[process]] of the recipe.',
    ...USER_RETRYABLE,
  },
  'adopt-target-busy': {
    reason: 'The target runs, is frozen, or has an open adoption.',
    remedy: 'See idunn status. Choose another name with --target, or take the target down first.',
    ...USER_RETRYABLE,
  },
  'adopt-not-open': {
    reason: 'The unit has no adoption that can be finished or taken back.',
    remedy: 'Begin or continue one with idunn adopt UNIT.',
    ...USER_FINAL,
  },
  'adopt-interrupted': {
    reason: 'An adoption was left in the middle, so the service may be down.',
    remedy: 'Run the same idunn adopt again to go on, or add --back to return to the unit.',
    ...SYSTEM_RETRYABLE,
  },
  'adopt-step-failed': {
    reason: 'A step of the adoption failed.',
    remedy: 'Remove the cause, and run the same idunn adopt again.',
    ...SYSTEM_RETRYABLE,
  },
});
