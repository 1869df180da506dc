// Runs a project's own checks on its copy, each as `docker compose run --rm --no-deps` would.

import { join } from 'node:path';
import type { CheckResult, InspectionOrders } from '@idunn/authority';
import { checksOf } from '@idunn/config';
import { workTimers } from '@idunn/kernel/helper';
import type { ReleaseProgress } from '@idunn/release';
import { placePrivate, unlinkIfThere } from '@idunn/system/files';
import { send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { removeContainer, runArguments } from '../jobs/in-new-container.ts';
import { withJob } from '../jobs/model.ts';
import { withAttachments } from '../links/attachments.ts';
import { joinSharedNetworks } from '../links/networks.ts';
import type { RunnableProject } from '../ports.ts';
import { composeError, modelForCompose, variablesForCompose } from '../run/compose-up.ts';
import { inspectContainer, lastLines } from '../run/engine-api.ts';
import { checkMounts, mountsInData } from '../run/mounts.ts';
import { guardNestedMounts } from '../run/nested-mounts.ts';
import { hidingCredentials } from './credentials.ts';
import type { TimedInspection } from './inspect.ts';

const LAST_LINES = 30;
/** How long Compose may take to start a container. */
const START_MS = 120_000;

interface CheckRun {
  readonly context: ComposeContext;
  /** The project on its copy, with the isolated model (C2). */
  readonly project: RunnableProject;
  readonly orders: InspectionOrders | undefined;
  readonly progress?: ReleaseProgress | undefined;
}

/** Adds the results of the checks. Call it last, because a check may write. The first failure ends the run. */
export async function withChecks(
  inspected: TimedInspection,
  run: CheckRun,
  signal: AbortSignal,
): Promise<TimedInspection> {
  const { context, orders, progress } = run;
  if (orders?.checks === undefined) return inspected;
  const { project } = hidingCredentials(run, orders.requests);
  const beganMs = context.clock.monotonicMs();
  const overdue = new AbortController();
  const withdraw = workTimers(context.timers).after(orders.checks.timeoutMs, () => overdue.abort());
  const checks: CheckResult[] = [];
  try {
    for (const name of checksOf(project.launch)) {
      progress?.({ step: 'trial', text: `running the check ${name}` });
      const result = await runCheck(context, project, name, AbortSignal.any([signal, overdue.signal]));
      checks.push(result);
      if (result.ending !== 'unseen' && result.exitCode !== 0) break;
    }
  } finally {
    withdraw();
  }
  const inspectionMs = inspected.inspectionMs + context.clock.monotonicMs() - beganMs;
  return { inspection: { ...inspected.inspection, checks }, inspectionMs };
}

async function runCheck(
  context: ComposeContext,
  project: RunnableProject,
  name: string,
  signal: AbortSignal,
): Promise<CheckResult> {
  const unseen = (why: string): CheckResult => ({ name, ending: 'unseen', lastLines: [project.redact(why)] });
  if (project.model.services[name] === undefined) return unseen('the machine has too little free memory');
  const id = `${project.placement.name}_${name}.check`;
  try {
    const failure = await startCheck(context, project, name, id);
    if (failure !== null) return failure;
    const waited = await send(context.engine, { method: 'POST', path: `/containers/${id}/wait`, signal });
    const found = await inspectContainer(context, id);
    if (!found.ok) return unseen(found.refusal.reason);
    if (found.value === null) return unseen('its container was removed');
    const { isRunning, exitCode } = found.value;
    if (isRunning && !signal.aborted) return unseen(waited.ok ? 'Docker lost track of it' : waited.refusal.reason);
    const hasPassed = !isRunning && exitCode === 0;
    const lines = hasPassed ? [] : await lastLines(context, found.value, LAST_LINES, project.redact);
    return { name, ...(isRunning ? { ending: 'late' } : { ending: 'exited', exitCode }), lastLines: lines };
  } finally {
    // If this fails, the container goes with the rest of the copy.
    await removeContainer(context, id);
  }
}

/** Returns `null` once the container runs. */
async function startCheck(
  context: ComposeContext,
  project: RunnableProject,
  name: string,
  container: string,
): Promise<CheckResult | null> {
  const { placement, redact } = project;
  const mounts = mountsInData(project, [name]).map(({ path }) => path);
  const safe = await checkMounts(placement, mounts);
  const attached = safe.ok ? await joinSharedNetworks(context, project, { containers: [], kept: new Set() }) : safe;
  if (!attached.ok) return { name, ending: 'unseen', lastLines: [redact(attached.refusal.reason)] };
  const guarded = withAttachments(await guardNestedMounts(context, project.model, placement), attached.value);
  const model = modelForCompose(guarded, { subnets: {}, numbers: {} }, null);
  const file = join(placement.privateDirectory, 'check.json');
  await placePrivate(file, JSON.stringify(withJob(model, name, name, [])));

  const ended = await context.compose.run({
    args: runArguments(placement.name, file, container, name),
    variables: variablesForCompose(project),
    signal: AbortSignal.timeout(START_MS),
  });
  await unlinkIfThere(file);
  if (!ended.ok) return { name, ending: 'unseen', lastLines: [redact(ended.refusal.reason)] };
  if (ended.value.code === 0) return null;
  return { name, ending: 'unstarted', lastLines: composeError(redact(ended.value.stderr)) };
}
