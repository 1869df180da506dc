// Starts the last good version on a copy of today's data, and sends it requests.
import type { ReplayedBuilds } from '@idunn/authority';
import { isSkipped } from '@idunn/kernel/text';
import type { ReplayDeps } from '../replay/deps.ts';
import { requestText } from '../replay/mask.ts';
import { inspectOnCopy, ordersOf } from '../replay/orders.ts';
import { replay } from '../replay/replay.ts';
import { whyNoReplay } from '../replay/requests.ts';
import { isSuspect, lacksNetwork } from '../replay/rules/errors.ts';
import { isRepeatable } from '../replay/sample.ts';
import { type OldVersionTrial, PASSED } from './obstacles.ts';
import type { LoggedRequest } from './pages.ts';

/** What a replay needs to run the old version. In `builds`, the old version takes the place of the candidate. */
export interface OldVersion {
  readonly deps: ReplayDeps;
  readonly builds: ReplayedBuilds;
}

/**
 * Replays recent requests on the old version, to see whether it still answers them. `broken` are requests that fail
 * now, and that the old version once answered.
 */
export async function tryOldVersion(
  old: OldVersion | null,
  broken: readonly LoggedRequest[],
  signal: AbortSignal,
): Promise<OldVersionTrial> {
  if (old === null) return { kind: 'not-tried', because: 'it is no longer kept' };
  const { deps, builds } = old;
  const settings = { ...deps.settings, replay: deps.settings.replay === 'off' ? 'off' : 'stop' } as const;
  const replayed = await replay({ ...deps, settings }, builds, signal, () => undefined);
  if (!replayed.ok) return { kind: 'failed', because: replayed.refusal.reason.replace(/^.*?: |\.$/g, '') };
  const { tried, note, warnings, hasFailedAlike } = replayed.value;
  // A replay overlooks a page that both versions fail, but a migration may have broken it for both.
  const [failing] = hasFailedAlike ? await failingInOldVersion(old, broken, signal) : [];
  if (failing !== undefined) return { kind: 'failed', because: `${requestText(failing)} fails too` };
  return tried !== undefined && warnings.length === 0 ? PASSED : { kind: 'not-tried', because: warnings[0] ?? note };
}

/**
 * Returns those of `failures` that the old version fails too. A page that needs the network is left out, because it
 * fails on every copy.
 */
export async function failingInOldVersion(
  old: OldVersion | null,
  failures: readonly LoggedRequest[],
  signal: AbortSignal,
): Promise<readonly LoggedRequest[]> {
  if (old === null || whyNoReplay(old.deps, old.builds) !== null) return [];
  const { deps, builds } = old;
  const requests = failures.filter(isRepeatable).filter(({ path }) => !isSkipped(deps.settings.skip_paths ?? [], path));
  if (requests.length === 0) return [];
  const orders = ordersOf({ visits: requests, measures: {} }, builds.candidate.plan, 'failing');
  const answered = await inspectOnCopy(deps, builds.candidate, orders, signal);
  return requests.filter((_, at) => {
    const page = answered.ok ? answered.value.pages[at] : undefined;
    return page !== undefined && isSuspect(page) && !lacksNetwork(page);
  });
}
