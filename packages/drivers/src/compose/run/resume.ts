// Decides which stopped containers of the live project start again, and so keep their own files and their host names.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { projectWebsites } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { isSharedNetwork } from '../links/networks.ts';
import { unescaped } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import { isImplicit } from '../redis/volume.ts';
import { SHORT_RUN_MS } from '../watch/events.ts';
import { dataInLayer } from '../watch/layer-data.ts';
import { readNote } from '../watch/notes.ts';
import { matchingContainers } from './digests.ts';
import { inspectContainer, type ProjectContainer, type WithEngine } from './engine-api.ts';
import { mountsInData } from './mounts.ts';
import { hasOwnVolumes, slotOf } from './own-volumes.ts';
import { networksWith } from './resources.ts';
import { countOf, isDeclaredOneOff } from './services.ts';

/** Docker finds its own networks by name. */
const BUILT_IN = ['bridge', 'host', 'none'];
/** After this many failed starts in a row, a container's own files may be the cause, such as a stale pid file. */
const FAILED_STARTS = 3;

/** Those of the `stopped` containers that start again instead of being replaced, beside the `staying` ones. */
export async function resumableAmong(
  context: ComposeContext,
  project: RunnableProject,
  stopped: readonly ProjectContainer[],
  staying: readonly ProjectContainer[],
): Promise<Outcome<readonly ProjectContainer[]>> {
  const networks = stopped.length === 0 ? ok([]) : await networksWith(context, {});
  if (!networks.ok) return networks;
  const networkIds = networks.value.map(({ Id }) => Id);
  const fit: ProjectContainer[] = [];
  for (const container of stopped) {
    const isFit =
      fitsModel(project, container) && hasItsVolumes(project, container) && hasItsNetworks(container, networkIds);
    if (!isFit || (await isBetterReplaced(context, project, container))) continue;
    if (await hasItsNetworkOwner(context, container)) fit.push(container);
  }
  return ok(matchingContainers(project.model, [...staying, ...fit]).filter((container) => fit.includes(container)));
}

/** Checks what the digest leaves out. */
function fitsModel({ model, written }: RunnableProject, container: ProjectContainer): boolean {
  const { service: name, hasRun, exitCode, mounts } = container;
  const service = model.services[name] ?? {};
  // A start may skip a one-off container, and would then report its earlier failure.
  if (!hasRun || (exitCode !== 0 && isDeclaredOneOff(written, name))) return false;
  const hasSlot = !hasOwnVolumes(service) || (slotOf(container) ?? Number.POSITIVE_INFINITY) <= countOf(service);
  return (
    hasSlot && (service.volumes ?? []).filter(isImplicit).every(({ target }) => mounts.includes(unescaped(target)))
  );
}

/** Whether a container keeps failing at its start, and certainly holds no data of its own. */
async function isBetterReplaced(
  context: ComposeContext,
  { target, launch }: RunnableProject,
  { id, service, exitCode, startedAtMs, finishedAtMs, anonymous }: ProjectContainer,
): Promise<boolean> {
  // Apache exits with 0 if it finds its pid file.
  const hasFailed = exitCode !== 0 || projectWebsites(launch).some((website) => website.service === service);
  if (!hasFailed || finishedAtMs - startedAtMs >= SHORT_RUN_MS || anonymous.length > 0) return false;
  if ((readNote(context, target, id).shortRuns ?? 0) < FAILED_STARTS) return false;
  const data = await dataInLayer(context, target, id);
  return data.ok && data.value.length === 0;
}

/** A restore may remove a volume. Docker fills the new one from the image only when it creates a container. */
const hasItsVolumes = (project: RunnableProject, { service }: ProjectContainer): boolean =>
  mountsInData(project, [service]).every(
    ({ kind, path }) => kind !== 'volume' || existsSync(join(project.placement.data, path)),
  );

/**
 * Docker cannot start a container whose network is gone, as after `docker network prune`. A shared network does not
 * count, because each start connects it anew.
 */
const hasItsNetworks = ({ endpoints }: ProjectContainer, ids: readonly string[]): boolean =>
  Object.entries(endpoints).every(
    ([name, { NetworkID: id }]) => !id || ids.includes(id) || BUILT_IN.includes(name) || isSharedNetwork(name),
  );

/** Docker remembers the container whose network another one joins by its id. */
async function hasItsNetworkOwner(context: WithEngine, { networkMode }: ProjectContainer): Promise<boolean> {
  const [, id] = /^container:(.+)/.exec(networkMode) ?? [];
  const owner = id === undefined ? undefined : await inspectContainer(context, id);
  return !owner?.ok || owner.value !== null;
}
