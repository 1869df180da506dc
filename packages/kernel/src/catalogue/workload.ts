import { entries, SYSTEM_FINAL, SYSTEM_RETRYABLE, USER_FINAL, USER_RETRYABLE } from './entry.ts';

/**
 * The errors that `@idunn/workload` raises inside a managed program. A test in that package checks its own copy against
 * this one.
 */
export const workloadErrors = entries({
  'workload-not-managed': {
    reason: 'The program was not started by Idunn.',
    remedy: 'Start the program through `idunn up`, or use Idunn.standalone({...}) while developing.',
    ...USER_FINAL,
  },
  'workload-launch-invalid': {
    reason: 'The activation directory of a program is incomplete, damaged, unsigned or meant for another launch.',
    remedy: 'Run `idunn up TARGET` again, to create a fresh activation directory.',
    ...SYSTEM_FINAL,
  },
  'workload-credential-exposed': {
    reason: 'A credential in an activation directory is readable by other users.',
    remedy: 'Run `idunn up TARGET` for a fresh activation, and find out who changed the file’s permissions.',
    ...SYSTEM_FINAL,
  },
  'workload-already-running': {
    reason: 'Another process of the same activation listens on its channel.',
    remedy: 'End the other process of this activation; Idunn starts exactly one for each.',
    ...SYSTEM_FINAL,
  },
  'workload-socket-path-too-long': {
    reason: 'A socket path is longer than the 107 bytes that a Unix socket address holds.',
    remedy: 'Give the fleet a shorter runtime directory in fleet.toml.',
    ...USER_FINAL,
  },
  'workload-schema-undeclared': {
    reason: 'A program with state did not say which state schema it reads and writes.',
    remedy: 'Pass `stateSchema` to Idunn.connect(), as the recipe declares it.',
    ...USER_FINAL,
  },
  'workload-not-granted': {
    reason: 'A program with state reported itself active without the write lease.',
    remedy: 'Wait for the grant: become active in onGrant, or let the SDK do it.',
    ...USER_RETRYABLE,
  },
  'workload-no-endpoint': {
    reason: 'A program asked to listen, and its launch has no endpoint.',
    remedy: "Ask for an endpoint in the recipe's launch contract, then run `idunn up TARGET`.",
    ...USER_FINAL,
  },
  'workload-secret-unknown': {
    reason: 'A program asked for a secret that its launch does not give it.',
    remedy: 'Name the secret in the recipe and in the binding, then run `idunn up TARGET`.',
    ...USER_FINAL,
  },
  'workload-store-unknown': {
    reason: 'A program asked for a store that its state contract does not name as that kind.',
    remedy: "Declare the store in the recipe's state contract, then run `idunn up TARGET`.",
    ...USER_FINAL,
  },
  'workload-store-not-a-plain-file': {
    reason: 'A store is missing, is not a regular file, or has more than one link.',
    remedy: 'Put the database file itself, with a single link, at the path of the state contract.',
    ...USER_FINAL,
  },
  'workload-store-mount-point': {
    reason: 'A store file is a mount point of its own.',
    remedy: 'Mount the directory that holds the database, never the database file itself.',
    ...USER_FINAL,
  },
  'workload-store-replaced': {
    reason: 'The open database is not the file at the path of the store.',
    remedy: 'Replace a store only while no program has it open, then run `idunn up TARGET`.',
    ...USER_FINAL,
  },
  'workload-store-uri': {
    reason: 'A store was named by a SQLite URI or a relative path.',
    remedy: "Name the store by its absolute path in the binding's state root, not by a SQLite URI.",
    ...USER_FINAL,
  },
  'workload-store-not-wal': {
    reason: 'A store is not in WAL mode.',
    remedy: 'Run PRAGMA journal_mode=WAL on the database once, while nothing else has it open.',
    ...USER_FINAL,
  },
  'workload-store-locking': {
    reason: 'A store is opened with an exclusive locking mode.',
    remedy: 'Leave locking_mode at NORMAL; remove what sets EXCLUSIVE.',
    ...USER_FINAL,
  },
  'workload-store-without-lease': {
    reason: 'A store carries no lease row.',
    remedy: 'Let Idunn prepare the store: run `idunn up TARGET` again.',
    ...SYSTEM_RETRYABLE,
  },
  'workload-store-managed': {
    reason: 'A development process was pointed at a database that Idunn manages.',
    remedy: 'Work on a copy of the database; Idunn.standalone() never takes over managed state.',
    ...USER_FINAL,
  },
  'workload-store-two-libraries': {
    reason: 'One process opened a store with two SQLite libraries.',
    remedy: 'Use one SQLite library for all connections of a process to a store.',
    ...USER_FINAL,
  },
  'workload-not-writer': {
    reason: 'The program may not write now; nothing was done.',
    remedy: 'Answer 503 with Retry-After and Idunn-Rejected: before-effect; the router asks the writer.',
    ...SYSTEM_RETRYABLE,
  },
  'workload-write-nested': {
    reason: 'A transaction was begun inside another one on the same connection.',
    remedy: 'Use the database handle that the outer callback was given.',
    ...USER_FINAL,
  },
  'workload-write-async': {
    reason: 'The callback of a guarded transaction was asynchronous.',
    remedy: 'Make the callback synchronous; await before or after the transaction.',
    ...USER_FINAL,
  },
  'workload-write-carried': {
    reason: 'A connection was used by a process that did not open it.',
    remedy: 'Open the store in the process that uses it: call Idunn.connect() there.',
    ...USER_FINAL,
  },
  'workload-statement-refused': {
    reason: 'A statement is not allowed inside a guarded transaction.',
    remedy: 'Leave transactions, attached databases and settings to the SDK.',
    ...USER_FINAL,
  },
  'workload-scope-ended': {
    reason: 'A database handle was used after its transaction.',
    remedy: 'Use the database handle only inside the callback that it was given to.',
    ...USER_FINAL,
  },
  'workload-transaction-lost': {
    reason: 'A statement ended the guarded transaction before its commit; nothing was written.',
    remedy: 'Nothing was written; look at the cause, and repeat the whole write.',
    ...USER_RETRYABLE,
  },
  'workload-outcome-unknown': {
    reason: 'The commit of a guarded transaction failed, and whether it is durable is not known.',
    remedy: 'Read back what the write was to change before repeating it.',
    ...SYSTEM_RETRYABLE,
  },
  'workload-connection-limit': {
    reason: 'A program opened more connections than the limit.',
    remedy: 'Open each store once and share it.',
    ...USER_FINAL,
  },
  'workload-stop-limit-passed': {
    reason: 'The stop handlers of a program did not finish within their time limit.',
    remedy: 'Make the onStop handlers quicker, or raise stopLimitMs and the drain of the binding.',
    ...USER_RETRYABLE,
  },
});
