// The model of the app in `../app`, and of its data.
import type { BackupVersion } from '@idunn/authority';
import type { ListedBackup } from '../ledger.ts';
import type { Code } from '../server.ts';

export interface Data {
  /** Empty before the first migration. */
  readonly columns: readonly string[];
  readonly applied: readonly number[];
  readonly notes: readonly number[];
}

export const missingFrom = (columns: readonly string[], needed: readonly string[]): string[] =>
  needed.filter((column) => !columns.includes(column));

const bodyAfter = (migrations: Code['migrations']): string =>
  `body_${migrations.findLast(({ kind }) => kind !== 'add')?.id ?? 0}`;

export const fits = ({ migrations }: Code, { columns }: Data): boolean =>
  columns.includes(bodyAfter(migrations)) &&
  migrations.every(({ id, kind }) => kind !== 'add' || columns.includes(`extra_${id}`));

export const showsPage = (code: Code, data: Data): boolean => fits(code, data) && code.bug !== 'page';

export function migrate(
  { migrations, refusesNewerData }: Code,
  data: Data,
  place: 'live' | 'copy',
): { data: Data; succeeded: boolean } {
  const isNewer = data.applied.some((applied) => migrations.every(({ id }) => id !== applied));
  if (isNewer && refusesNewerData) return { data, succeeded: false };
  let now = data.columns.length === 0 ? { ...data, columns: [bodyAfter([])] } : data;
  for (const [index, { id, kind }] of migrations.entries()) {
    if (now.applied.includes(id)) continue;
    const dropped = kind === 'add' ? [] : [bodyAfter(migrations.slice(0, index))];
    if (missingFrom(now.columns, dropped).length > 0) return { data: now, succeeded: false };
    const columns = [...missingFrom(dropped, now.columns), `${kind === 'add' ? 'extra' : 'body'}_${id}`];
    if (kind === 'fail' || (kind === 'fail-live' && place === 'live')) {
      return { data: { ...now, columns, notes: [] }, succeeded: false };
    }
    now = { ...now, columns, applied: [...now.applied, id] };
  }
  return { data: now, succeeded: true };
}

/** What outlasts a daemon. */
export class Disk {
  data: Data = { columns: [], applied: [], notes: [] };
  readonly backups = new Map<string, ListedBackup & { readonly version: BackupVersion; readonly data: Data }>();
  /** The columns that each release had in its first rehearsal. The drivers of servers remember them too. */
  readonly firstColumns = new Map<string, readonly string[]>();
  /** How each migration has ended, by its grant or its activation. */
  readonly runs = new Map<string, 'succeeded' | 'failed' | 'void'>();
  readonly restores = new Set<string>();

  /** A repeat keeps the first backup. */
  backUp(file: string, kind: string, atMs: number, { revision = '', migratedBy, afterFailure }: BackupVersion): void {
    if (this.backups.has(file)) return;
    const version = { revision, ...(migratedBy && { migratedBy }), ...(afterFailure && { afterFailure }) };
    this.backups.set(file, { file, kind, takenAt: new Date(atMs).toISOString(), revision, version, data: this.data });
  }

  /** Migrates the live data at most once for each id. */
  migrateOnce(id: string, code: Code): void {
    if (this.runs.has(id)) return;
    const { data, succeeded } = migrate(code, this.data, 'live');
    this.data = data;
    this.runs.set(id, succeeded ? 'succeeded' : 'failed');
  }
}
