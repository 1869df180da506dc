import { entries, systemRetryable, userFinal } from './entry.ts';

export const revocationErrors = entries({
  'release-revoked': userFinal({
    reason: 'The build is revoked, so it may not start, get traffic or write.',
    remedy: 'Deploy a corrected commit, or roll back with --to. idunn release admit BUILD takes the revocation back.',
  }),
  'release-retired': userFinal({
    reason: 'The build is retired: it may go on running, but it is not deployed again.',
    remedy: 'Deploy another build, or allow this one again with idunn release admit BUILD --reason TEXT.',
  }),
  'source-revoked': userFinal({
    reason: 'A build of the same source tree and recipe is revoked.',
    remedy: 'Commit the fix and deploy that. idunn release admit BUILD takes the revocation back.',
  }),
  'release-in-use': userFinal({
    reason: 'A service serves the build.',
    remedy: 'Add --replace to promote another build first, or --stop to take the service down.',
  }),
  'release-unknown': userFinal({
    reason: 'This fleet has no such build, or the digits fit several.',
    remedy: 'Name a build from idunn release list.',
  }),
  'release-not-replaced': userFinal({
    reason: 'A service has no other build that can take over, so the build is not revoked.',
    remedy: 'Deploy a corrected build and revoke again, or revoke now with --stop.',
  }),
  'release-still-running': systemRetryable({
    reason: 'The build is not yet seen to be gone from every service.',
    remedy: 'Idunn goes on by itself. idunn release show BUILD says what each service waits on.',
  }),
});
