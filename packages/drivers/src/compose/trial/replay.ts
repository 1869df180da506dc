// `MigrationPort.inspect` for a project: a build is observed on a copy of its own.
import type { InspectedChange, Inspection, ReplayChange, ReplayedPage } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { prepareProject } from '../run/prepare.ts';
import { attempt } from './attempt.ts';
import { withChecks } from './checks.ts';
import { onCopy } from './copy.ts';
import { inspectCopy } from './inspect.ts';
import { readMemo } from './memo.ts';
import { fitting, withoutUnfit } from './selection.ts';
import { websiteServices } from './start.ts';
import { freeMemoryBytes, memoryOfServices } from './usage.ts';

const notReplayed = (because: string, lastLines: readonly string[] = []): Outcome<never> =>
  refused(refusal('rehearsal-failed', `${because}.`, { detail: { lastLines: [...lastLines] } }));

export async function replayProject(
  context: ComposeContext,
  change: ReplayChange,
  signal: AbortSignal,
): Promise<Outcome<readonly ReplayedPage[]>> {
  const inspected = await inspectProject(context, change, signal);
  return inspected.ok ? ok(inspected.value.pages) : inspected;
}

export async function inspectProject(
  context: ComposeContext,
  { plan, release, migrations, rehearsal, orders }: InspectedChange,
  signal: AbortSignal,
): Promise<Outcome<Inspection>> {
  const { target, launch, health, state } = plan;
  if (state === null) throw new TypeError('a project always has a state');
  const websites = websiteServices(plan);
  const memo = await readMemo(context, target);
  if (memo.untried?.release === release) return notReplayed('the project did not start on a copy');
  return onCopy(context, { target }, async (copy) => {
    const project = await prepareProject(context, { target, release, launch }, copy.placement, signal);
    if (!project.ok) return project;
    const shape = { model: project.value.model, ...websites, changed: [] };
    const memory = await memoryOfServices(context, target);
    const leftOut = fitting(shape, withoutUnfit(shape, memo.unfit), memory, freeMemoryBytes());
    if (typeof leftOut === 'string') return notReplayed(leftOut);
    // Requests are never sent to a copy with a network, where they could reach real systems.
    const hasNetwork = rehearsal.network === true && orders.requests.length === 0;
    const how = { hasNetwork, runsOneOffs: migrations.length > 0, timeoutMs: rehearsal.timeoutMs };
    const countsData = orders.countsData === true;
    const start = { ...how, project: project.value, health, state, leftOut, changed: [], countsData };
    const tried = await attempt(copy, start, signal, async (started, stop) =>
      withChecks(await inspectCopy(copy, started, orders, stop), { context, project: started.project, orders }, stop),
    );
    if (!tried.ok) return tried;
    if (!tried.value.ok) return notReplayed(`on a copy, ${tried.value.failure.because}`, tried.value.failure.lastLines);
    return ok(tried.value.value.inspection);
  });
}
