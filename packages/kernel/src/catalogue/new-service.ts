import { entries, userFinal } from './entry.ts';

export const newServiceErrors = entries({
  'target-name-taken': userFinal({
    reason: 'The fleet has a service, a binding file or a state directory of this name.',
    remedy: 'Choose another name.',
  }),
  'service-program-missing': userFinal({
    reason: 'The service needs a program that the daemon does not find, or that the page does not grant.',
    remedy: 'Install it on the daemon’s PATH and check again, or write the binding with idunn init.',
  }),
  'service-draft-changed': userFinal({
    reason: 'The repository or the machine has changed since the draft was shown.',
    remedy: 'Check again, and read the new draft.',
  }),
});
