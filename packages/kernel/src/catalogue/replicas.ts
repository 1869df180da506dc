import { entries, userFinal, userRetryable } from './entry.ts';

export const replicasErrors = entries({
  'replicas-unsupported': userFinal({
    reason: 'The service cannot have so many replicas.',
    remedy: 'Change what the message names, or keep one replica.',
  }),
  'replicas-in-the-way': userFinal({
    reason: 'The new plan cannot run beside the replicas that the service has.',
    remedy: 'Run idunn scale SERVICE 1, deploy, and scale out again.',
  }),
  'nothing-to-scale': userFinal({
    reason: 'The service has no live release.',
    remedy: 'Run idunn up SERVICE first, or set replicas in its binding.',
  }),
  'replicas-missing': userRetryable({
    reason: 'Fewer pods are ready than the service should have.',
    remedy: 'See idunn status for the reason of each pod, and idunn logs for its output. The cluster keeps trying.',
  }),
  'pods-not-gone': userRetryable({
    reason: 'A pod was deleted, and its node has not confirmed that it has ended.',
    remedy: 'Bring the node back. If it is off for good, remove it with kubectl delete node.',
  }),
  'replica-failed': userFinal({
    reason: 'A replica did not start, so the command stopped there.',
    remedy: 'See idunn status for what each replica runs. Run the command again to go on, or idunn rollback SERVICE.',
  }),
});
