import { entries, SYSTEM_FINAL, SYSTEM_RETRYABLE, USER_FINAL, USER_RETRYABLE } from './entry.ts';

export const readinessErrors = entries({
  'release-not-of-plan': {
    reason: 'A sealed release does not belong to the plan that it is to run under.',
    remedy: 'Run idunn up again, so that the release is sealed from its own plan.',
    ...SYSTEM_FINAL,
  },
  'expected-not-publishable': {
    reason: 'A value in the plan is not in a form that may be published.',
    remedy: 'Correct the named fields in the recipe or binding, and run idunn up again.',
    ...USER_FINAL,
  },
  'presence-replayed': {
    reason: 'A presence came with a sequence that was accepted before.',
    remedy: 'Make the program raise the sequence with every presence; idunn logs shows what it sent.',
    ...USER_FINAL,
  },
  'presence-epoch-fell': {
    reason: 'A presence named a lower lease epoch than an earlier one of the same activation.',
    remedy: 'Make the program name only the epoch that it was granted last; idunn status shows the lease.',
    ...USER_FINAL,
  },
  'observer-unreachable': {
    reason: 'The observer cannot be reached, or did not answer in time.',
    remedy:
      'Run idunn status to check the observer. If it exited, Idunn restarts it; if it hangs, run idunn restart ' +
      'observer. Waiting work then resumes.',
    ...SYSTEM_RETRYABLE,
  },
  'observer-busy': {
    reason: 'Too many requests wait for the observer.',
    remedy: 'Wait until idunn status shows fewer transactions under way, and try again.',
    ...SYSTEM_RETRYABLE,
  },
  'observer-refused': {
    reason: 'The observer refused a request of the authority.',
    remedy: 'Run idunn logs on the observer to see the request that it refused.',
    ...SYSTEM_FINAL,
  },
  'observer-not-built': {
    reason: 'The observer’s installation is incomplete.',
    remedy: 'Install Idunn again, or run npm run build in a checkout of it.',
    ...SYSTEM_FINAL,
  },
  'observer-word-dropped': {
    reason: 'A message on the observer link did not belong to this connection.',
    remedy: 'Run idunn doctor to make sure that one observer, with its own key, serves this fleet.',
    ...SYSTEM_FINAL,
  },
  'request-replayed': {
    reason: 'A request of the authority came with a sequence that was taken before.',
    remedy: 'Run idunn doctor to make sure that only one daemon speaks for this fleet.',
    ...SYSTEM_FINAL,
  },
  'anchor-missing': {
    reason: 'The observer has no trust anchor for the signer that an Expected names.',
    remedy: 'Run idunn key create on the target to enrol its signer, and run idunn up again.',
    ...USER_FINAL,
  },
  'anchor-malformed': {
    reason: 'A trust anchor names a key under an id that is not its own.',
    remedy: 'Compare the id with that of idunn key show, and correct the record that differs.',
    ...USER_FINAL,
  },
  'expected-key-mismatch': {
    reason: 'An Expected was published under a key that is not its own digest.',
    remedy: 'Run idunn up again, so that the incarnation is published under its own key.',
    ...SYSTEM_FINAL,
  },
  'expected-foreign': {
    reason: 'An Expected names a fleet that is not the observer’s.',
    remedy: 'Correct the fleet in fleet.toml, and run idunn up again.',
    ...USER_FINAL,
  },
  'expected-unknown': {
    reason: 'The observer holds no Expected under this incarnation.',
    remedy: 'Run idunn up again, so that the incarnation is published before its activation.',
    ...SYSTEM_FINAL,
  },
  'expected-too-many': {
    reason: 'The observer has reached its limit of incarnations.',
    remedy: 'Move some of the targets to a fleet of their own, which has an observer of its own.',
    ...USER_RETRYABLE,
  },
  'activation-not-current': {
    reason: 'The activation to demote is not the current one.',
    remedy: 'Run idunn inspect on the target to see the activation that is current.',
    ...SYSTEM_FINAL,
  },
  'activation-past': {
    reason: 'An activation that was demoted can never be current again.',
    remedy: 'Run idunn up on the target with a new commit, so that a new activation is created.',
    ...SYSTEM_FINAL,
  },
});
