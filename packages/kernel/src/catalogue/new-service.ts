import { entries, USER_FINAL } from './entry.ts';

export const newServiceErrors = entries({
  'target-name-taken': {
    reason: 'The fleet has a target, a binding file or a state directory of this name.',
    remedy: 'Choose another name.',
    ...USER_FINAL,
  },
  'service-program-missing': {
    reason: 'The service needs a program that the daemon does not find, or that the page does not grant.',
    remedy: 'Install it on the daemon’s PATH and look again, or write the binding with idunn init.',
    ...USER_FINAL,
  },
  'service-draft-changed': {
    reason: 'The repository or the machine has changed since the draft was shown.',
    remedy: 'Look again, and read the new draft.',
    ...USER_FINAL,
  },
});
