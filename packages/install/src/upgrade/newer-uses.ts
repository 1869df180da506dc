// Why the fleet must not go back to a version, although that version finds no fault in it.
import type { Answer, FleetCheck } from '@idunn/client';
import { decline } from '../system/decline.ts';

export function whyTooOld(version: string, uses: FleetCheck['newerUses'] = []): Answer<never> | null {
  if (uses.length === 0) return null;
  const reason = `${version} is too old for this fleet: ${uses.map(({ what }) => what).join('; ')}.`;
  const remedy = ['Stay on this version, or do this first:', ...new Set(uses.map((use) => use.remedy))].join('\n  ');
  return decline('no-way-back', reason, { remedy });
}

/**
 * Refuses to restore older records if a service has moved since. Those records would place it on its former machine,
 * and start a second writer there (I1). `lost` is the history since those records, as `SUBJECT KIND`.
 */
export function whyRecordsStay(version: string, lost: readonly string[]): Answer<never> | null {
  const moved = new Set(lost.flatMap((line) => /^(\S+) move\.(?:done|failed)$/.exec(line)?.[1] ?? []));
  if (moved.size === 0) return null;
  const reason =
    `${version} reads only the records from before the upgrade. ` +
    `By those it could start these on the data from before their move: ${[...moved].join(', ')}.`;
  return decline('no-way-back', reason, {
    remedy: 'Stay on this version, or name a later package with idunn upgrade.',
  });
}
