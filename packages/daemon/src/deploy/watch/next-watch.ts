// Works out which versions a service has served, and creates the watch for its latest deployment.

import { type Admission, admissionsOf, type TargetRecord } from '@idunn/authority';
import { codeVersionOf } from '@idunn/config';
import { readRecord } from '../../core/records.ts';
import { NO_FINDINGS, type ServedVersion, type Watch } from './record.ts';
import { isSameVersion, type VersionSources } from './same-version.ts';
import { withNextVersion } from './versions.ts';

/** Adds the versions that went live after the known ones. Some had no watch, such as that of an automatic rollback. */
export async function versionsNow(
  sources: VersionSources,
  record: TargetRecord,
  known: readonly ServedVersion[],
): Promise<readonly ServedVersion[]> {
  const admissions = admissionsOf(record);
  // Admissions are newest first. If no version is known yet, take the live one and its predecessor.
  const isNew = ({ admittedAt, transaction }: Admission, at: number): boolean =>
    known[0] === undefined
      ? at < 2
      : transaction !== known[0].transaction && (at === 0 || admittedAt.wallMs > known[0].sinceMs);
  let versions = known;
  for (const [at, admission] of [...admissions.entries()].toReversed()) {
    if (!isNew(admission, at) || admission.beforeMove) continue;
    const before = admissions[at + 1];
    if (before?.beforeMove) versions = [];
    if (versions.length > 0 && before && (await isSameVersion(sources, before, admission))) continue;

    const { transaction, release, revision, imagesMark, admittedAt } = admission;
    const code = { revision, ...(imagesMark && { imagesMark }) };
    const tx = await readRecord(sources.store, 'transaction', transaction);
    // The new version gets its first requests during the handover, a moment before its admission.
    const switchMs = (tx?.log.find(({ phase }) => phase === 'incumbent-fenced')?.at ?? admittedAt).wallMs;
    const next = { transaction, release, ...code, sinceMs: admittedAt.wallMs, verdict: 'unproven' } as const;

    // A restore with its code ends with an ordinary deployment. The versions that it skips no longer fit the data.
    const restoredMs = record.restoredAt?.wallMs ?? 0;
    const followsRestore = restoredMs > (versions[0]?.sinceMs ?? 0) && restoredMs <= admittedAt.wallMs;
    const isEarlier = [...versions, ...admissions.slice(at + 1)].map(codeVersionOf).includes(codeVersionOf(code));
    const isRollback = tx?.request.kind === 'rollback' || (followsRestore && isEarlier);
    versions = withNextVersion(versions, next, { switchMs, isRollback });
  }
  return versions;
}

/** The watch of the first of these versions. `before` is the watch that it replaces. */
export function nextWatch(
  target: string,
  [watched, ...earlier]: readonly [ServedVersion, ...ServedVersion[]],
  {
    before,
    watchMs,
    isRollback,
  }: { readonly before: Watch | null; readonly watchMs: number; readonly isRollback: boolean },
): Watch {
  const { transaction, revision, sinceMs } = watched;
  const [since = '', until = ''] = [0, watchMs].map((ms) => new Date(sinceMs + ms).toISOString());
  const [last] = earlier;
  const previous = last && {
    release: last.release,
    revision: last.revision,
    sinceMs: last.sinceMs,
    untilMs: last.untilMs ?? sinceMs,
  };
  const isRetry = before?.blame?.isWithdrawn === true && before.blame.revision === revision;
  return {
    schema: 'idunn.watch/v1',
    target,
    shown: { transaction, revision, state: 'watching', since, until, because: null },
    previous: previous ?? null,
    ...(isRollback && { isRollback }),
    operationId: null,
    ...NO_FINDINGS,
    versions: [watched, ...earlier],
    earlierBlame: isRetry || (isRollback && before?.shown.state === 'errors') ? before.blame : null,
  };
}
