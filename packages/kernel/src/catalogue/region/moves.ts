import { entries, systemRetryable, userFinal } from '../entry.ts';

export const movesErrors = entries({
  'service-elsewhere': userFinal({
    reason: 'The service is on another machine of the region.',
    remedy: 'Run the command on that machine, or bring the service here with idunn move.',
  }),
  'service-moving': systemRetryable({
    reason: 'The service is arriving on this machine or leaving it.',
    remedy: 'Wait until idunn status shows its machine, and repeat the command.',
  }),
  'member-too-old': userFinal({
    reason: 'The other machine runs an older Idunn, which takes no commands from other machines.',
    remedy: 'Run the command on that machine, or upgrade Idunn there.',
  }),
  'member-unreachable': systemRetryable({
    reason: 'The other machine of the region cannot be reached, so it did not get the request.',
    remedy: 'Run idunn doctor on that machine, then repeat the command.',
  }),
  'member-answer-lost': systemRetryable({
    reason: 'The other machine of the region did not answer, but may have carried out the request.',
    remedy: 'Once idunn status shows that machine again, read idunn history SERVICE before you repeat the command.',
  }),
  'home-unknown': systemRetryable({
    reason: 'Since it booted, this machine has not read from the bucket that it may run the service.',
    remedy: 'Run idunn doctor, which tries the bucket. The service starts once the bucket names this machine.',
  }),
  'region-missing': userFinal({
    reason: 'The service belongs to a region, and this machine is a member of none.',
    remedy: 'Run idunn region init or idunn region join, or take [region] out of the binding and run idunn up.',
  }),
  'arrival-overdue': systemRetryable({
    reason: 'The service did not get ready on its new machine in time.',
    remedy: 'Read idunn history and idunn logs. The region tries again, here or on another machine.',
  }),
  'move-interrupted': systemRetryable({
    reason: 'A later move, a reboot or the end of the daemon interrupted the move on this machine.',
    remedy: 'Nothing: the region reads the bucket again and goes on. idunn status shows where the service is.',
  }),
  'region-trouble': systemRetryable({
    reason: 'Something is wrong with a service or a machine of the region.',
    remedy: 'The detail says what to do; idunn status shows the region.',
  }),
});
