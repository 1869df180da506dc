import { entries, userFinal } from './entry.ts';

export const replicasErrors = entries({
  'replicas-unsupported': userFinal({
    reason: 'The target cannot have so many replicas.',
    remedy: 'Change what the message names, or keep one replica.',
  }),
  'replicas-in-the-way': userFinal({
    reason: 'The new plan cannot run beside the replicas that the target has.',
    remedy: 'Run idunn scale TARGET 1, deploy, and scale out again.',
  }),
  'nothing-to-scale': userFinal({
    reason: 'Nothing of the target is admitted.',
    remedy: 'Run idunn up TARGET first, or set replicas in its binding.',
  }),
  'replica-failed': userFinal({
    reason: 'A replica did not start, so the command stopped there.',
    remedy: 'See idunn status for what each replica runs. Run the command again to go on, or idunn rollback TARGET.',
  }),
});
