import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

/**
 * The errors that `@idunn/workload` raises inside a managed program. A test in that package checks its own copy against
 * this one.
 */
export const workloadErrors = entries({
  'workload-not-managed': userFinal({
    reason: 'The program was not started by Idunn.',
    remedy: 'Start the program through `idunn up`, or use Idunn.standalone({...}) while developing.',
  }),
  'workload-launch-invalid': systemFinal({
    reason: 'The activation directory of a program is incomplete, damaged, unsigned or meant for another launch.',
    remedy: 'Run `idunn up SERVICE` again, to create a fresh activation directory.',
  }),
  'workload-credential-exposed': systemFinal({
    reason: 'A credential in an activation directory is readable by other users.',
    remedy: 'Run `idunn up SERVICE` for a fresh activation, and find out who changed the file’s permissions.',
  }),
  'workload-already-running': systemFinal({
    reason: 'Another process of the same activation listens on its channel.',
    remedy: 'End the other process of this activation; Idunn starts exactly one for each.',
  }),
  'workload-socket-path-too-long': userFinal({
    reason: 'A socket path is longer than the 107 bytes that a Unix socket address holds.',
    remedy: 'Give the fleet a shorter runtime directory in fleet.toml.',
  }),
  'workload-schema-undeclared': userFinal({
    reason: 'A program with state did not say which state schema it reads and writes.',
    remedy: 'Pass `stateSchema` to Idunn.connect(), as the recipe declares it.',
  }),
  'workload-not-granted': userRetryable({
    reason: 'A program with state reported itself active without the write lease.',
    remedy: 'Wait for the grant: become active in onGrant, or let the SDK do it.',
  }),
  'workload-no-endpoint': userFinal({
    reason: 'A program asked to listen, and its launch has no endpoint.',
    remedy: "Ask for an endpoint in the recipe's launch contract, then run `idunn up SERVICE`.",
  }),
  'workload-secret-unknown': userFinal({
    reason: 'A program asked for a secret that its launch does not give it.',
    remedy: 'Name the secret in the recipe and in the binding, then run `idunn up SERVICE`.',
  }),
  'workload-store-unknown': userFinal({
    reason: 'A program asked for a store that its state contract does not name as that kind.',
    remedy: "Declare the store in the recipe's state contract, then run `idunn up SERVICE`.",
  }),
  'workload-store-not-a-plain-file': userFinal({
    reason: 'A store is missing, is not a regular file, or has more than one link.',
    remedy: 'Put the database file itself, with a single link, at the path of the state contract.',
  }),
  'workload-store-mount-point': userFinal({
    reason: 'A store file is a mount point of its own.',
    remedy: 'Mount the directory that holds the database, never the database file itself.',
  }),
  'workload-store-replaced': userFinal({
    reason: 'The open database is not the file at the path of the store.',
    remedy: 'Replace a store only while no program has it open, then run `idunn up SERVICE`.',
  }),
  'workload-store-uri': userFinal({
    reason: 'A store was named by a SQLite URI or a relative path.',
    remedy: "Name the store by its absolute path in the binding's state root, not by a SQLite URI.",
  }),
  'workload-store-not-wal': userFinal({
    reason: 'A store is not in WAL mode.',
    remedy: 'Run PRAGMA journal_mode=WAL on the database once, while nothing else has it open.',
  }),
  'workload-store-locking': userFinal({
    reason: 'A store is opened with an exclusive locking mode.',
    remedy: 'Leave locking_mode at NORMAL; remove what sets EXCLUSIVE.',
  }),
  'workload-store-without-lease': systemRetryable({
    reason: 'A store carries no lease row.',
    remedy: 'Let Idunn prepare the store: run `idunn up SERVICE` again.',
  }),
  'workload-store-managed': userFinal({
    reason: 'A development process was pointed at a database that Idunn manages.',
    remedy: 'Work on a copy of the database; Idunn.standalone() never takes over managed state.',
  }),
  'workload-store-two-libraries': userFinal({
    reason: 'One process opened a store with two SQLite libraries.',
    remedy: 'Use one SQLite library for all connections of a process to a store.',
  }),
  'workload-not-writer': systemRetryable({
    reason: 'The program may not write now; nothing was done.',
    remedy: 'Answer 503 with Retry-After and Idunn-Rejected: before-effect; the router asks the writer.',
  }),
  'workload-write-nested': userFinal({
    reason: 'A transaction was begun inside another one on the same connection.',
    remedy: 'Use the database handle that the outer callback was given.',
  }),
  'workload-write-async': userFinal({
    reason: 'The callback of a guarded transaction was asynchronous.',
    remedy: 'Make the callback synchronous; await before or after the transaction.',
  }),
  'workload-write-carried': userFinal({
    reason: 'A connection was used by a process that did not open it.',
    remedy: 'Open the store in the process that uses it: call Idunn.connect() there.',
  }),
  'workload-statement-refused': userFinal({
    reason: 'A statement is not allowed inside a guarded transaction.',
    remedy: 'Leave transactions, attached databases and settings to the SDK.',
  }),
  'workload-scope-ended': userFinal({
    reason: 'A database handle was used after its transaction.',
    remedy: 'Use the database handle only inside the callback that it was given to.',
  }),
  'workload-transaction-lost': userRetryable({
    reason: 'A statement ended the guarded transaction before its commit; nothing was written.',
    remedy: 'Nothing was written; look at the cause, and repeat the whole write.',
  }),
  'workload-outcome-unknown': systemRetryable({
    reason: 'The commit of a guarded transaction failed, and whether it is durable is not known.',
    remedy: 'Read back what the write was to change before repeating it.',
  }),
  'workload-connection-limit': userFinal({
    reason: 'A program opened more connections than the limit.',
    remedy: 'Open each store once and share it.',
  }),
  'workload-stop-limit-passed': userRetryable({
    reason: 'The stop handlers of a program did not finish within their time limit.',
    remedy: 'Make the onStop handlers quicker, or raise stopLimitMs and the drain of the binding.',
  }),
});
