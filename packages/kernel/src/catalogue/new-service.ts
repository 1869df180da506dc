import { entries, userFinal, userRetryable } from './entry.ts';

export const newServiceErrors = entries({
  'target-name-taken': userFinal({
    reason: 'The fleet has a service, a binding file or a state directory of this name.',
    remedy: 'Choose another name.',
  }),
  'service-program-missing': userFinal({
    reason: 'The service needs a program that the daemon does not find, or that the page does not grant.',
    remedy: 'Install it on the daemon’s PATH and check again, or write the binding with idunn init.',
  }),
  'catalogue-unavailable': userRetryable({
    reason: 'A catalogue of apps could not be fetched, and Idunn has no earlier list of it.',
    remedy: 'Check that the server reaches the catalogue, and check [catalogue] in fleet.toml.',
  }),
  'app-unknown': userFinal({
    reason: 'The last fetched lists of the catalogues have no app of this name.',
    remedy: 'Run idunn catalogue search --refresh to see the apps.',
  }),
  'template-conflict': userFinal({
    reason: 'The new template changes lines of the compose file that you have edited too.',
    remedy: 'In the merged file, keep one version of each marked part, and delete the markers.',
  }),
  'service-draft-changed': userFinal({
    reason: 'The repository or the machine has changed since the draft was shown.',
    remedy: 'Check again, and read the new draft.',
  }),
});
