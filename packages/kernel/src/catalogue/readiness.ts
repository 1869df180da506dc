import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const readinessErrors = entries({
  'release-not-of-plan': systemFinal({
    reason: 'A sealed release does not belong to the plan that it is to run under.',
    remedy: 'Run idunn up again, so that the release is sealed from its own plan.',
  }),
  'expected-not-publishable': userFinal({
    reason: 'A value in the plan is not in a form that may be published.',
    remedy: 'Correct the named fields in the recipe or binding, and run idunn up again.',
  }),
  'presence-replayed': userFinal({
    reason: 'A presence came with a sequence that was accepted before.',
    remedy: 'Make the program raise the sequence with every presence; idunn logs shows what it sent.',
  }),
  'presence-epoch-fell': userFinal({
    reason: 'A presence named an older lease than an earlier one of the same activation.',
    remedy: 'Make the program name only the lease that it got last; idunn status shows the lease.',
  }),
  'observer-unreachable': systemRetryable({
    reason: 'The observer cannot be reached, or did not answer in time.',
    remedy:
      'Run idunn status to check the observer. If it exited, Idunn restarts it; if it hangs, run idunn restart ' +
      'observer. Waiting work then resumes.',
  }),
  'observer-busy': systemRetryable({
    reason: 'Too many requests wait for the observer.',
    remedy: 'Wait until idunn status shows fewer deployments under way, and try again.',
  }),
  'observer-refused': systemFinal({
    reason: 'The observer refused a request of the authority.',
    remedy: 'Run idunn logs on the observer to see the request that it refused.',
  }),
  'observer-not-built': systemFinal({
    reason: 'The observer’s installation is incomplete.',
    remedy: 'Install Idunn again, or run npm run build in a checkout of it.',
  }),
  'observer-word-dropped': systemFinal({
    reason: 'A message on the observer link did not belong to this connection.',
    remedy: 'Run idunn doctor to make sure that one observer, with its own key, serves this fleet.',
  }),
  'request-replayed': systemFinal({
    reason: 'A request of the authority came with a sequence that was taken before.',
    remedy: 'Run idunn doctor to make sure that only one daemon speaks for this fleet.',
  }),
  'anchor-missing': userFinal({
    reason: 'The observer has no trust anchor for the signer that a version’s record names.',
    remedy: 'Run idunn key create on the service to enrol its signer, and run idunn up again.',
  }),
  'anchor-malformed': userFinal({
    reason: 'A trust anchor names a key under an id that is not its own.',
    remedy: 'Compare the id with that of idunn key show, and correct the record that differs.',
  }),
  'expected-key-mismatch': systemFinal({
    reason: 'A version’s record was published under a key that is not its own digest.',
    remedy: 'Run idunn up again, so that the incarnation is published under its own key.',
  }),
  'expected-foreign': userFinal({
    reason: 'A version’s record names a fleet that is not the observer’s.',
    remedy: 'Correct the fleet in fleet.toml, and run idunn up again.',
  }),
  'expected-unknown': systemFinal({
    reason: 'The observer holds no record of this incarnation.',
    remedy: 'Run idunn up again, so that the incarnation is published before its activation.',
  }),
  'expected-too-many': userRetryable({
    reason: 'The observer has reached its limit of incarnations.',
    remedy: 'Move some of the services to a fleet of their own, which has an observer of its own.',
  }),
  'activation-not-current': systemFinal({
    reason: 'The activation to demote is not the current one.',
    remedy: 'Run idunn inspect on the service to see the activation that is current.',
  }),
  'activation-past': systemFinal({
    reason: 'An activation that was demoted can never be current again.',
    remedy: 'Run idunn up on the service with a new commit, so that a new activation is created.',
  }),
});
