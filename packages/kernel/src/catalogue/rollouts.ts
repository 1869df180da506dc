import { entries, userFinal, userRetryable } from './entry.ts';

export const rolloutsErrors = entries({
  'no-rollout': userFinal({
    reason: 'The service has no rollout in its stages.',
    remedy:
      'Run idunn status to see what is at work; idunn up begins a rollout with --split, or if the policy has stages.',
  }),
  'rollback-during-rollout': userFinal({
    reason: 'A rollout is under way, so the old version still serves and there is nothing to roll back.',
    remedy: 'Run idunn rollout abort SERVICE to give all traffic back to the old version.',
  }),
  'rollout-aborted': userFinal({
    reason: 'Idunn aborted a rollout, in one of its stages or in its switch.',
    remedy:
      'Read why in idunn rollout status SERVICE. The incident closes when the next command for the service begins.',
  }),
  'rollout-broken': userFinal({
    reason: 'The new version broke a rule of its policy, and Idunn gave all traffic back to the old version.',
    remedy: 'Read both sides’ counts in idunn rollout status SERVICE. Fix the build, and run idunn up again.',
  }),
  'rollout-cannot-steer': userFinal({
    reason: 'The state of the rollout does not allow this command.',
    remedy: 'Run idunn rollout status SERVICE to see its state, and the commands that apply.',
  }),
  'rollout-interrupted': userFinal({
    reason: 'A drain or a failover in the region has aborted a rollout or a split. The old version has all traffic.',
    remedy: 'To begin again, repeat idunn up for SERVICE.',
  }),
  'rollout-stalled': userRetryable({
    reason: 'A rollout cannot reach a verdict, and waits for an operator.',
    remedy: 'Read why in idunn rollout status SERVICE. Then run idunn rollout resume, advance --all or abort.',
  }),
});
