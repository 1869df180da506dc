import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const driversErrors = entries({
  'activation-damaged': systemFinal({
    reason: 'The launch document of an activation cannot be read or was not signed by this authority.',
    remedy: 'Run idunn up again: it creates a new activation.',
  }),
  'activation-differs': systemFinal({
    reason: 'An activation of this id was created for another incarnation.',
    remedy: 'Run idunn up again: it creates a new activation.',
  }),
  'activation-spent': systemFinal({
    reason: 'The program of this activation was started before and has ended; an activation is started once.',
    remedy: 'Run idunn up again: it creates a new activation.',
  }),
  'join-closed': systemRetryable({
    reason: 'A further process starts only beside a main process that runs and holds the lease.',
    remedy: 'Run idunn status, and try again when the target serves.',
  }),
  'join-needs-control-group': userFinal({
    reason: 'Without a control group, Idunn cannot prove that a further process has ended with the main one.',
    remedy:
      'Run idunn setup, or start the daemon in another control group that is delegated to it (systemd: ' +
      'Delegate=yes). Start an agent by its install command. Then deploy or restart.',
  }),
  'activation-start-unknown': systemRetryable({
    reason: 'Idunn cannot tell whether this activation’s program is running.',
    remedy: 'Run idunn doctor, end what it names, then run idunn up again.',
  }),
  'gate-process-gone': systemFinal({
    reason: 'The launcher exited before it could start the program.',
    remedy: 'No action is needed: Idunn creates a new activation. idunn logs shows the last output.',
  }),
  'writable-paths-unavailable': userRetryable({
    reason: 'The scratch paths and mounted stores of a program cannot be made on this machine.',
    remedy: 'Install bubblewrap and let it make namespaces; idunn doctor says what is in the way.',
  }),
  'join-unsupported': userFinal({
    reason: 'The workload driver cannot run this companion, job or command.',
    remedy: 'Use a workload driver that can run further processes, or take them out of the recipe.',
  }),
  'gate-unsupported': userFinal({
    reason: 'An unmodified program with state needs a gated start, and its workload driver offers none.',
    remedy: 'Use a workload driver that can gate, or embed Idunn in the program.',
  }),
  'gate-stays-closed': systemRetryable({
    reason: 'A launcher did not accept its grant and still waits, or its process cannot be identified.',
    remedy: 'No action is needed: Idunn rereads the lease row and repeats the grant. idunn status shows the holder.',
  }),
  'gate-opened-otherwise': systemFinal({
    reason: 'The program of this activation was let through its gate under another epoch.',
    remedy: 'Run idunn up again: it creates a new activation.',
  }),
  'rehearsal-failed': userFinal({
    reason: 'The program did not become healthy on a copy of its state; the incumbent was not touched.',
    remedy:
      'Read the last probe and the last lines of its log, correct the program, and run idunn up again. ' +
      'If it needs a provider to start, set network = true under [rehearsal] in the binding.',
  }),
  'rehearsal-exposed': userFinal({
    reason: 'The rehearsal would use the live state, because Idunn cannot confine the program to a copy.',
    remedy:
      'Install bubblewrap (idunn doctor says whether it works), or pass every state path through a slot: ' +
      '{state-path:ID}.',
  }),
  'rehearsal-too-large': userFinal({
    reason: 'The state exceeds the copy limit for a rehearsal.',
    remedy: 'Raise copy_limit_bytes under [rehearsal] in the binding, or make the state smaller.',
  }),
  'rehearsal-no-space': userRetryable({
    reason: 'The disk has no room for a copy of the state, on which the program would be rehearsed.',
    remedy: 'Free space on the disk of the fleet’s state directory, then run idunn up again.',
  }),
  'activation-not-minted': systemFinal({
    reason: 'The activation directory is missing.',
    remedy: 'Run idunn up again: it creates a new activation.',
  }),
  'socket-path-too-long': userFinal({
    reason: 'The path of the activation socket is longer than a Unix socket may have.',
    remedy: 'Set a shorter runtime directory in fleet.toml.',
  }),
  'ports-exhausted': userRetryable({
    reason: 'Every port of the endpoint range is taken.',
    remedy: 'Widen the endpoint range in the binding, or stop what listens there.',
  }),
  'secret-missing': userRetryable({
    reason: 'A secret file cannot be read.',
    remedy:
      'Create the file that the binding names for this secret: no link, with mode 0600, in a directory that no other user may write.',
  }),
  'secret-readable-by-others': userRetryable({
    reason: 'A secret file can be read by other users.',
    remedy: 'Run chmod 600 on the file, and replace the secret if somebody may have read it.',
  }),
  'secret-too-large': userFinal({
    reason: 'A secret exceeds the size limit.',
    remedy: 'Keep at most 65,536 bytes in a secret.',
  }),
  'launch-slot-unknown': userFinal({
    reason: 'The launch contract names a slot that this activation cannot fill.',
    remedy: 'Correct the slot in the recipe; docs/reference/recipe.md lists what each slot needs.',
  }),
  'workload-path-closed': userRetryable({
    reason: 'The user of the workload cannot reach what its program needs.',
    remedy: 'Let others pass through the directory (chmod o+x), or name another path in fleet.toml or the binding.',
  }),
  'state-not-opened': userRetryable({
    reason: 'The state could not be given to the user of the workload that holds the lease.',
    remedy:
      'Fix the path in the reason. Idunn transfers no symbolic or hard links. Every directory above the state root ' +
      'must belong to root and be writable only by root.',
  }),
  'limit-not-enforceable': userFinal({
    reason: 'The binding sets a limit that this machine cannot enforce.',
    remedy: 'Take the limit out of the binding, or delegate the controller (or install prlimit) on this machine.',
  }),
  'program-not-startable': userFinal({
    reason: 'The program could not be started.',
    remedy: 'Check that the program of the launch contract exists, is executable and fits this machine.',
  }),
  'state-root-missing': userRetryable({
    reason: 'The state root is missing; it is never created, because an unmounted disk looks the same.',
    remedy: 'On the target’s machine, mount the disk, or create the directory for the user that runs the target.',
  }),
  'store-missing': systemRetryable({
    reason: 'A store that this state had before is missing.',
    remedy: 'Mount its disk or run idunn restore; Idunn does not create an empty replacement.',
  }),
  'store-not-plain': userFinal({
    reason: 'A store must be one plain file with one link, reached without symbolic links.',
    remedy: 'Move the database itself to the path that the binding and the recipe name.',
  }),
  'store-mounted': userFinal({
    reason: 'A store is a mount point of its own, or another mount also shows it.',
    remedy: 'Mount the directory that holds the database instead, once.',
  }),
  'store-filesystem-unfit': userFinal({
    reason: 'A store is on a file system where SQLite’s locking is unreliable.',
    remedy: 'Keep the state root on a local disk.',
  }),
  'store-not-wal': userFinal({
    reason: 'A store is not in WAL mode.',
    remedy: 'Stop every program that uses the database and run sqlite3 FILE "PRAGMA journal_mode=WAL".',
  }),
  'store-unusable': systemRetryable({
    reason: 'A store cannot be opened or written.',
    remedy: 'Check what the message says, run idunn doctor, and repeat the command.',
  }),
  'store-busy': systemRetryable({
    reason: 'A program has locked the database, so Idunn could not write to it.',
    remedy: 'Find what holds the write lock (lsof FILE) and end it, then repeat the command.',
  }),
  'lease-row-missing': systemFinal({
    reason: 'A store that Idunn has leased before has no lease row any more.',
    remedy: 'Run idunn restore with its last backup; idunn status shows what is known.',
  }),
  'lease-row-foreign': userFinal({
    reason: 'The lease row of a store names another state.',
    remedy:
      'Check the state root in the binding; if the state is meant, name the row’s state id as the id of the state.',
  }),
  'lease-not-durable': systemRetryable({
    reason: 'The lease row could not be made durable on the disk.',
    remedy: 'Check the disk and its free space; the transaction resumes when the disk works.',
  }),
  'claim-not-written': systemRetryable({
    reason: 'The owner claim beside the state could not be written.',
    remedy: 'Check that the state root can be written and its disk has space.',
  }),
  'claim-not-durable': systemRetryable({
    reason: 'The owner claim was replaced, but the sync of its directory was not confirmed.',
    remedy: 'Check the disk; the same write is repeated.',
  }),
  'channel-not-listening': userRetryable({
    reason: 'The program does not listen on the socket of its activation.',
    remedy:
      'Embed @idunn/workload, or listen on channel.sock as docs/reference/workload-protocol.md says; idunn logs TARGET shows more.',
  }),
  'channel-foreign-listener': userFinal({
    reason: 'The activation socket belongs to another process than the one that was started.',
    remedy: 'Let the started program itself listen; a wrapper must exec it.',
  }),
  'channel-second-process': userRetryable({
    reason: 'A second process of the same activation runs outside its process tree.',
    remedy: 'End the process that the message names; an activation belongs to one launch.',
  }),
  'channel-process-gone': systemFinal({
    reason: 'The process of the activation is gone or cannot be identified.',
    remedy: 'Run idunn status; Idunn restarts the admitted release.',
  }),
  'channel-proof-failed': userFinal({
    reason: 'The program did not prove that it holds the key of its activation.',
    remedy: 'Run idunn up again; if this repeats, the program does not follow docs/reference/workload-protocol.md.',
  }),
  'channel-closed': systemRetryable({
    reason: 'The connection to the program is closed.',
    remedy: 'Idunn reconnects when it finds the process; idunn status shows whether it is running.',
  }),
  'channel-silent': userRetryable({
    reason: 'The program did not answer in time.',
    remedy: 'Check idunn logs TARGET; Idunn sends the message again.',
  }),
});
