import { commitOfVersion, type Plan } from '@idunn/config';
import { adviceOn } from '../../decisions/data-version/advice.ts';
import { currentVersion, type DataRecords } from '../../decisions/data-version/version.ts';
import type { TargetView } from '../api.ts';

/** The version of a target's data. `plan` is that of the admitted build, or of the one that served last. */
export function dataView(records: DataRecords, plan: Plan): NonNullable<TargetView['data']> {
  const version = currentVersion(records);
  const { admitted, stranded, cut, down, restoredAt } = records.target;
  // No advice is given during an unfinished deployment, whose incident has its own.
  const advice = admitted !== null && stranded === null && cut === undefined && adviceOn(version, plan);
  // Suggest the restored data's commit only if nothing has served since the restore. A commit that has served since was
  // the operator's choice, and a start must not replace it.
  const startWith = down && restoredAt && restoredAt.wallMs >= down.at.wallMs && version.revision;
  return {
    revision: version.revision,
    migratedBy: version.migratedBy[0] ?? null,
    ...(startWith && { startWith: commitOfVersion(startWith) }),
    ...(advice && { advice }),
  };
}
