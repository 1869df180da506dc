import { entries, USER_FINAL } from './entry.ts';

export const replicasErrors = entries({
  'replicas-unsupported': {
    reason: 'The target cannot have so many replicas.',
    remedy: 'Change what the message names, or keep one replica.',
    ...USER_FINAL,
  },
  'replicas-in-the-way': {
    reason: 'The new plan cannot run beside the replicas that the target has.',
    remedy: 'Run idunn scale TARGET 1, deploy, and scale out again.',
    ...USER_FINAL,
  },
  'nothing-to-scale': {
    reason: 'Nothing of the target is admitted.',
    remedy: 'Run idunn up TARGET first, or set replicas in its binding.',
    ...USER_FINAL,
  },
  'replica-failed': {
    reason: 'A replica did not start, so the command stopped there.',
    remedy: 'See idunn status for what each replica runs. Run the command again to go on, or idunn rollback TARGET.',
    ...USER_FINAL,
  },
});
