import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const authorityErrors = entries({
  'target-not-bound': userFinal({
    reason: 'No binding of this fleet names the target.',
    remedy: 'Write a binding for the target under bindings/, or run idunn status to list the targets.',
  }),
  'queue-full': userRetryable({
    reason: 'The target’s command queue is full.',
    remedy: 'Wait until idunn status shows that a command has finished, then try again.',
  }),
  'operation-conflict': userFinal({
    reason: 'The operation id was used before for another request.',
    remedy: 'Use a fresh operation id, or repeat the first request exactly.',
  }),
  'operation-unknown': userFinal({
    reason: 'The operation may have run before, and its receipt is not kept any more.',
    remedy: 'Run idunn history to see what happened; to run the command again, leave --operation-id out.',
  }),
  'intake-uncertain': systemRetryable({
    reason: 'The store did not confirm whether the command was taken.',
    remedy: 'Run the same command again with the same operation id; it is never run twice.',
  }),
  'foreign-claim': userFinal({
    reason: 'The state belongs to another fleet or target.',
    remedy:
      'If the other owner is gone, run idunn takeover with the name of the target and type the owner that it shows.',
  }),
  'nothing-to-take-over': userFinal({
    reason: 'Nothing blocks the target: no foreign claim, unknown lease holder or unrecorded process.',
    remedy: 'Run idunn up; the state is already free to use.',
  }),
  'takeover-not-confirmed': userFinal({
    reason: 'The confirmation does not name the owner or the activation that the takeover would set aside.',
    remedy: 'Run idunn takeover again and type the owner or the activation exactly as the refusal names it.',
  }),
  'phase-deadline': systemRetryable({
    reason: 'A phase took longer than its deadline in the plan.',
    remedy:
      'Run idunn history to see what it waited for; raise the deadline in the binding or fix the cause, then run ' +
      'idunn up again.',
  }),
  'candidate-exited': userFinal({
    reason: 'The candidate ended before it was admitted.',
    remedy:
      'Read its last lines in this message or with idunn logs, fix the program, and run idunn up again. The ' +
      'program must stay in the foreground.',
  }),
  'candidate-failed': userFinal({
    reason: 'The candidate reported that it has failed.',
    remedy: 'Read its last report in this message, fix the program, and run idunn up again.',
  }),
  'candidate-never-warming': userFinal({
    reason: 'The candidate never reported warming.',
    remedy: 'Make the program send its first presence once it can serve; idunn logs shows how far it got.',
  }),
  'candidate-never-healthy': userFinal({
    reason: 'The candidate never passed its health probe.',
    remedy: 'Check its last reading and log lines in this message, and fix the program or [health] of its recipe.',
  }),
  'candidate-never-active': userFinal({
    reason: 'The candidate got its grant (with the write lease, if it has state) but never became active.',
    remedy:
      'Make the program become active on its grant; without state, call idunn.active() once it serves. Check idunn ' +
      'logs.',
  }),
  'candidate-never-ready': systemRetryable({
    reason: 'The observer never found the candidate ready.',
    remedy: 'Run idunn status to see which evidence is missing, and run idunn up again.',
  }),
  'wrote-before-lease': userFinal({
    reason: 'The candidate claimed or made a write before it held the lease.',
    remedy:
      'Write only in guarded transactions after the grant, as @idunn/workload does. If you restored older records ' +
      'from a backup, they lack the grant: run idunn up again.',
  }),
  'ran-before-grant': systemFinal({
    reason: 'The program ran before it was granted the lease.',
    remedy: 'Only Idunn may start it or open its gate: stop whatever else does, then run idunn up again.',
  }),
  'incarnation-mismatch': userFinal({
    reason: 'The process reports a different incarnation from the deployed one.',
    remedy: 'Make the program present the incarnation of its launch document, and run idunn up again.',
  }),
  'runtime-identity-mismatch': userFinal({
    reason: 'The process that sends presence is not the one that Idunn started.',
    remedy: 'Let only the started process send presence with the key of its activation.',
  }),
  'endpoint-mismatch': userFinal({
    reason: 'The process reports a different endpoint from the assigned one.',
    remedy: 'Make the program listen where its launch document says.',
  }),
  'schema-mismatch': userFinal({
    reason: 'The process reports a state schema that differs from the recipe.',
    remedy: 'Make the state schema of the recipe and of the program the same.',
  }),
  'capability-mismatch': userFinal({
    reason: 'The process reports capabilities that differ from the recipe.',
    remedy: 'Make the capabilities of the recipe and of the program the same.',
  }),
  'executable-mismatch': userFinal({
    reason: 'The running executable is not the sealed one.',
    remedy:
      'Run the packaged program directly, and write nothing into its release. If it executes another program, as a ' +
      'script that ends in exec does, name that one in the recipe as service.becomes.',
  }),
  'incumbent-unseen': systemRetryable({
    reason: 'Idunn cannot tell whether the incumbent is running.',
    remedy: 'Fix the cause in the message; if the activation’s files are gone, run idunn restart.',
  }),
  'lease-row-unexpected': systemRetryable({
    reason: 'The lease row names a holder that this authority never granted it to.',
    remedy:
      'Find what writes to the state; idunn inspect shows the row. Idunn grants no lease meanwhile. To stop the ' +
      'holder, run idunn takeover with the target and that activation.',
  }),
  'unrecorded-process': systemRetryable({
    reason: 'An unrecorded process of the target is running. It blocks a target that allows no second process.',
    remedy:
      'Identify it by the pid in this message. To stop it, run idunn takeover with the target and that activation; ' +
      'waiting work then resumes.',
  }),
  'lease-row-unreadable': systemRetryable({
    reason: 'The lease row could not be read.',
    remedy:
      'Restore the missing or damaged files in the state root, or, for PostgreSQL, start the server and run idunn ' +
      'doctor. Waiting work then resumes. Idunn grants no lease until then.',
  }),
  'state-gone': systemRetryable({
    reason: 'The state root does not hold the state that the target had, or one of its stores is gone.',
    remedy:
      'If a disk or files are missing, put them back; the service then comes back by itself. Otherwise run idunn ' +
      'restore. Or give that data up with idunn up TARGET --new-state.',
  }),
  'claim-unreadable': systemRetryable({
    reason: 'The owner claim beside the state could not be read.',
    remedy: 'Run idunn doctor to check the state root.',
  }),
  'route-unreadable': systemRetryable({
    reason: 'Idunn could not read the router’s routes.',
    remedy: 'Run idunn doctor to check the router, and follow its advice.',
  }),
  'fence-not-proven': systemRetryable({
    reason: 'Nothing proves that every process of the old launch is gone.',
    remedy:
      'Give the target a control group, or declare single_process in its binding if it never forks; stop its ' +
      'remaining processes by hand.',
  }),
  'route-not-observed': systemRetryable({
    reason: 'Idunn could not confirm that the proxy serves the candidate.',
    remedy: 'Run idunn doctor to check the router and what the health path answers.',
  }),
  'driver-fault': systemRetryable({
    reason: 'A driver failed with an unexpected error.',
    remedy: 'Run idunn doctor, and read the daemon log; Idunn retries the step.',
  }),
  'evidence-unknown': systemRetryable({
    reason: 'Idunn could not read the evidence for the next step.',
    remedy: 'Run idunn doctor; the step runs once the evidence is readable.',
  }),
  'admitted-process-lost': systemRetryable({
    reason: 'The admitted process is gone, and a restart is pending.',
    remedy: 'Idunn restarts it automatically; idunn logs shows why it exited, and idunn restart starts it at once.',
  }),
  'process-exited': userFinal({
    reason: 'A further process of the build did not keep running for its settle_ms.',
    remedy: 'Read its last log lines, or idunn logs with --process, and deploy a fixed build.',
  }),
  'process-down': userRetryable({
    reason: 'A further process of the target is not running, or keeps ending.',
    remedy: 'Find the cause with idunn logs and --process. Idunn keeps restarting it; idunn restart does so at once.',
  }),
  'restarted-too-often': userRetryable({
    reason: 'The target was restarted six times within an hour.',
    remedy: 'Find the cause with idunn logs, and deploy a fixed build. Idunn keeps restarting it meanwhile.',
  }),
  'job-failed': userRetryable({
    reason: 'The last run of a scheduled job failed.',
    remedy:
      'Read idunn logs TARGET --process JOB. This closes with the next run that succeeds; idunn job run starts one now.',
  }),
  'job-unknown': userFinal({
    reason: 'The admitted build of the target has no such job.',
    remedy: 'Run idunn job list with the target, or declare the job in the recipe and run idunn up.',
  }),
  'job-busy': userRetryable({
    reason: 'A run of this job is under way or waits to start.',
    remedy: 'Wait until idunn job list shows that it has ended.',
  }),
  'job-target-down': userRetryable({
    reason: 'Jobs run only inside a target that is up.',
    remedy: 'Run idunn up with the target first.',
  }),
  'restart-overdue': userRetryable({
    reason: 'A restart has passed its phase deadline; Idunn leaves its process running.',
    remedy: 'Check idunn logs; idunn expire ends this launch, and Idunn then starts another.',
  }),
  'restart-yielded': systemFinal({
    reason: 'A restart that had not proven its route gave way to a deployment.',
    remedy: 'No action is needed: the deployment replaces it.',
  }),
  'nothing-to-roll-back': userFinal({
    reason: 'The target has no earlier release.',
    remedy: 'Deploy an earlier commit with idunn up TARGET --ref COMMIT.',
  }),
  'release-not-retained': userFinal({
    reason: 'No retained release of the target has this id.',
    remedy: 'Choose one from idunn release list TARGET, or build the commit again with idunn up TARGET --ref COMMIT.',
  }),
  'rollback-ambiguous': userFinal({
    reason: 'The rollback could mean more than one release.',
    remedy: 'Choose one from idunn release list TARGET, and name it with --to.',
  }),
  'state-moved-on': userFinal({
    reason: 'The state has a schema that the release does not accept.',
    remedy:
      'Roll back to a release that accepts the schema, or commit a fix and run idunn up. To undo a migration and ' +
      'drop the writes since: idunn down, idunn restore of the backup before it, then idunn up --ref COMMIT.',
  }),
  'nothing-to-restart': userFinal({
    reason: 'The target has no admitted release to restart.',
    remedy: 'Run idunn up to deploy it first.',
  }),
  'binding-missing': userRetryable({
    reason: 'The target was deployed, and its binding file is gone.',
    remedy: 'Put the binding back, or run idunn remove TARGET. Until then idunn down TARGET stops it.',
  }),
  'removal-frozen': userFinal({
    reason: 'A freeze is engaged on the target, or cannot be read.',
    remedy: 'Clear the freeze that idunn status shows, and run the command again.',
  }),
  'removal-incomplete': systemRetryable({
    reason: 'The target is down, but a part of it could not be deleted.',
    remedy: 'Fix the cause that idunn status shows; the removal then finishes by itself.',
  }),
  'target-being-removed': userRetryable({
    reason: 'The target is being removed, so it takes no other command.',
    remedy: 'Wait until idunn status no longer shows the removal, and run the command again.',
  }),
  'state-not-deletable': userFinal({
    reason: 'The state may belong to another target or fleet.',
    remedy: 'Remove the target without --delete-state.',
  }),
  'fleet-not-down': userRetryable({
    reason: 'The daemon cannot end the fleet, because a part of it still runs.',
    remedy: 'Run idunn status to see what is at work, then run the command again.',
  }),
  'fleet-ending': userRetryable({
    reason: 'The fleet is being shut down, so it takes no command.',
    remedy: 'Run idunn daemon --detach once it has ended, then run the command again.',
  }),
  'observer-needed': userFinal({
    reason: 'The observer cannot be taken down or removed by itself.',
    remedy: 'Run idunn fleet down to stop the whole fleet, including its observer.',
  }),
  'continuity-held': userRetryable({
    reason: 'The target is dead, and a hold suspends its restarts.',
    remedy: 'Ask the person who engaged the hold, or run the command that idunn status shows for the hold.',
  }),
  'hold-unreadable': systemRetryable({
    reason: 'The hold on restarts could not be read, and restarts wait.',
    remedy: 'Run the command that this message names, as the owner of the directory of that file.',
  }),
  'presence-lapsed': userRetryable({
    reason: 'The admitted process is running but has sent no presence within its contract’s limit.',
    remedy:
      'Check idunn logs; idunn restart replaces the process. Set continuity.failed_after_ms in the binding to ' +
      'replace it automatically.',
  }),
  'verdict-missing': systemRetryable({
    reason: 'The observer is back, but its verdict on the admitted process is overdue.',
    remedy:
      'Check idunn logs of the target and of the observer for a connection problem; the incident closes with the ' +
      'observer’s next verdict.',
  }),
  'projection-foreign': systemRetryable({
    reason: 'The observer reports an activation that none of the target’s transactions issued.',
    remedy:
      'Restarts are blocked. To stop it, run idunn takeover with the target and that activation; if that finds no ' +
      'process, run idunn up.',
  }),
  'stop-unreadable': userFinal({
    reason: 'A freeze or hold record is unreadable, so it counts as engaged.',
    remedy: 'Run the command that this message names, as the owner of the directory of that file.',
  }),
  'stop-not-written': userFinal({
    reason: 'The record of a freeze or hold could not be written.',
    remedy:
      'Fix the cause in the message, such as a missing directory or a full disk, and run the command again as the ' +
      'directory’s owner.',
  }),
  'stop-not-durable': systemRetryable({
    reason: 'A freeze or hold record was replaced, but the sync of its directory was not confirmed.',
    remedy:
      'The new record applies, but a power loss may restore the old one: check the disk, and run the command again.',
  }),
  'cancelled-by-operator': userFinal({
    reason: 'An operator cancelled the transaction before its fence.',
    remedy: 'No action is needed. To try again, repeat the command that was cancelled.',
  }),
  'expired-by-operator': userFinal({
    reason: 'An operator ended a phase that lasted too long.',
    remedy: 'Read what it waited on in this message, fix the cause, and run idunn up again.',
  }),
  'nothing-to-cancel': userFinal({
    reason: 'The transaction has ended, or is already being undone.',
    remedy: 'Run idunn status to see the running transactions; nothing was changed.',
  }),
  'too-late-to-cancel': userFinal({
    reason: 'The transaction is too far along to cancel, or its kind cannot be cancelled.',
    remedy:
      'Wait for its outcome; idunn expire ends a phase that lasts too long, and idunn hold engage suspends restarts.',
  }),
  'nothing-to-expire': userFinal({
    reason: 'The transaction’s current phase cannot be expired.',
    remedy: 'Run idunn status to see its phase; before warming it can be cancelled. Nothing was changed.',
  }),
  'operator-required': systemRetryable({
    reason: 'A deployment can neither finish nor roll back, or no build can start on the state.',
    remedy: 'Read what it waits on with idunn status, fix the cause, or deploy a build that works.',
  }),
  'engine-fault': systemRetryable({
    reason: 'The engine hit an internal error; the target is blocked until the step succeeds.',
    remedy: 'Read the daemon log, and report it with idunn history; Idunn retries the step.',
  }),
  'disk-full': systemRetryable({
    reason: 'A disk that Idunn writes to is full.',
    remedy: 'Free space on the full disk; idunn doctor shows the free space of each.',
  }),
  'store-fault': systemRetryable({
    reason: 'Idunn cannot read or write the record store, and takes no action until it can.',
    remedy: 'Run idunn doctor; make room on the disk of the state directory or restore the store.',
  }),
  'admitted-unjudged': systemRetryable({
    reason: 'Idunn could not check the admitted process.',
    remedy: 'Run idunn doctor; Idunn retries the check.',
  }),
});
