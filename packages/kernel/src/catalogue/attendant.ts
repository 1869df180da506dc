import { entries } from './entry.ts';

export const attendantErrors = entries({
  'attendant-unreachable': {
    reason: 'The attendant of this fleet does not answer on its control socket.',
    remedy:
      'The daemon restarts it, and kills it first if it hangs. Run idunn doctor to check it; attendant.log.stderr ' +
      'in the log directory says why it exited.',
    blame: 'system',
    retry: 'retryable',
  },
  'attendant-answer-lost': {
    reason: 'The attendant’s answer to a request did not arrive.',
    remedy: 'No action is needed: the daemon retries.',
    blame: 'system',
    retry: 'retryable',
  },
  'attendant-start-failed': {
    reason: 'The attendant program could not be started.',
    remedy: 'Read attendant.log.stderr in the log directory, and run idunn doctor again.',
    blame: 'system',
    retry: 'retryable',
  },
  'attendant-already-running': {
    reason: 'An attendant of this fleet is already running.',
    remedy: 'Use the running one; run idunn doctor when it does not answer.',
    blame: 'system',
    retry: 'final',
  },
  'attendant-file-unreadable': {
    reason: 'The attendant cannot read its list of programs, and refuses to start without it.',
    remedy: 'Move attendant.json of the state directory away, then run idunn up for each attended target.',
    blame: 'system',
    retry: 'final',
  },
  'attendant-file-not-written': {
    reason: 'The attendant cannot save its list of programs; it keeps attending the earlier ones.',
    remedy: 'Free disk space for the state directory, or fix its permissions; Idunn retries.',
    blame: 'system',
    retry: 'retryable',
  },
  'attendant-fleet-differs': {
    reason: 'The attendant behind the control socket belongs to another fleet.',
    remedy: 'Give each fleet a runtime directory of its own in fleet.toml.',
    blame: 'user',
    retry: 'final',
  },
  'attendant-request-invalid': {
    reason: 'A control request to the attendant was malformed.',
    remedy: 'Report this with the reason that is shown; nothing was changed.',
    blame: 'system',
    retry: 'final',
  },
  'attendant-limit-reached': {
    reason: 'The attendant has reached its limit of programs.',
    remedy: 'Stop some programs, or split the fleet in two.',
    blame: 'user',
    retry: 'final',
  },
  'attended-launch-invalid': {
    reason: 'The activation directory of an attended program is unusable.',
    remedy: 'Run idunn up again: it creates a new activation.',
    blame: 'system',
    retry: 'final',
  },
  'attended-process-gone': {
    reason: 'The process to attend has exited.',
    remedy: 'Run idunn logs to see why, then idunn up.',
    blame: 'user',
    retry: 'final',
  },
  'attended-unknown': {
    reason: 'The activation is not attended.',
    remedy: 'No action is needed: the daemon registers it and retries.',
    blame: 'system',
    retry: 'retryable',
  },
  'attended-epoch-outdated': {
    reason: 'The attended program holds a higher epoch already.',
    remedy: 'Run idunn status to see which process holds the lease.',
    blame: 'system',
    retry: 'final',
  },
});
