import { isGeneralRemedy, startsWithMark } from '@idunn/client/words';

const AGAIN = 'and deploy the fix.';

/** What a person can do in the page, by the code of a common failure. */
const ADVICE: readonly (readonly [codes: RegExp, advice: string])[] = [
  [/^step-(?:failed|not-started)$/, `Fix the error above, ${AGAIN}`],
  [/^(?:step-timed-out|phase-deadline)$/, 'Deploy again. If it is too slow again, allow it more time.'],
  [/^migration-(?:rehearsal-)?failed$/, `Fix the migration, ${AGAIN}`],
  [
    /^(?:rehearsal-failed|process-exited|candidate-(?:exited|failed))$/,
    `Fix the error above, ${AGAIN} If a variable is missing or wrong, set it under Variables.`,
  ],
  [/^candidate-never-healthy$/, `Make the app answer its health check, ${AGAIN}`],
  [
    /^(?:admitted-process-lost|process-down|restarted-too-often)$/,
    'Read under Logs why it exited. Idunn restarts it automatically.',
  ],
  [/^(?:presence-lapsed|unhealthy)$/, 'Read its last lines under Logs. If the app hangs, restart it.'],
  [/^(?:many-errors|deployment-rolled-back)$/, 'Read the errors under Logs, and deploy a fix.'],
  [/^deployment-failed$/, 'Open the deployment under Timeline to see why, and deploy a fix.'],
  [/^job-failed$/, 'Read the job’s output under Logs, fix the cause, and run it again.'],
];

/** The daemon words its remedies for a terminal. Returns the page's own words, if it has any. */
export function adviceFor(code: string, remedy: string): string | undefined {
  if (code === 'ref-not-admitted') return 'Give the id of a commit on the service’s branch, or leave the field empty.';
  if (startsWithMark(remedy, 'dataChangedLater')) {
    return 'Restore an earlier backup with its code, or deploy a fix. A later version may have changed the data.';
  }
  // A remedy that names a specific cause must stay visible.
  return isGeneralRemedy(remedy) ? ADVICE.find(([codes]) => codes.test(code))?.[1] : undefined;
}
