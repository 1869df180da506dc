// Decides whether a release can open a PostgreSQL server's files, or must upgrade them. Pure.
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { describeLibraries, type LibraryChange } from './libraries.ts';
import type { PostgresService } from './locate.ts';

export interface PostgresUpgrade {
  readonly service: string;
  readonly from: VersionedService;
  readonly to: VersionedService;
  /** Set if the version stays, and the files need only new indexes. `from` then equals `to`. */
  readonly libraries?: LibraryChange;
}

export type VersionedService = PostgresService & { readonly major: number };

export interface PostgresChange {
  readonly target: string;
  readonly service: string;
  readonly files: { readonly major: number; readonly directory: string };
  /** The service in the live release, or `null` if none runs. */
  readonly old: VersionedService | null;
  readonly next: VersionedService;
}

/** Returns the upgrade that the files need, or `null` if they can stay as they are. */
export function judgeChange({ target, service, files, old, next }: PostgresChange): Outcome<PostgresUpgrade | null> {
  const versions = `${service} has the files of PostgreSQL ${files.major}, which version ${next.major} cannot read.`;
  if (files.major > next.major) {
    const remedy =
      `Keep version ${files.major}. To go back to an earlier version with its data, and lose every write since, ` +
      `choose a backup in the list of: idunn restore ${target} --with-code`;
    return refused(refusal('migration-rehearsal-failed', versions, { remedy }));
  }
  if (files.major === next.major) {
    if (files.directory === next.directory) return ok(null);
    const reason = `${service} would start empty in ${next.directory}, and its data is in ${files.directory}.`;
    const remedy = `Keep its PGDATA and its volume. To go on without that data, run idunn up ${target} --new-state.`;
    return refused(refusal('compose-drops-data', reason, { remedy }));
  }
  if (old?.major !== files.major || old.directory !== files.directory) {
    const remedy = `Deploy ${service} with PostgreSQL ${files.major} first. While that runs, Idunn can upgrade it.`;
    return refused(refusal('migration-unsupported', versions, { remedy }));
  }
  if (next.isAnonymous && !old.isAnonymous) {
    const reason = `PostgreSQL ${next.major} would keep its data outside the volume of ${service}.`;
    const remedy =
      `In the compose file, mount that volume at ${next.mountTarget} in place of ${old.mountTarget}. ` +
      `Commit, and run idunn up ${target} --upgrade-database`;
    return refused(refusal('compose-drops-data', reason, { remedy }));
  }
  return ok({ service, from: old, to: next });
}

export const describeUpgrade = ({ service, from, to, libraries }: PostgresUpgrade): string =>
  `${service} from ${libraries ? describeLibraries(libraries) : `PostgreSQL ${from.major} to ${to.major}`}`;
