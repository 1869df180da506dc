import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const driversErrors = entries({
  'activation-damaged': systemFinal({
    reason: 'The file that describes a start cannot be read, or was not signed by this fleet.',
    remedy: 'Run idunn up again: it starts a new process.',
  }),
  'activation-differs': systemFinal({
    reason: 'The id of this start is already in use for another release.',
    remedy: 'Run idunn up again: it starts a new process.',
  }),
  'activation-spent': systemFinal({
    reason: 'This start has already run and ended, and cannot be repeated.',
    remedy: 'Run idunn up again: it starts a new process.',
  }),
  'join-closed': systemRetryable({
    reason: 'A worker, job or command starts only while the service is live.',
    remedy: 'Run idunn status, and try again when the service serves.',
  }),
  'join-needs-control-group': userFinal({
    reason: 'Without a control group, Idunn cannot prove that a worker, job or command has ended with the service.',
    remedy:
      'Run idunn setup, or start the daemon in another control group that is delegated to it (systemd: ' +
      'Delegate=yes). Start an agent by its install command. Then deploy or restart.',
  }),
  'activation-start-unknown': systemRetryable({
    reason: 'Idunn cannot tell whether the program is running.',
    remedy: 'Run idunn doctor, end what it names, then run idunn up again.',
  }),
  'gate-process-gone': systemFinal({
    reason: 'The launcher exited before it could start the program.',
    remedy: 'No action is needed: Idunn starts it again. idunn logs shows the last output.',
  }),
  'writable-paths-unavailable': userRetryable({
    reason: 'The scratch paths and mounted stores of a program cannot be made on this machine.',
    remedy: 'Install bubblewrap and let it make namespaces; idunn doctor says what is in the way.',
  }),
  'isolation-unavailable': userRetryable({
    reason: 'This machine cannot keep a preview from the files and ports of other services.',
    remedy: 'Run the daemon as root on Linux 5.8 or newer, and install bubblewrap, util-linux and mount.',
  }),
  'join-unsupported': userFinal({
    reason: 'The driver in the binding cannot run this worker, job or command.',
    remedy: 'Choose a workload.driver that can run them, or take them out of the recipe.',
  }),
  'gate-unsupported': userFinal({
    reason: 'The driver in the binding cannot delay a program’s start until it has the lease.',
    remedy: 'Choose another workload.driver, or use the SDK in the program.',
  }),
  'gate-stays-closed': systemRetryable({
    reason: 'A program still waits to start although it has the lease, or its process cannot be identified.',
    remedy: 'No action is needed: Idunn tries again. idunn status --verbose shows who has the lease.',
  }),
  'gate-opened-otherwise': systemFinal({
    reason: 'The program was already started under another lease.',
    remedy: 'Run idunn up again: it starts a new process.',
  }),
  'rehearsal-failed': userFinal({
    reason: 'The new version did not become healthy on a copy of the data; the old version was not touched.',
    remedy:
      'Read the last health check and log lines, correct the program, and run idunn up again. If it needs more ' +
      'time, set timeout_ms under [rehearsal] in the binding. If it needs the network, a file in the fleet, /run or ' +
      '/tmp, or a local socket to start, set network = true there. The copy can then act on real systems, and ' +
      'Idunn replays no requests.',
  }),
  'rehearsal-exposed': userFinal({
    reason: 'The rehearsal would use the live data, because Idunn cannot confine the program to a copy.',
    remedy:
      'Install bubblewrap (idunn doctor says whether it works), or give the program the path of every store with ' +
      '{state-path:ID}.',
  }),
  'rehearsal-too-large': userFinal({
    reason: 'The state exceeds the copy limit for a rehearsal.',
    remedy: 'Raise copy_limit_bytes under [rehearsal] in the binding, or make the state smaller.',
  }),
  'rehearsal-no-space': userRetryable({
    reason: 'The disk has no room for a copy of the state, on which the program would be rehearsed.',
    remedy:
      'Free space on the disk of the fleet’s state directory, then run idunn up again. ' +
      'idunn doctor --disk shows what can be freed.',
  }),
  'activation-not-minted': systemFinal({
    reason: 'The runtime directory of this start is missing.',
    remedy: 'Run idunn up again: it starts a new process.',
  }),
  'socket-path-too-long': userFinal({
    reason: 'A socket’s path in the runtime directory is longer than the system allows.',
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
    reason: 'The recipe or binding has a placeholder that Idunn cannot fill in here.',
    remedy: 'Correct the placeholder; docs/reference/recipe.md lists what each slot needs.',
  }),
  'workload-path-closed': userRetryable({
    reason: 'The service’s user cannot reach a path that its program needs.',
    remedy: 'Let others pass through the directory (chmod o+x), or name another path in fleet.toml or the binding.',
  }),
  'state-not-opened': userRetryable({
    reason: 'Idunn could not give the data to the service’s user.',
    remedy:
      'Fix the path in the reason. Idunn transfers no symbolic or hard links. Every directory above the data ' +
      'directory must belong to root and be writable only by root.',
  }),
  'limit-not-enforceable': userFinal({
    reason: 'The binding sets a limit that this machine cannot enforce.',
    remedy: 'Take the limit out of the binding, or delegate the controller (or install prlimit) on this machine.',
  }),
  'program-not-startable': userFinal({
    reason: 'The program could not be started.',
    remedy: 'Check that the program in [service] of the recipe exists, is executable and fits this machine.',
  }),
  'state-root-missing': userRetryable({
    reason: 'The data directory is missing. Idunn never creates it, because an unmounted disk looks the same.',
    remedy: 'On the service’s machine, mount the disk, or create the directory for the user that runs the service.',
  }),
  'store-missing': systemRetryable({
    reason: 'A store that the service had before is missing.',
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
    remedy: 'Keep the data directory on a local disk.',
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
      'Check the data directory in the binding; if the state is meant, name the row’s state id as the id of the state.',
  }),
  'lease-not-durable': systemRetryable({
    reason: 'The lease row could not be made durable on the disk.',
    remedy: 'Check the disk and its free space; Idunn continues when the disk works.',
  }),
  'claim-not-written': systemRetryable({
    reason: 'Idunn could not write the file that says which fleet owns the data.',
    remedy: 'Check that the data directory can be written and its disk has space.',
  }),
  'claim-not-durable': systemRetryable({
    reason: 'Idunn replaced the file that says which fleet owns the data, but the disk did not confirm it.',
    remedy: 'Check the disk; the same write is repeated.',
  }),
  'channel-not-listening': userRetryable({
    reason: 'The program does not listen on the socket of its activation.',
    remedy:
      'Embed @idunn/workload, or listen on channel.sock as docs/reference/workload-protocol.md says; idunn logs ' +
      'SERVICE shows more.',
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
    reason: 'The service’s process is gone or cannot be identified.',
    remedy: 'Run idunn status; Idunn restarts the live release.',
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
    remedy: 'Check idunn logs SERVICE; Idunn sends the message again.',
  }),
});
