// Starts the last good version on a copy of today's data, and sends it requests.
import type { InspectedProcess, ReplayedBuilds } from '@idunn/authority';
import { isSkipped } from '@idunn/kernel/text';
import type { ReplayDeps } from '../replay/deps.ts';
import { clauseOf, requestText } from '../replay/mask.ts';
import { inspectOnCopy, ordersOf } from '../replay/orders.ts';
import { replay } from '../replay/replay.ts';
import { whyNoCopy, whyNoReplay } from '../replay/requests.ts';
import { isSuspect, lacksNetwork } from '../replay/rules/errors.ts';
import { isRepeatable } from '../replay/sample.ts';
import { type OldVersionTrial, PASSED } from './obstacles.ts';
import type { LoggedRequest } from './pages.ts';
import type { TrialDemands } from './watched.ts';

/** How long the old version's processes must run on the copy. A program that cannot read its data exits at once. */
const RUNNING_MS = 10_000;

/** What a replay needs to run the old version. In `builds`, the old version takes the place of the candidate. */
export interface OldVersion {
  readonly deps: ReplayDeps;
  readonly builds: ReplayedBuilds;
}

/** Replays recent requests on the old version, to see whether it still answers them. */
export async function tryOldVersion(
  old: OldVersion | null,
  { broken, running }: TrialDemands,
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
  if (running !== undefined && tried === undefined && !hasFailedAlike && warnings.length === 0)
    return startOldVersion(old, running, signal);
  return tried !== undefined && warnings.length === 0 ? PASSED : { kind: 'not-tried', because: warnings[0] ?? note };
}

/** Starts the old version on a copy, and sees whether the processes keep running there. */
async function startOldVersion(
  { deps, builds }: OldVersion,
  running: readonly string[],
  signal: AbortSignal,
): Promise<OldVersionTrial> {
  const why = whyNoCopy(builds.candidate.plan, builds.live.plan);
  if (why !== null) return { kind: 'not-tried', because: why };
  const processes = { leastMs: 0, suspects: Object.fromEntries(running.map((name) => [name, RUNNING_MS])) };
  const orders = ordersOf({ visits: [], measures: { processes } }, builds.candidate.plan, 'failing');
  const inspected = await inspectOnCopy(deps, builds.candidate, orders, signal);
  // A start that fails may only lack the network.
  if (!inspected.ok) return { kind: 'not-tried', because: clauseOf(inspected.refusal) };
  return trialOfProcesses(running, inspected.value.processes ?? []);
}

/**
 * Passes only if every process that must be `running` has kept running on the copy. It never fails, because a failure
 * leads to the advice to restore a backup: a bot may exit on every copy, and a job does so by design.
 */
export function trialOfProcesses(running: readonly string[], seen: readonly InspectedProcess[]): OldVersionTrial {
  const { name, exit } = seen.find((one) => one.exit !== undefined) ?? {};
  if (exit !== undefined) return { kind: 'not-tried', because: `${name} ${exit.how} on a copy` };
  if (seen.length === 0) return { kind: 'not-tried', because: 'none of its processes ran on a copy' };
  const absent = running.find((wanted) => !seen.some((one) => one.name === wanted));
  return absent === undefined ? PASSED : { kind: 'not-tried', because: `${absent} did not run on a copy` };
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
