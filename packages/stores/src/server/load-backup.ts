import { join } from 'node:path';
import type { VerifiedBackup } from '@idunn/authority';
import type { ServerKind } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { unlinkIfThere } from '@idunn/system/files';
import { dumpNameOf, restoresOnly, restoringOnly } from '../backups/stores.ts';
import type { LoadOrder } from '../store/port.ts';

interface Loading {
  /** The schema of a database that the server still has from an earlier start, or else `null`. */
  survivingSchema(): Promise<Outcome<string | null>>;
  checkSessions(): Promise<Outcome<unknown>>;
  /** Loads a dump into a new database, and returns warnings. Without a file, the database stays empty. */
  load(file: string | null, signal: AbortSignal): Promise<Outcome<readonly string[]>>;
}

/** `StorePort.load` for a server. */
export async function loadBackup(
  kind: ServerKind,
  database: Loading,
  order: LoadOrder,
  backup: VerifiedBackup,
  signal: AbortSignal,
): Promise<Outcome<VerifiedBackup>> {
  const isBareDump = restoresOnly('database', backup);
  const survivingSchema = order.keepsDatabase === true && !isBareDump ? await database.survivingSchema() : ok(null);
  if (!survivingSchema.ok) return survivingSchema;
  if (survivingSchema.value !== null) {
    const warnings = [...(backup.warnings ?? []), 'The server still has the database, so Idunn kept it.'];
    // Drop the backup's data version, because the database that stays may have had later migrations.
    const { revision: _revision, migratedBy: _migratedBy, ...files } = backup;
    return ok({
      ...files,
      digest: restoringOnly('files', backup.digest),
      stateSchema: survivingSchema.value,
      warnings,
    });
  }

  const sessions = await database.checkSessions();
  if (!sessions.ok) return sessions;
  const unpackedDump = join(order.unpacked, dumpNameOf(kind));
  const hasDump = order.manifest?.stores.some((store) => store.kind === kind);
  const loaded = await database.load(isBareDump ? order.file : hasDump ? unpackedDump : null, signal);
  await unlinkIfThere(unpackedDump);
  if (!loaded.ok) return loaded;
  const warnings = [...(backup.warnings ?? []), ...loaded.value];
  return ok({ ...backup, ...(warnings.length > 0 && { warnings }) });
}
