import type { OutcomeNameAnswer, RefusalAnswer } from '@idunn/client';

/** Exit codes of the command; docs/reference/cli.md lists them. */
export const EXIT = {
  /** Admitted, done or unchanged. */
  done: 0,
  /** Failed, `operator-required` included. */
  failed: 1,
  usage: 2,
  /** Refused or rejected: nothing was started or stopped. */
  refused: 3,
  /** Still in progress. */
  going: 4,
  /** Aborted, cancelled or expired: the incumbent serves. */
  aborted: 5,
  /** Rolled back after the fence. This is a separate outcome (F18). */
  rolledBack: 6,
} as const;

export function exitOfOutcome(outcome: OutcomeNameAnswer): number {
  switch (outcome) {
    case 'admitted':
    case 'restored':
    case 'unchanged':
    case 'done':
      return EXIT.done;
    case 'rejected':
      return EXIT.refused;
    case 'aborted':
    case 'cancelled':
    case 'expired':
      return EXIT.aborted;
    case 'rolled-back':
      return EXIT.rolledBack;
    case 'operator-required':
      return EXIT.failed;
    case 'waiting':
      return EXIT.going;
  }
}

/**
 * Codes that are failures instead of refusals of the request: the daemon was unreachable, or the work began and did not
 * finish.
 */
const FAILURES: ReadonlySet<string> = new Set([
  'adopt-step-failed',
  'api-version-mismatch',
  'backup-failed',
  'bucket-unreachable',
  'bundle-io-failed',
  'cluster-unreachable',
  'copy-not-neutralised',
  'daemon-answer-unexpected',
  'daemon-failed',
  'daemon-silent',
  'daemon-start-failed',
  'daemon-unreachable',
  'data-not-reached',
  'exec-not-started',
  'files-unusable',
  'host-answer-unexpected',
  'host-idunn-missing',
  'host-key-untrusted',
  'host-login-refused',
  'host-lost',
  'host-sudo-refused',
  'host-unreachable',
  'host-version-mismatch',
  'ladder-operation-failed',
  'member-answer-lost',
  'member-upgrade-failed',
  'offsite-failed',
  'scale-not-reached',
  'ssh-missing',
  'setup-failed',
  'stop-not-durable',
  'upload-incomplete',
  'unit-failed',
]);

export const exitOfRefusal = (refusal: Pick<RefusalAnswer, 'code'>): number =>
  FAILURES.has(refusal.code) ? EXIT.failed : EXIT.refused;
