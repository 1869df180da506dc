import { entries, userFinal } from './entry.ts';

export const batchesErrors = entries({
  'batch-limit': userFinal({
    reason: 'The batch has too many services, or too many batches are open.',
    remedy: 'Name fewer services, or cancel one of the batches that idunn status lists.',
  }),
  'batch-skipped': userFinal({
    reason: 'A service that this one waits for did not end well, so this one was left as it is.',
    remedy: 'Correct what failed, and run the command again.',
  }),
  'batch-superseded': userFinal({
    reason: 'Another command for the service came while the batch waited, and the batch does not undo it.',
    remedy: 'If the batch was right, run its command again for this service.',
  }),
  'batch-unknown': userFinal({
    reason: 'No such batch is kept.',
    remedy: 'Run idunn status for the open batches, or idunn history for earlier ones.',
  }),
  'providers-needed': userFinal({
    reason: 'The service needs providers that do not run, and this request may deploy only one service.',
    remedy: 'Deploy the providers first, or run idunn up with a login that may deploy them all.',
  }),
  'schedule-conflict': userFinal({
    reason: 'The service has a scheduled deployment already.',
    remedy: 'Cancel that batch, and schedule the service again.',
  }),
  'schedule-missed': userFinal({
    reason: 'A scheduled deployment did not happen, and will not happen later.',
    remedy: 'Deploy the service with idunn up, or close this with idunn cancel BATCH.',
  }),
  'schedule-time-invalid': userFinal({
    reason: 'The time cannot be read, is past, or is skipped or repeated by a change of the clocks.',
    remedy: 'Give a future time such as 02:00, "2027-01-31 23:30" or 2027-01-31T23:30+01:00.',
  }),
});
