import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const authorityErrors = entries({
  'target-not-bound': userFinal({
    reason: 'The fleet has no binding for that service.',
    remedy: 'Run idunn status to see the services. To add one, run idunn up or idunn init in its repository.',
  }),
  'queue-full': userRetryable({
    reason: 'The service’s command queue is full.',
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
    remedy: 'Run the same command again with the same operation id; no machine runs it twice.',
  }),
  'foreign-claim': userFinal({
    reason: 'The data belongs to another fleet or service.',
    remedy: 'If the other owner is gone, run idunn takeover SERVICE and type the owner that it shows.',
  }),
  'nothing-to-take-over': userFinal({
    reason: 'No other fleet or unknown process blocks the service.',
    remedy: 'Run idunn up; the data is already free to use.',
  }),
  'takeover-not-confirmed': userFinal({
    reason: 'The confirmation does not name the owner or process that blocks the service.',
    remedy: 'Run idunn takeover again, and type the owner or the id (act-…) exactly as the error shows it.',
  }),
  'phase-deadline': systemRetryable({
    reason: 'A step of a deployment took longer than its deadline.',
    remedy:
      'Run idunn history to see what it waited for; raise the deadline in the binding or fix the cause, then run ' +
      'idunn up again.',
  }),
  'candidate-exited': userFinal({
    reason: 'The new version exited before it went live.',
    remedy:
      'Read its last lines in this message or with idunn logs, fix the program, and run idunn up again. The ' +
      'program must stay in the foreground.',
  }),
  'candidate-failed': userFinal({
    reason: 'The new version reported that it has failed.',
    remedy: 'Read its last report in this message, fix the program, and run idunn up again.',
  }),
  'candidate-never-warming': userFinal({
    reason: 'The new version uses the SDK, and never reported that it is ready.',
    remedy: 'Make the program report warming as soon as it can serve; idunn logs shows how far it got.',
  }),
  'candidate-never-healthy': userFinal({
    reason: 'The new version never passed its health check.',
    remedy: 'Read the last check and the log lines in this message. Then fix the program, or its health check.',
  }),
  'candidate-never-active': userFinal({
    reason: 'The new version was told to take over, and never reported that it is active.',
    remedy:
      'Check idunn logs. A program that uses the SDK must report active: without stores, call idunn.active() once it ' +
      'serves.',
  }),
  'candidate-never-ready': systemRetryable({
    reason: 'Idunn could not confirm that the new version is healthy.',
    remedy: 'Run idunn status --verbose to see what is missing, and run idunn up again.',
  }),
  'wrote-before-lease': userFinal({
    reason: 'The new version wrote, or said that it did, before it had the lease.',
    remedy:
      'Write only in guarded transactions after the grant, as @idunn/workload does. If you restored older records ' +
      'from a backup, they lack the grant: run idunn up again.',
  }),
  'ran-before-grant': systemFinal({
    reason: 'The program ran before it had the lease.',
    remedy: 'Only Idunn may start it: stop whatever else does, then run idunn up again.',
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
    reason: 'The running program is not the one in the release.',
    remedy:
      'Run the packaged program directly, and write nothing into its release. If it executes another program, as a ' +
      'script that ends in exec does, name that one in the recipe as service.becomes.',
  }),
  'incumbent-unseen': systemRetryable({
    reason: 'Idunn cannot tell whether the old version is running.',
    remedy: 'Fix the cause in the message. If the files in the runtime directory are gone, run idunn restart.',
  }),
  'lease-row-unexpected': systemRetryable({
    reason: 'A process has the lease, and this fleet has no record of giving it.',
    remedy:
      'Find out what writes to the data; idunn inspect shows who has the lease. To stop that process, run idunn ' +
      'takeover SERVICE and type its id (act-…).',
  }),
  'unrecorded-process': systemRetryable({
    reason: 'A process of the service runs, and Idunn has no record of it. It blocks a service that allows only one.',
    remedy:
      'Identify it by the pid in this message. To stop it, run idunn takeover SERVICE and type its id (act-…). ' +
      'Waiting work then resumes.',
  }),
  'lease-row-unreadable': systemRetryable({
    reason: 'Idunn cannot read who has the lease.',
    remedy:
      'Restore the missing or damaged files in the data directory, or start the database server and run ' +
      'idunn doctor. Waiting work then resumes. No version gets the lease until then.',
  }),
  'state-gone': systemRetryable({
    reason: 'The service’s data, or one of its stores, is missing or was replaced.',
    remedy:
      'If a disk or files are missing, put them back; the service then comes back by itself. Otherwise run idunn ' +
      'restore. Or run idunn up, which says how --new-state accepts what is there now.',
  }),
  'claim-unreadable': systemRetryable({
    reason: 'Idunn cannot read the file that says which fleet owns the data.',
    remedy: 'Run idunn doctor to check the data directory.',
  }),
  'route-unreadable': systemRetryable({
    reason: 'Idunn could not read the router’s routes.',
    remedy: 'Run idunn doctor to check the router, and follow its advice.',
  }),
  'fence-not-proven': systemRetryable({
    reason: 'Idunn cannot prove that every process of the old version has ended.',
    remedy:
      'Give the service a control group, or declare single_process in its binding if it never forks; stop its ' +
      'remaining processes by hand.',
  }),
  'route-not-observed': systemRetryable({
    reason: 'Idunn could not confirm that the proxy serves the new version.',
    remedy: 'Run idunn doctor to check the router and what the health path answers.',
  }),
  'driver-fault': systemRetryable({
    reason: 'A driver failed with an unexpected error.',
    remedy: 'Run idunn doctor, and read the daemon log; Idunn retries the step.',
  }),
  'evidence-unknown': systemRetryable({
    reason: 'Idunn could not read something that the next step depends on.',
    remedy: 'Run idunn doctor. Idunn continues once it can read it.',
  }),
  'admitted-process-lost': systemRetryable({
    reason: 'The service’s process is gone, and a restart is pending.',
    remedy: 'Idunn restarts it automatically; idunn logs shows why it exited, and idunn restart starts it at once.',
  }),
  'process-exited': userFinal({
    reason: 'A worker did not keep running for its settle_ms.',
    remedy: 'Read its last log lines, or idunn logs with --process, and deploy a fixed build.',
  }),
  'process-down': userRetryable({
    reason: 'A worker of the service is not running, or keeps exiting.',
    remedy: 'Find the cause with idunn logs and --process. Idunn keeps restarting it; idunn restart does so at once.',
  }),
  'restarted-too-often': userRetryable({
    reason: 'The service keeps crashing.',
    remedy: 'Find the cause with idunn logs SERVICE --previous, and deploy a fix. Idunn keeps restarting it meanwhile.',
  }),
  'job-failed': userRetryable({
    reason: 'The last run of a scheduled job failed.',
    remedy: 'Read idunn logs SERVICE. This closes with the next run that succeeds; idunn job run starts one now.',
  }),
  'job-unknown': userFinal({
    reason: 'The service has no such job.',
    remedy: 'Run idunn job list with the service. It shows its jobs, or how to add one.',
  }),
  'job-busy': userRetryable({
    reason: 'A run of this job is under way or waits to start.',
    remedy: 'Wait until idunn job list shows that it has ended.',
  }),
  'job-target-down': userRetryable({
    reason: 'Jobs run only while their service is up.',
    remedy: 'Run idunn up SERVICE first.',
  }),
  'restart-overdue': userRetryable({
    reason: 'A restart has passed its phase deadline; Idunn leaves its process running.',
    remedy: 'Check idunn logs; idunn expire ends this launch, and Idunn then starts another.',
  }),
  'restart-yielded': systemFinal({
    reason: 'A deployment replaced an unfinished restart.',
    remedy: 'No action is needed: the deployment replaces it.',
  }),
  'nothing-to-roll-back': userFinal({
    reason: 'The service has no earlier release.',
    remedy: 'Deploy an earlier commit with idunn up SERVICE --ref COMMIT.',
  }),
  'release-not-retained': userFinal({
    reason: 'No retained release of the service has this id.',
    remedy: 'Choose one from idunn release list SERVICE, or build the commit again with idunn up SERVICE --ref COMMIT.',
  }),
  'rollback-ambiguous': userFinal({
    reason: 'The rollback could mean more than one release.',
    remedy: 'Choose one from idunn release list SERVICE, and name it with --to.',
  }),
  'state-moved-on': userFinal({
    reason: 'The data has a schema that the release does not accept.',
    remedy:
      'Roll back to a release that accepts the schema, or commit a fix and run idunn up. To undo a migration and ' +
      'drop the writes since: idunn down, idunn restore of the backup before it, then idunn up --ref COMMIT.',
  }),
  'nothing-to-restart': userFinal({
    reason: 'The service has no live release to restart.',
    remedy: 'Run idunn up to deploy it first.',
  }),
  'binding-missing': userRetryable({
    reason: 'The service was deployed, and its binding file is gone.',
    remedy: 'Put the binding back, or run idunn remove SERVICE. Until then idunn down SERVICE stops it.',
  }),
  'settings-not-undone': systemRetryable({
    reason: 'A command has failed, and Idunn could not put back the settings that it had changed.',
    remedy: 'Remove the cause that this message names, or undo the change with idunn edit. Idunn keeps trying.',
  }),
  'removal-frozen': userFinal({
    reason: 'The service is frozen, or its freeze cannot be read.',
    remedy: 'Clear the freeze that idunn status shows, and run the command again.',
  }),
  'removal-incomplete': systemRetryable({
    reason: 'The service is down, but a part of it could not be deleted.',
    remedy: 'Fix the cause that idunn status shows; the removal then finishes by itself.',
  }),
  'target-being-removed': userRetryable({
    reason: 'The service is being removed, so it takes no other command.',
    remedy: 'Wait until idunn status no longer shows the removal, and run the command again.',
  }),
  'state-not-deletable': userFinal({
    reason: 'The state may belong to another service or fleet.',
    remedy: 'Remove the service without --delete-state.',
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
    reason: 'The service is not running, and a hold blocks its restarts.',
    remedy: 'Ask the person who set the hold, or run the command that idunn status shows for the hold.',
  }),
  'hold-unreadable': systemRetryable({
    reason: 'The hold on restarts could not be read, and restarts wait.',
    remedy: 'Run the command that this message names, as the owner of the directory of that file.',
  }),
  'presence-lapsed': userRetryable({
    reason: 'The service’s process is running, but its heartbeat is overdue.',
    remedy:
      'Check idunn logs; idunn restart replaces the process. After continuity.failed_after_ms of the binding, Idunn ' +
      'replaces it by itself.',
  }),
  'verdict-missing': systemRetryable({
    reason: 'The observer is back, but has not confirmed the service’s health in time.',
    remedy:
      'Check idunn logs of the service and of the observer for a connection problem. The incident closes when the ' +
      'observer next reports on the service.',
  }),
  'projection-foreign': systemRetryable({
    reason: 'The observer reports a process of the service that Idunn has no record of.',
    remedy:
      'Restarts are blocked. To stop the process, run idunn takeover SERVICE and type its id (act-…). If that ' +
      'finds no process, run idunn up.',
  }),
  'stop-unreadable': userFinal({
    reason: 'A freeze or hold record is unreadable, so it counts as set.',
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
    reason: 'An operator cancelled the command before the switch began.',
    remedy: 'To try again, repeat the command.',
  }),
  'expired-by-operator': userFinal({
    reason: 'An operator ended a phase that lasted too long.',
    remedy: 'Read what it waited on in this message, fix the cause, and run idunn up again.',
  }),
  'nothing-to-cancel': userFinal({
    reason: 'The command has ended, or is already being undone.',
    remedy: 'Run idunn status to see what is running; nothing was changed.',
  }),
  'too-late-to-cancel': userFinal({
    reason: 'The command is too far along to cancel, or its kind cannot be cancelled.',
    remedy:
      'Wait for its outcome; idunn expire ends a phase that lasts too long, and idunn hold engage suspends restarts.',
  }),
  'nothing-to-expire': userFinal({
    reason: 'The command’s current step cannot be made to time out.',
    remedy:
      'Run idunn status to see the step. Until the switch begins, idunn cancel stops the command. Nothing was changed.',
  }),
  'operator-required': systemRetryable({
    reason: 'A deployment can neither finish nor roll back, or no release can start on the data.',
    remedy: 'Read what it waits on with idunn status, fix the cause, or deploy a build that works.',
  }),
  'engine-fault': systemRetryable({
    reason: 'The engine hit an internal error; the service is blocked until the step succeeds.',
    remedy: 'Read the daemon log, and report it with idunn history; Idunn retries the step.',
  }),
  'disk-full': systemRetryable({
    reason: 'A disk that Idunn writes to is full.',
    remedy: 'Free space on the full disk; idunn doctor --disk shows what can be freed.',
  }),
  'store-fault': systemRetryable({
    reason: 'Idunn cannot read or write the record store, and takes no action until it can.',
    remedy: 'Run idunn doctor; make room on the disk of the state directory or restore the store.',
  }),
  'admitted-unjudged': systemRetryable({
    reason: 'Idunn could not check the service’s process.',
    remedy: 'Run idunn doctor; Idunn retries the check.',
  }),
});
