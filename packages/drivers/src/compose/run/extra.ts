// Starts the extra containers of a further replica or a canary, beside the containers of the first replica.
import { type LaunchContract, projectOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { withHookAttachments } from '../links/attachments.ts';
import { joinAsExtra } from '../links/networks.ts';
import type { ComposeModel, ModelService } from '../model.ts';
import { serviceIn } from '../names.ts';
import type { RunnableProject, StartOrders } from '../ports.ts';
import { removeModel, writeModel } from './compose-up.ts';
import type { ProjectContainer } from './engine-api.ts';
import type { ContainerFeed } from './feed.ts';
import { mountsInData, placeUploads } from './mounts.ts';
import { guardNestedMounts } from './nested-mounts.ts';
import { DEFAULT_GRACE_MS, mapValues, without } from './services.ts';
import { restartContainer } from './starting.ts';
import { type StartedProject, Startup } from './startup.ts';
import { removeContainers } from './stop.ts';
import { readLedger } from './stored.ts';

export interface ExtraStart {
  readonly project: RunnableProject;
  readonly services: readonly string[];
  /** Ends the names by which Compose knows these services. */
  readonly suffix: string;
  /** Whether other containers find these by their services' names. */
  readonly isNamed: boolean;
  readonly orders: StartOrders;
  /** Follows only the containers that are, or will be, part of this start. */
  readonly feed: ContainerFeed;
  readonly signal: AbortSignal;
}

/** Changes no network, volume or mounted file, because those belong to the first replica. Safe to repeat. */
export async function startExtra(context: ComposeContext, request: ExtraStart): Promise<Outcome<StartedProject>> {
  const { project, services, suffix, orders, feed, signal } = request;
  const { placement } = project;
  await feed.opened;
  const found = await feed.containers(0);
  if (!found.ok) return found;
  const {
    running = [],
    stopped = [],
    spent = [],
  } = Object.groupBy(found.value, ({ isRunning, labels }) => {
    // A stopped container with another suffix is that of an earlier activation, which this one inherits.
    return isRunning ? 'running' : serviceIn(labels).suffix === suffix ? 'spent' : 'stopped';
  });
  const removed = await removeContainers(context, placement, spent, DEFAULT_GRACE_MS);
  if (!removed.ok) return removed;
  await placeUploads(project, mountsInData(project, services));

  const own: RunnableProject = {
    ...project,
    suffix,
    model: { ...project.model, services: picked(project.model.services, services) },
    launch: withWebsitesOf(project.launch, services),
  };
  const attached = await joinAsExtra(context, own, { containers: [...running, ...stopped], isNamed: request.isNamed });
  if (!attached.ok) return attached;
  const resumed = await resume(context, own, stopped);
  if (!resumed.ok) return resumed;
  const guarded = withHookAttachments(await guardNestedMounts(context, project.model, placement), attached.value);
  // Without numbers, Docker chooses each address. The fixed ones are those of the first replica.
  await writeModel(context, { ...own, model: withExtraServices(guarded, request) }, { subnets: {}, numbers: {} });
  try {
    const kept = new Set([...running, ...stopped].map(({ service }) => service));
    const ledger = await readLedger(placement);
    const given = { project: own, orders, feed, signal, ledger, kept, spared: [], attachments: attached.value };
    return await new Startup(context, given).run();
  } finally {
    await removeModel(own);
  }
}

/** Docker starts these itself, because Compose knows each under the suffix of an earlier activation. */
async function resume(
  context: ComposeContext,
  project: RunnableProject,
  containers: readonly ProjectContainer[],
): Promise<Outcome<unknown>> {
  for (const { id, service } of containers) {
    const mounts = mountsInData(project, [service]).map(({ path }) => path);
    const started = await restartContainer(context, project.placement, { mounts }, id);
    if (!started.ok) return started;
  }
  return ok('started');
}

const picked = <T>(record: Readonly<Record<string, T>>, keys: readonly string[]): Record<string, T> =>
  Object.fromEntries(Object.entries(record).filter(([key]) => keys.includes(key)));

/** The launch with only those websites that lead to these services. Pure. */
export function withWebsitesOf(launch: LaunchContract, services: readonly string[]): LaunchContract {
  const project = projectOf(launch);
  if (project === null) return launch;
  const website = project.website && services.includes(project.website.service) ? project.website : null;
  const websites = Object.entries(project.websites ?? {}).filter(([, { service }]) => services.includes(service));
  return { ...launch, manager: { ...project, website, websites: Object.fromEntries(websites) } };
}

/**
 * Adds a second definition of each service. The others stay, so that Compose can resolve what the new ones refer to.
 * Pure.
 */
export function withExtraServices(
  model: ComposeModel,
  { services, suffix, isNamed }: Pick<ExtraStart, 'services' | 'suffix' | 'isNamed'>,
): ComposeModel {
  const twinOf = (service: ModelService, name: string): ModelService => ({
    ...without(service, 'depends_on', 'hostname'),
    ...(service.networks && {
      networks: mapValues(service.networks, (options) => ({
        ...options,
        aliases: isNamed ? [...new Set([name, ...(options?.aliases ?? [])])] : [],
      })),
    }),
  });
  const twins = Object.entries(mapValues(picked(model.services, services), twinOf));
  const renamed = Object.fromEntries(twins.map(([name, twin]) => [name + suffix, twin]));
  return { ...model, services: { ...model.services, ...renamed } };
}
