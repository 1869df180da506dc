// Stops the containers of a target that no activation needs any more. Most of them stay, because only the next start
// knows whether it can use them again.
import type { NextLaunch, StopAnswer } from '@idunn/authority';
import { type LaunchContract, projectOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { ComposeContext } from '../context.ts';
import { disconnectProject } from '../links/connect.ts';
import { extraSuffix, LABEL, livePlacement, privateDirectory, projectName, serviceIn } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { stayingContainers } from '../run/digests.ts';
import { containersOf, containersWith, isExtra, type ProjectContainer } from '../run/engine-api.ts';
import { prepareProject } from '../run/prepare.ts';
import { removeResources } from '../run/resources.ts';
import { RUN_LABEL } from '../run/services.ts';
import { mayStartAgain, removeContainers, stopContainers, stopProject } from '../run/stop.ts';
import { dropSet, keptFiles } from '../watch/kept-sets.ts';
import { dataInLayer } from '../watch/layer-data.ts';
import type { ActivationContext } from './context.ts';
import { type ActivationNote, isAlive, ownsContainers, websiteContainersOf } from './notes.ts';
import { sparedWebsites } from './spared.ts';

/** The time limit for reading the next version's model. Its rehearsal has usually cached it. */
const PREPARE_MS = 60_000;

/** Stops a target's containers, except those that `next` keeps. `launch` is what ran last, if that is known. */
export async function clearContainers(
  context: ActivationContext,
  request: { readonly target: string; readonly graceMs: number; readonly launch?: LaunchContract },
  next: NextLaunch | undefined,
): Promise<StopAnswer> {
  return stopAnswer(await clear(context, request, next));
}

/** Removes the websites' containers of an activation that is leaving, except those that its successor has unchanged. */
export async function clearWebsites(
  { compose, notes }: ActivationContext,
  note: ActivationNote,
  graceMs: number,
): Promise<StopAnswer> {
  const inherited = notes.all().flatMap((other) => (ownsContainers(other) ? idsOf(other) : []));
  const own = websiteContainersOf(note).filter((id) => !inherited.includes(id));
  const found = await containersOf(compose, projectName(compose, note.target), ({ id }) => own.includes(id));
  const placement = { target: note.target, isCopy: false };
  return stopAnswer(found.ok ? await removeContainers(compose, placement, found.value, graceMs) : found);
}

/**
 * Stops the extra containers that neither a further replica nor a canary needs any more. A replica's container stays
 * for that replica's next activation, unless it has a successor, or the project has fewer replicas now.
 */
export async function clearExtra(
  { compose, notes }: ActivationContext,
  target: string,
  graceMs: number,
  { isChosen = () => true, isOutdated = () => false }: Readonly<Partial<Record<ExtraRule, ContainerTest>>> = {},
): Promise<Outcome<unknown>> {
  const found = await containersOf(compose, projectName(compose, target), isExtra);
  if (!found.ok) return found;
  // Read the notes last. A note exists before its first container, so none is missed.
  const unneeded = found.value.filter((one) => isChosen(one) && !notes.all().some((note) => needsExtra(note, one)));
  const first = notes.all().find((note) => note.target === target && ownsContainers(note));
  const others = found.value.filter((one) => !unneeded.includes(one));
  const { lasting = [], spent = [] } = Object.groupBy(unneeded, (one) =>
    mayStartAgain(one) && !isOutdated(one) && hasPlace(one, first?.launch, others) ? 'lasting' : 'spent',
  );
  const placement = { target, isCopy: false };
  const [stopped, removed] = await Promise.all([
    stopContainers(compose, placement, lasting, graceMs),
    removeContainers(compose, placement, spent, graceMs),
  ]);
  return stopped.ok ? removed : stopped;
}

type ExtraRule = 'isChosen' | 'isOutdated';
type ContainerTest = (container: ProjectContainer) => boolean;
type Extra = Pick<ProjectContainer, 'service' | 'labels' | 'isRunning'>;

/** Whether the container's replica still exists, and runs no other container of that service. Pure. */
export function hasPlace(
  { service, labels }: Extra,
  launch: LaunchContract | undefined,
  others: readonly Extra[],
): boolean {
  const { owner } = serviceIn(labels);
  const isCounted = launch === undefined || Number(owner) <= (projectOf(launch)?.replicas?.[service] ?? 1);
  const isSuccessor = (one: Extra): boolean =>
    one.isRunning && one.service === service && serviceIn(one.labels).owner === owner;
  return isCounted && !others.some(isSuccessor);
}

/**
 * Removes the extra containers that no stop will: the stopped ones that differ from the project, and a promoted canary
 * whose activation has ended by itself. That canary would keep running beside every later version (C1).
 */
export const clearLeftovers = (
  context: ActivationContext,
  { target, model }: RunnableProject,
): Promise<Outcome<unknown>> =>
  clearExtra(context, target, 0, {
    isChosen: ({ isRunning, labels }) => !isRunning || serviceIn(labels).owner === 'canary',
    isOutdated: ({ service, labels }) =>
      labels[RUN_LABEL.digest] !== model.services[service]?.labels?.[RUN_LABEL.digest],
  });

const idsOf = ({ running }: ActivationNote): readonly string[] => running?.containers.map(({ id }) => id) ?? [];

/** Whether the activation has started this extra container or taken it over, and still uses it. Pure. */
export function needsExtra(note: ActivationNote, { id, labels }: Pick<ProjectContainer, 'id' | 'labels'>): boolean {
  const { activation, phase, replica, canary } = note;
  const owner = replica ?? (canary && canary.failure === undefined ? 'canary' : undefined);
  if (owner === undefined || !isAlive(note) || phase === 'stopping') return false;
  return serviceIn(labels).suffix === extraSuffix(owner, activation) || idsOf(note).includes(id);
}

export const stopAnswer = (cleared: Outcome<unknown>): StopAnswer =>
  cleared.ok
    ? { kind: 'gone', proof: 'tree-empty', forced: false }
    : { kind: 'unknown', because: cleared.refusal.reason };

async function clear(
  { compose, ports }: ActivationContext,
  { target, graceMs, launch }: Parameters<typeof clearContainers>[1],
  next: NextLaunch | undefined,
): Promise<Outcome<unknown>> {
  const placement = { target, name: projectName(compose, target), isCopy: false };
  if (next === undefined || projectOf(next.launch) === null) {
    await ports.spare(target, []);
    const suspended = await ports.suspend(target);
    const stopped = await stopProject(compose, placement, { graceMs });
    return stopped.ok ? suspended : stopped;
  }

  const [current, project] = await Promise.all([containersOf(compose, placement.name), prepareNext(compose, next)]);
  if (!current.ok) return current;
  // If the next version's model cannot be read, stop only the website. That version's start then fails with the
  // reason, and the rollback finds the other containers still running.
  const staying =
    project === null
      ? current.value.filter(({ service }) => service !== projectOf(launch)?.website?.service)
      : stayingContainers(project.model, current.value);
  const leaving = current.value.filter((container) => !staying.includes(container));

  // The stop of an activation knows what serves. A later clean-up only ends the sparing if it finds something running.
  if (launch !== undefined && projectOf(launch)?.websites !== undefined)
    await ports.spare(target, project ? await sparedWebsites(launch, { model: project.model, staying, leaving }) : []);
  else if (launch === undefined && leaving.some(({ isRunning }) => isRunning)) await ports.spare(target, []);

  const published = projectOf(launch ?? next.launch)?.ports ?? [];
  await ports.hold(
    target,
    published.filter((port) => leaving.some(({ service }) => service === port.service)),
  );
  return leaving.length === 0 ? ok('stopped') : stopContainers(compose, placement, leaving, graceMs);
}

async function prepareNext(context: ComposeContext, next: NextLaunch): Promise<RunnableProject | null> {
  if (next.state === null) return null;
  const placement = livePlacement(context, next.target, next.state);
  const prepared = await prepareProject(context, next, placement, AbortSignal.timeout(PREPARE_MS));
  return prepared.ok ? prepared.value : null;
}

/** Removes a stopped project's containers, as `docker compose down` does. They all stay if one may hold data. */
export async function clearStopped(context: ComposeContext, target: string): Promise<Outcome<unknown>> {
  const labels = { [LABEL.project]: projectName(context, target) };
  const listed = await containersWith(context, labels);
  if (!listed.ok) return listed;
  for (const { id, anonymous } of listed.value) {
    const data = await dataInLayer(context, target, id);
    if (!data.ok || data.value.length > 0 || anonymous.length > 0) return ok('kept');
  }
  const removed = await removeContainers(context, { target, isCopy: false }, listed.value, 0);
  return removed.ok ? removeResources(context, labels) : removed;
}

/** Removes Docker's containers and resources of a target that is down, and of its copies. Data and images stay. */
export async function removeFromEngine(context: ComposeContext, target: string): Promise<Outcome<unknown>> {
  const labels = { [LABEL.fleet]: context.fleet, [LABEL.target]: target };
  const listed = await containersWith(context, labels);
  const removed = listed.ok ? await removeContainers(context, { target, isCopy: true }, listed.value, 0) : listed;
  if (!removed.ok) return removed;
  const left = await disconnectProject(context, target);
  if (!left.ok) return left;
  for (const set of await keptFiles(context, target)) await dropSet(context, set);
  await removeTree(privateDirectory(context, projectName(context, target)));
  return removeResources(context, labels);
}
