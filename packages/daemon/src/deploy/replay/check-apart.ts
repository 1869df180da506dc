// Runs a recipe's check on a copy of its own. A recipe's data is counted after its sandbox has ended, so the counts of
// a shared copy would blame the new version for what the check has deleted.
import type { Inspection, ReplayedBuild } from '@idunn/authority';
import { RECIPE_CHECK } from '@idunn/config';
import type { ReleaseProgress } from '@idunn/release';
import type { ReplayDeps } from './deps.ts';
import { clauseOf } from './mask.ts';
import { type InspectionScope, inspectOnCopy } from './orders.ts';

export async function checkApart(
  deps: ReplayDeps,
  candidate: ReplayedBuild,
  { checksApart: checks }: InspectionScope,
  signal: AbortSignal,
  progress: ReleaseProgress,
): Promise<Pick<Inspection, 'checks'>> {
  if (checks === undefined) return {};
  progress({ step: 'replay', text: 'running the check on a copy' });
  const inspected = await inspectOnCopy(deps, candidate, { requests: [], repeated: 'failing', checks }, signal);
  if (inspected.ok) return { checks: inspected.value.checks ?? [] };
  return { checks: [{ name: RECIPE_CHECK, ending: 'unseen', lastLines: [clauseOf(inspected.refusal)] }] };
}
