import { entries, systemFinal, systemRetryable, userFinal } from './entry.ts';

export const attendantErrors = entries({
  'attendant-unreachable': systemRetryable({
    reason: 'Idunn’s health checker, the attendant, does not answer.',
    remedy:
      'The daemon restarts it, and kills it first if it hangs. Run idunn doctor to check it; attendant.log.stderr ' +
      'in the log directory says why it exited.',
  }),
  'attendant-answer-lost': systemRetryable({
    reason: 'The attendant’s answer to a request did not arrive.',
    remedy: 'No action is needed: the daemon retries.',
  }),
  'attendant-start-failed': systemRetryable({
    reason: 'The attendant program could not be started.',
    remedy: 'Read attendant.log.stderr in the log directory, and run idunn doctor again.',
  }),
  'attendant-already-running': systemFinal({
    reason: 'An attendant of this fleet is already running.',
    remedy: 'Use the running one; run idunn doctor when it does not answer.',
  }),
  'attendant-file-unreadable': systemFinal({
    reason: 'The attendant cannot read its list of programs, and refuses to start without it.',
    remedy: 'Move attendant.json of the state directory away, then run idunn up for each attended service.',
  }),
  'attendant-file-not-written': systemRetryable({
    reason: 'The attendant cannot save its list of programs; it keeps attending the earlier ones.',
    remedy: 'Free disk space for the state directory, or fix its permissions; Idunn retries.',
  }),
  'attendant-fleet-differs': userFinal({
    reason: 'The attendant behind the control socket belongs to another fleet.',
    remedy: 'Give each fleet a runtime directory of its own in fleet.toml.',
  }),
  'attendant-request-invalid': systemFinal({
    reason: 'A control request to the attendant was malformed.',
    remedy: 'Report this with the reason that is shown; nothing was changed.',
  }),
  'attendant-limit-reached': userFinal({
    reason: 'The attendant has reached its limit of programs.',
    remedy: 'Stop some programs, or split the fleet in two.',
  }),
  'attended-launch-invalid': systemFinal({
    reason: 'The runtime directory of a program is unusable, so Idunn cannot check its health.',
    remedy: 'Run idunn up again: it starts a new process.',
  }),
  'attended-process-gone': userFinal({
    reason: 'The process to attend has exited.',
    remedy: 'Run idunn logs to see why, then idunn up.',
  }),
  'attended-unknown': systemRetryable({
    reason: 'The activation is not attended.',
    remedy: 'No action is needed: the daemon registers it and retries.',
  }),
  'attended-epoch-outdated': systemFinal({
    reason: 'The attended program holds a newer lease already.',
    remedy: 'Run idunn status to see which process holds the lease.',
  }),
});
