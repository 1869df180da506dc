import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { withHookAttachments } from '../links/attachments.ts';
import { connectProject } from '../links/connect.ts';
import { removeRelays } from '../links/relays.ts';
import { sortGenerations, type WebsiteOverlap, withSuccessorLabels } from '../overlap/generations.ts';
import { whyMountsUnshared } from '../overlap/mounts.ts';
import { lateObstacle } from '../overlap/obstacles.ts';
import { whyNotScaled } from '../overlap/scaled.ts';
import type { RunnableProject, StartOrders, StartProject } from '../ports.ts';
import { checkNoFilesMissed, recordImages } from '../postgres/locate.ts';
import { preparePreview, withRootAdvice } from '../preview/start.ts';
import { seedImplicitVolumes, seedVolumes } from '../watch/seed.ts';
import { carryIntoVolumes } from './carry.ts';
import { writeModel } from './compose-up.ts';
import type { ProjectContainer } from './engine-api.ts';
import { ContainerFeed } from './feed.ts';
import { settleCopies } from './give-back.ts';
import { savePreStopHooks } from './hooks.ts';
import { rememberHostnames, withHostnames } from './hostnames.ts';
import { prepareMounts } from './mounts.ts';
import { guardNestedMounts } from './nested-mounts.ts';
import { ensureResources } from './resources.ts';
import { resumableAmong } from './resume.ts';
import { DEFAULT_GRACE_MS } from './services.ts';
import { type StartedProject, Startup } from './startup.ts';
import { removeContainers, stopContainers } from './stop.ts';
import { readLedger } from './stored.ts';

export const startProject: StartProject = async (context, project, orders, signal) => {
  using feed = new ContainerFeed(context, project.placement.name);
  const started = await startFollowing(context, { project, orders, feed, signal });
  return started.ok ? ok({ steady: started.value.steady }) : started;
};

interface StartRequest {
  readonly project: RunnableProject;
  readonly orders: StartOrders;
  readonly feed: ContainerFeed;
  readonly signal: AbortSignal;
  readonly overlap?: WebsiteOverlap;
}

/** Like `startProject`, for a caller that goes on following the containers. */
export async function startFollowing(context: ComposeContext, request: StartRequest): Promise<Outcome<StartedProject>> {
  const ended = new AbortController();
  try {
    const started = await start(context, { ...request, signal: AbortSignal.any([request.signal, ended.signal]) });
    return started.ok || !request.project.launch.isolated ? started : refused(withRootAdvice(started.refusal));
  } catch (error) {
    // File errors are expected here, because containers change their files at any time and a disk may be full.
    const reason = `The data of ${request.project.target} could not be prepared: ${messageOf(error)}.`;
    return refused(refusal('compose-mount-unsafe', reason));
  } finally {
    ended.abort();
  }
}

async function start(context: ComposeContext, request: StartRequest): Promise<Outcome<StartedProject>> {
  const { project, feed, overlap } = request;
  const { model, placement } = project;
  await feed.opened;
  const found = await feed.containers(0);
  if (!found.ok) return found;
  const { kept, leaving, spared } = sortGenerations(model, found.value, overlap);
  const isShared = overlap?.isShared === true;
  // A first deployment has no rehearsal that could have checked the binding's numbers.
  const unscalable = request.orders.runsOneOffs && !placement.isCopy ? await whyNotScaled(project, isShared) : null;
  if (unscalable !== null) return refused(unscalable);
  for (const { service } of spared.filter((container) => !kept.has(container.service))) {
    // Check again, because a secret or the data may have changed since the rehearsal found no obstacle (C1).
    const obstacle = await whyMountsUnshared(model, service, [service], isShared);
    if (obstacle !== null) return refused(refusal('compose-container-failed', lateObstacle(obstacle)));
  }
  // C1: the other old containers have stopped before a file changes or a new container starts.
  const staying = found.value.filter((one) => !spared.includes(one) && !leaving.includes(one));
  const resumed = await makeWay(context, request, { staying, leaving, spared });
  if (!resumed.ok) return resumed;
  const starting = Object.keys(model.services).filter((name) => !kept.has(name));
  const checked = await checkNoFilesMissed(context, project, placement.data, starting);
  if (!checked.ok) return checked;
  await seedVolumes(context, project, (await readLedger(placement)).volumes, request.signal);
  const mounted = await prepareMounts(context, project);
  if (!mounted.ok) return mounted;
  await seedImplicitVolumes(context, project, starting, request.signal);
  const prepared = await request.orders.prepareData?.(starting);
  if (prepared?.ok === false) return prepared;
  const recorded = await recordImages(context, project, starting);
  if (!recorded.ok) return recorded;
  const guarded = await guardNestedMounts(context, model, placement);
  // A relay that is out of date may keep a network from being replaced.
  const unrelayed = placement.isCopy ? ok('none') : await removeRelays(context, project.target, project);
  if (!unrelayed.ok) return unrelayed;
  const addresses = await ensureResources(context, guarded, placement, { kept: staying, spared });
  if (!addresses.ok) return addresses;
  const present = { containers: [...staying, ...spared], kept, stopped: resumed.value };
  const attached = await connectProject(context, project, present, request.signal);
  if (!attached.ok) return attached;
  const orders = project.launch.isolated ? await preparePreview(context, project, request.orders) : ok(request.orders);
  if (!orders.ok) return orders;
  const ledger = await readLedger(placement);
  const connected = withHookAttachments(withHostnames(guarded, project, ledger.hostnames), attached.value);
  await writeModel(context, { ...project, model: withSuccessorLabels(connected, spared) }, addresses.value);
  await savePreStopHooks(project, found.value);
  const started = await new Startup(context, {
    ...request,
    orders: orders.value,
    kept,
    spared: spared.map(({ id }) => id),
    ledger,
    attachments: attached.value,
  }).run();
  if (!started.ok) return started;
  // A full disk must not fail a start that has succeeded. The next start tries again.
  await settleCopies(context, project, started.value.containers).catch(() => null);
  const conflicts = placement.isCopy ? [] : mounted.value;
  return ok({ ...started.value, warnings: [...conflicts, ...started.value.warnings] });
}

/**
 * Stops the leaving containers, and removes those that cannot start again, once their successors have what they
 * inherit. Returns the others.
 */
async function makeWay(
  context: ComposeContext,
  { project, orders, signal }: StartRequest,
  { staying, leaving, spared }: Readonly<Record<'staying' | 'leaving' | 'spared', readonly ProjectContainer[]>>,
): Promise<Outcome<readonly ProjectContainer[]>> {
  const { placement } = project;
  if (placement.isCopy) {
    const removed = await removeContainers(context, placement, leaving, DEFAULT_GRACE_MS);
    return removed.ok ? ok([]) : removed;
  }
  const stopped = await stopContainers(context, placement, leaving, DEFAULT_GRACE_MS);
  if (!stopped.ok) return stopped;
  const halted = leaving.map((container) => ({ ...container, isRunning: false }));
  const resumed = await resumableAmong(context, project, halted, staying);
  if (!resumed.ok) return resumed;
  const replaced = halted.filter((container) => !resumed.value.includes(container));

  await rememberHostnames(project, [...leaving, ...spared, ...staying]);
  const succession = { replaced: [...spared, ...replaced], remaining: [...staying, ...resumed.value] };
  const isDeployment = orders.isDeployment === true;
  const carried = await carryIntoVolumes(context, project, { ...succession, isDeployment }, signal);
  const removed = carried.ok ? await removeContainers(context, placement, replaced, DEFAULT_GRACE_MS) : carried;
  return removed.ok ? resumed : removed;
}
