// Creates the networks that projects share, attaches containers to them, and removes each with its last project.

import { dirname, join } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import { makeDirectory, namesIn } from '@idunn/system/files';
import { z } from 'zod';
import { send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { unescaped } from '../model.ts';
import { LABEL, type ProjectPlacement, projectDirectory } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import type { ProjectContainer } from '../run/engine-api.ts';
import { ensureNetwork, networkChanges, networksWith, removeNetwork } from '../run/resources.ts';
import { labelsOf } from '../run/rewrite.ts';
import { countOf } from '../run/services.ts';
import { readStored, updateStored } from '../run/stored.ts';
import { addressIn, assignNumbers } from '../run/subnets.ts';
import { NO_WAY_OUT } from '../trial/isolate.ts';
import { type Attachment, attachmentsOf, type PlacedAttachment } from './attachments.ts';

/** It sorts after the names of a project's own networks. Docker then resolves a name within the project first. */
const PREFIX = 'idunnshared';
/** Marks a live shared network, and holds its `name:`. */
const SHARED_LABEL = 'idunn.compose.shared';
const LIVE = { isCopy: false } as const;

const membershipSchema = z.object({
  /** The networks that the project needs now, also for containers that have exited or are about to start. */
  joined: z.array(z.string()).default([]),
  /** By network and service, the last octet of its address. It stays while the project is down. */
  numbers: z.record(z.string(), z.record(z.string(), z.int())).default({}),
});
type Membership = z.infer<typeof membershipSchema>;

const membershipFile = (context: ComposeContext, target: string): string =>
  join(projectDirectory(context, target), 'shared-networks.json');

async function memberships(context: ComposeContext, except?: string): Promise<readonly Membership[]> {
  const targets = await namesIn(dirname(projectDirectory(context, 'any')));
  const others = targets.filter((target) => target !== except && !target.startsWith('.'));
  return Promise.all(others.map((target) => readStored(membershipFile(context, target), membershipSchema)));
}

const hasEverShared = async (context: ComposeContext, target: string): Promise<boolean> =>
  Object.keys((await readStored(membershipFile(context, target), membershipSchema)).numbers).length > 0;

export const isSharedNetwork = (dockerName: string): boolean => dockerName.startsWith(PREFIX);

/** The containers of the placement that keep running through a start, and the services that need no new container. */
export interface Staying {
  readonly containers: readonly ProjectContainer[];
  readonly kept: ReadonlySet<string>;
  /** The containers that are about to start again. */
  readonly stopped?: readonly ProjectContainer[];
}

/**
 * Makes the project a member of exactly its shared networks. A kept container is connected or disconnected while it
 * runs. Returns the attachments that the new containers must get. Safe to repeat.
 */
export async function joinSharedNetworks(
  context: ComposeContext,
  project: RunnableProject,
  staying: Staying,
): Promise<Outcome<readonly PlacedAttachment[]>> {
  const { placement, target, sharesOn } = project;
  const wanted = attachmentsOf(project);
  // C2: a copy never joins a live network.
  if (placement.isCopy) return sharesOn === undefined ? ok([]) : joinOnCopy(context, wanted, sharesOn);
  if (wanted.length === 0 && !(await hasEverShared(context, target))) return ok([]);

  return networkChanges(async () => {
    const { numbers } = await enrol(context, target, wanted);
    const placed: PlacedAttachment[] = [];
    for (const [network, attachments] of Map.groupBy(wanted, (one) => one.network)) {
      const [dockerName, subnet] = [dockerNameOf(context, network), await ensureShared(context, network)];
      if (!subnet.ok) return subnet;
      for (const attachment of attachments) {
        const number = numbers[network]?.[attachment.service];
        const isFixed = number !== undefined && isAddressFree(project, attachment.service, dockerName, staying);
        placed.push({ ...attachment, dockerName, address: isFixed ? addressIn(subnet.value, number) : undefined });
      }
    }
    const connected = await connectContainers(context, placed, [
      ...staying.containers.filter(({ service }) => staying.kept.has(service)),
      ...(staying.stopped ?? []),
    ]);
    const swept = connected.ok ? await removeUnused(context) : connected;
    return swept.ok ? ok(placed) : swept;
  });
}

/**
 * Like `joinSharedNetworks`, for the containers of a further replica or a canary. They get no fixed address, and the
 * membership stays the first replica's. `isNamed` says whether other containers may find them by name.
 */
export function joinAsExtra(
  context: ComposeContext,
  project: RunnableProject,
  { containers, isNamed }: { readonly containers: readonly ProjectContainer[]; readonly isNamed: boolean },
): Promise<Outcome<readonly PlacedAttachment[]>> {
  const placed = attachmentsOf(project).map((one) => ({
    ...one,
    aliases: isNamed ? one.aliases : [],
    dockerName: dockerNameOf(context, one.network),
    address: undefined,
  }));
  return networkChanges(async () => {
    for (const network of new Set(placed.map((one) => one.network))) {
      const created = await ensureShared(context, network);
      if (!created.ok) return created;
    }
    const connected = await connectContainers(context, placed, containers);
    return connected.ok ? ok(placed) : connected;
  });
}

const dockerNameOf = ({ fleet }: ComposeContext, network: string): string => `${PREFIX}_${fleet}_${network}`;

/** The network is internal, so that it neither replaces a running container's gateway nor gives one a way out. */
function ensureShared(context: ComposeContext, network: string): Promise<Outcome<string>> {
  const [name, labels] = [dockerNameOf(context, network), { [LABEL.fleet]: context.fleet, [SHARED_LABEL]: network }];
  return ensureNetwork(context, name, { name, labels, internal: true });
}

/** Whether the service's fixed address can go to one container. A second container of a service gets any address. */
function isAddressFree({ model }: RunnableProject, service: string, dockerName: string, staying: Staying): boolean {
  const running = staying.containers.filter((one) => one.service === service);
  const isAlone = running.length === (staying.kept.has(service) ? 1 : 0);
  return countOf(model.services[service] ?? {}) === 1 && isAlone && running[0]?.addresses[dockerName] === undefined;
}

/** Records the membership before any effect (I6), with numbers that no other project has. */
async function enrol(context: ComposeContext, target: string, wanted: readonly Attachment[]): Promise<Membership> {
  const others = await memberships(context, target);
  const byNetwork = [...Map.groupBy(wanted, ({ network }) => network)];
  await makeDirectory(projectDirectory(context, target));
  return updateStored(membershipFile(context, target), membershipSchema, LIVE, ({ numbers }) => {
    const assigned = byNetwork.map(([network, attachments]) => {
      const taken = others.flatMap((other) => Object.values(other.numbers[network] ?? {}));
      const services = attachments.map(({ service }) => service);
      return [network, assignNumbers(services, numbers[network] ?? {}, taken)] as const;
    });
    return { joined: byNetwork.map(([network]) => network), numbers: { ...numbers, ...Object.fromEntries(assigned) } };
  });
}

/**
 * Docker looks a name up in each of a container's networks, but not in one where the container has a link of that name.
 * So a link to nowhere keeps the name from leading to another project while the project's own container is stopped.
 */
const linksOf = ({ hidden }: Attachment): readonly string[] => hidden.map((name) => `idunn.invalid:${name}`);

/**
 * Gives containers exactly their attachments. One that runs is connected again only if its hidden names have changed.
 * One that is stopped always is, because it may remember a network that is gone.
 */
export async function connectContainers(
  context: ComposeContext,
  placed: readonly PlacedAttachment[],
  containers: readonly ProjectContainer[],
): Promise<Outcome<unknown>> {
  for (const { id, service, isRunning, addresses, endpoints } of containers) {
    const wanted = placed.filter((one) => one.service === service);
    const isCurrent = (one: PlacedAttachment): boolean =>
      isRunning && endpoints[one.dockerName]?.Links?.join() === linksOf(one).join();
    const surplus = Object.keys(endpoints).filter(
      (name) => isSharedNetwork(name) && !wanted.some((one) => one.dockerName === name && isCurrent(one)),
    );
    const changes = [
      // With `Force`, Docker also forgets a network that is gone.
      ...surplus.map((name) => ({ path: `/networks/${name}/disconnect`, body: { Container: id, Force: !isRunning } })),
      ...wanted
        .filter((one) => !isCurrent(one))
        .map((one) => {
          const { dockerName, aliases, address = isRunning ? addresses[dockerName] : undefined } = one;
          const endpoint = {
            Aliases: aliases.map(unescaped),
            Links: linksOf(one),
            IPAMConfig: { IPv4Address: address },
          };
          return { path: `/networks/${dockerName}/connect`, body: { Container: id, EndpointConfig: endpoint } };
        }),
    ];
    for (const change of changes) {
      const changed = await send(context.engine, { method: 'POST', ...change });
      if (!changed.ok) return changed;
    }
  }
  return ok('connected');
}

/** The networks between a copy and the copies of its providers. They belong to `owner`, and are removed with it. */
function joinOnCopy(
  context: ComposeContext,
  wanted: readonly Attachment[],
  owner: ProjectPlacement,
): Promise<Outcome<readonly PlacedAttachment[]>> {
  const placed = wanted.map((one) => ({
    ...one,
    dockerName: `${PREFIX}-${owner.name}_${one.network}`,
    address: undefined,
  }));
  return networkChanges(async () => {
    for (const name of new Set(placed.map(({ dockerName }) => dockerName))) {
      const network = { name, labels: labelsOf(context.fleet, owner), enable_ipv6: false, ...NO_WAY_OUT };
      const created = await ensureNetwork(context, owner.name, network);
      if (!created.ok) return created;
    }
    return ok(placed);
  });
}

/** Ends the memberships of a project whose containers are gone. Safe to repeat. */
export async function leaveSharedNetworks(context: ComposeContext, target: string): Promise<Outcome<unknown>> {
  if (!(await hasEverShared(context, target))) return ok('none');
  return networkChanges(async () => {
    await updateStored(membershipFile(context, target), membershipSchema, LIVE, (old) => ({ ...old, joined: [] }));
    return removeUnused(context);
  });
}

async function removeUnused(context: ComposeContext): Promise<Outcome<unknown>> {
  const networks = await networksWith(context, { [LABEL.fleet]: context.fleet });
  if (!networks.ok) return networks;
  const used = (await memberships(context)).flatMap(({ joined }) => joined);
  for (const { Id, Labels } of networks.value) {
    const name = Labels?.[SHARED_LABEL];
    const removed = name === undefined || used.includes(name) ? null : await removeNetwork(context, Id);
    if (removed?.ok === false) return removed;
  }
  return ok('removed');
}
