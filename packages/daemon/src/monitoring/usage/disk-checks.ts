import type { DoctorCheck } from '@idunn/client';
import { bytes, type MeasuredDisk, prunableBytes, sharesByKind } from '@idunn/client/words';
import type { DiskSurveys } from './disk-surveys.ts';

/** `doctor` waits only this long. A larger measurement goes on, and the next `doctor` shows it. */
const WITHIN_MS = 300;
const KINDS_NAMED = 3;
/** With a smaller share free, the check is a note. */
const LOW_SHARE = 0.15;
const DETAILS = 'idunn doctor --disk shows what uses it, and what can be freed.';

/** The lines of `idunn doctor` that sum up what fills the disks. `machines` begins with the daemon's own. */
export async function diskChecks(
  surveys: Pick<DiskSurveys, 'read'>,
  machines: readonly string[],
): Promise<DoctorCheck[]> {
  const checks = machines.map(async (machine, index): Promise<DoctorCheck[]> => {
    const check = index === 0 ? 'disk use' : `disk use on ${machine}`;
    const { disks, problem } = await surveys.read(machine, WITHIN_MS);
    if (problem !== null) return [{ check, verdict: 'unknown', detail: problem, remedy: null }];
    // Other checks judge the free space, so a measurement that is still running is no cause for doubt.
    if (disks.length === 0) return [{ check, verdict: 'good', detail: `still measuring; ${DETAILS}`, remedy: null }];
    return disks.map((disk) => ({ check, ...judge(disk) }));
  });
  return (await Promise.all(checks)).flat();
}

function judge(disk: MeasuredDisk): Omit<DoctorCheck, 'check'> {
  const { mount, totalBytes, freeBytes, mayShareBlocks } = disk;
  const largest = sharesByKind(disk)
    .filter(({ kind, bytes: size }) => kind !== 'rest' && size > 0)
    .toSorted((one, other) => other.bytes - one.bytes)
    .slice(0, KINDS_NAMED)
    .map(({ title, bytes: size }) => `${title} ${bytes(size)}`);
  const prunable = prunableBytes([disk]);
  const isLow = freeBytes < totalBytes * LOW_SHARE;
  const facts = [
    `${bytes(freeBytes)} of ${bytes(totalBytes)} free on ${mount}`,
    largest.join(', '),
    prunable > 0 && `${mayShareBlocks ? 'at most ' : ''}${bytes(prunable)} can be freed`,
    !isLow && 'see idunn doctor --disk',
  ];
  const detail = facts.filter(Boolean).join('; ');
  return isLow ? { verdict: 'note', detail, remedy: DETAILS } : { verdict: 'good', detail, remedy: null };
}
