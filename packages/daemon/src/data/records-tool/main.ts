// The program that maintains a fleet's own files, with or without a running daemon. Reads one JSON document on standard
// input and prints one on standard output.
import { homedir } from 'node:os';
import { text } from 'node:stream/consumers';
import type { MaintenanceOrders } from '@idunn/client';
import { type Outcome, ownUser, refusal, refused, StoreFault, systemClock, systemTimers } from '@idunn/kernel';
import { PROGRESS_MARK, withCopyProgress } from '@idunn/kernel/helper';
import { backUpFleet } from '../backups/fleet-backup.ts';
import { restoreFleet } from '../backups/fleet-restore.ts';
import { serviceChanges } from './changes.ts';
import type { MaintenanceContext } from './context.ts';
import { checkFleet, recordedSince, regainRecords, returnRecords, saveRecords } from './records.ts';
import { verifyFleetBackup } from './unpack.ts';

type Kind = keyof MaintenanceOrders;
type Work<K extends Kind> = (
  context: MaintenanceContext,
  ask: MaintenanceOrders[K]['ask'],
) => Promise<Outcome<MaintenanceOrders[K]['answer']>>;

const WORK: { readonly [K in Kind]: Work<K> } = {
  check: checkFleet,
  changes: serviceChanges,
  saveRecords,
  recordedSince,
  returnRecords,
  regainRecords,
  backup: backUpFleet,
  verify: verifyFleetBackup,
  restore: restoreFleet,
  // Imported lazily, because the S3 client is large.
  fetch: async (context, ask) => (await import('./fetch.ts')).fetchBackup(context, ask),
  recover: async (context, ask) => (await import('./recover.ts')).recoverFleet(context, ask),
  fetchForRecovery: async (context, ask) => (await import('./recover.ts')).fetchForRecovery(context, ask),
  endRecovery: async (context, ask) => (await import('./recover.ts')).endRecovery(context, ask),
  markRestored: async (context, ask) => (await import('./recover-service.ts')).markRestored(context, ask),
  findService: async (context, ask) => (await import('./recover-service.ts')).findService(context, ask),
  planService: async (context, ask) => (await import('./recover-service.ts')).planService(context, ask),
  endService: async (context, ask) => (await import('./recover-service.ts')).endService(context, ask),
};

interface Orders<K extends Kind> {
  readonly kind: K;
  readonly directory: string;
  readonly ask: MaintenanceOrders[K]['ask'];
}

function follow<K extends Kind>({ kind, directory, ask }: Orders<K>): Promise<Outcome<unknown>> {
  const account = { root: process.geteuid?.() === 0, home: homedir(), environment: process.env };
  const context = { directory, account, user: ownUser(), clock: systemClock(), timers: systemTimers };
  return withCopyProgress(
    (note) => void process.stderr.write(`${PROGRESS_MARK}${note.text}\n`),
    () => WORK[kind](context, ask),
  );
}

// This program writes private keys.
process.umask(0o077);
const outcome = await follow(JSON.parse(await text(process.stdin)) as Orders<Kind>).catch((error: unknown) => {
  if (error instanceof StoreFault) return refused(refusal(error.code, error.message));
  if (error instanceof Error && 'syscall' in error) return refused(refusal('files-unusable', error.message));
  throw error;
});
process.stdout.write(`${JSON.stringify(outcome)}\n`);
