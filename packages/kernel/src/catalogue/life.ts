import { entries, SYSTEM_RETRYABLE, USER_FINAL } from './entry.ts';

export const lifeErrors = entries({
  'release-revoked': {
    reason: 'The build is revoked, so it gets no launch, no traffic and no lease.',
    remedy: 'Deploy a mended commit, or roll back with --to. idunn release admit BUILD takes the revocation back.',
    ...USER_FINAL,
  },
  'release-retired': {
    reason: 'The build is retired: it may go on running, but it is not deployed again.',
    remedy: 'Deploy another build, or allow this one again with idunn release admit BUILD --reason TEXT.',
    ...USER_FINAL,
  },
  'source-revoked': {
    reason: 'A build of the same source tree and recipe is revoked.',
    remedy: 'Commit the mend and deploy that. idunn release admit BUILD takes the revocation back.',
    ...USER_FINAL,
  },
  'release-in-use': {
    reason: 'A target serves the build.',
    remedy: 'Add --replace to promote another build first, or --stop to take the target down.',
    ...USER_FINAL,
  },
  'release-unknown': {
    reason: 'This fleet has no such build, or the digits fit several.',
    remedy: 'Name a build from idunn release list.',
    ...USER_FINAL,
  },
  'release-not-replaced': {
    reason: 'A target has no other build that can take over, so the build is not revoked.',
    remedy: 'Deploy a mended build and revoke again, or revoke now with --stop.',
    ...USER_FINAL,
  },
  'release-still-running': {
    reason: 'The build is not yet seen to be gone from every target.',
    remedy: 'Idunn goes on by itself. idunn release show BUILD says what each target waits on.',
    ...SYSTEM_RETRYABLE,
  },
});
