// Creates and removes the networks and volumes of a placement. Compose gets them as external ones.

import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import { makeDirectory, namesIn } from '@idunn/system/files';
import { z } from 'zod';
import { readJson, send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { type ComposeModel, unescaped } from '../model.ts';
import { LABEL, type ProjectPlacement, projectDirectory } from '../names.ts';
import { digestOf } from './digests.ts';
import { labelFilter, type WithEngine } from './engine-api.ts';
import { mapValues, RUN_LABEL } from './services.ts';
import type { Resource } from './storage.ts';
import { readStored, updateStored } from './stored.ts';
import {
  assignNumbers,
  freeSubnets,
  getsSubnet,
  ipamOf,
  numbersBeside,
  overlaps,
  routedSubnets,
  type StayingContainers,
  writtenIpam,
} from './subnets.ts';

/** How many subnets are tried, because another program may take one between the search and the creation. */
const SUBNET_ATTEMPTS = 8;
const ADDRESSES_FILE = 'addresses.json';

const labelsSchema = z.record(z.string(), z.string()).nullable();
const networksSchema = z.array(
  z.object({
    Id: z.string(),
    Name: z.string(),
    Labels: labelsSchema,
    IPAM: z.object({ Config: z.array(z.object({ Subnet: z.string().default('') })).nullable() }),
  }),
);
const volumesSchema = z.object({
  Volumes: z.array(z.object({ Name: z.string(), Driver: z.string(), Labels: labelsSchema })).nullable(),
});
const poolsSchema = z.object({ DefaultAddressPools: z.array(z.object({ Base: z.string() })).nullish() });
const addressesSchema = z.object({
  /** Each network's subnet, by the network's key in the model. */
  subnets: z.record(z.string(), z.string()).default({}),
  /** The last octet of each service's IP addresses. */
  numbers: z.record(z.string(), z.int()).default({}),
});

export type Addresses = z.infer<typeof addressesSchema>;
type Network = z.infer<typeof networksSchema>[number];

const turns = new Turns();
/** Runs one change of the networks at a time, because each must see the subnets and members that the last one left. */
export const networkChanges = <T>(change: () => Promise<T>): Promise<T> => turns.take('networks', change);

const subnetsOf = ({ IPAM }: Network): readonly string[] => (IPAM.Config ?? []).map(({ Subnet }) => Subnet);
const unescapedValues = (record: Readonly<Record<string, string>> | undefined) => mapValues(record, unescaped);
const labelsFor = (
  resource: Resource,
  placement: Pick<ProjectPlacement, 'name'>,
  kind: 'network' | 'volume',
  key: string,
) => ({
  ...unescapedValues(resource.labels),
  [LABEL.project]: placement.name,
  [`com.docker.compose.${kind}`]: key,
  [RUN_LABEL.digest]: digestOf(resource),
});

/** The networks and volumes of the model that are the project's own, and that a service uses. */
function ownResources(model: ComposeModel, section: 'networks' | 'volumes'): readonly [string, Resource][] {
  const used = Object.values(model.services).flatMap(({ networks = {}, volumes = [] }) =>
    section === 'networks' ? Object.keys(networks) : volumes.map(({ source }) => source),
  );
  return Object.entries(model[section] ?? {}).filter(([key, { external }]) => !external && used.includes(key));
}

const isWanted = (wanted: readonly [string, Resource][], existing: Pick<Network, 'Name' | 'Labels'>): boolean =>
  wanted.some(
    ([, resource]) => resource.name === existing.Name && digestOf(resource) === existing.Labels?.[RUN_LABEL.digest],
  );

/**
 * Removes the networks and volumes with these labels, except those that `model` has unchanged. Returns those that are
 * kept. The caller must first remove the containers that use the others.
 */
export async function removeResources(
  context: WithEngine,
  labels: Readonly<Record<string, string>>,
  model: ComposeModel = { services: {} },
): Promise<Outcome<{ readonly networks: readonly Network[]; readonly volumes: readonly string[] }>> {
  const query = labelFilter(labels);
  const [networks, volumes] = await Promise.all([
    networksWith(context, labels),
    readJson(context.engine, { method: 'GET', path: '/volumes', query }, volumesSchema),
  ]);
  if (!networks.ok) return networks;
  if (!volumes.ok) return volumes;

  const keptNetworks = networks.value.filter((resource) => isWanted(ownResources(model, 'networks'), resource));
  // Remove only local volumes, which merely point to a directory. With another driver, removal could delete data.
  const keptVolumes = (volumes.value.Volumes ?? []).filter(
    (resource) => resource.Driver !== 'local' || isWanted(ownResources(model, 'volumes'), resource),
  );
  const removed = await Promise.all([
    ...networks.value
      .filter((resource) => !keptNetworks.includes(resource))
      .map(({ Id }) => removeNetwork(context, Id)),
    ...(volumes.value.Volumes ?? [])
      .filter((resource) => !keptVolumes.includes(resource))
      .map(({ Name }) => send(context.engine, { method: 'DELETE', path: `/volumes/${Name}`, allow: [404, 409] })),
  ]);
  const failed = removed.find((result) => !result.ok);
  return failed?.ok === false ? failed : ok({ networks: keptNetworks, volumes: keptVolumes.map(({ Name }) => Name) });
}

export const networksWith = (context: WithEngine, labels: Readonly<Record<string, string>>) =>
  readJson(context.engine, { method: 'GET', path: '/networks', query: labelFilter(labels) }, networksSchema);

/** As with `docker compose down`, a network stays while a container of somebody else is attached to it. */
export const removeNetwork = (context: WithEngine, id: string): Promise<Outcome<unknown>> =>
  send(context.engine, { method: 'DELETE', path: `/networks/${id}`, allow: [403, 404, 409] });

/** Makes Docker have exactly the model's networks and volumes. The containers that differ must be gone. */
export async function ensureResources(
  context: ComposeContext,
  model: ComposeModel,
  placement: ProjectPlacement,
  staying: StayingContainers = { kept: [], spared: [] },
): Promise<Outcome<Addresses>> {
  const remaining = await removeResources(context, { [LABEL.project]: placement.name }, model);
  if (!remaining.ok) return remaining;
  const volumes = ownResources(model, 'volumes').filter(([, { name = '' }]) => !remaining.value.volumes.includes(name));
  for (const created of await Promise.all(volumes.map((resource) => createVolume(context, placement, ...resource)))) {
    if (!created.ok) return created;
  }

  const directory = placement.isCopy ? placement.privateDirectory : projectDirectory(context, placement.target);
  const file = join(directory, ADDRESSES_FILE);
  await makeDirectory(directory);
  return networkChanges(async () => {
    const earlier = await readStored(file, addressesSchema);
    const subnets: Record<string, string> = {};
    for (const [key, network] of ownResources(model, 'networks')) {
      const existing = remaining.value.networks.find(({ Name }) => Name === network.name);
      const created = existing
        ? ok(subnetsOf(existing))
        : await createNetwork(context, placement, key, network, earlier);
      if (!created.ok) return created;
      const subnet = created.value.find((candidate) => candidate.endsWith('/24'));
      if (getsSubnet(network) && subnet !== undefined) subnets[key] = subnet;
    }
    const numbers = numbersBeside(assignNumbers(Object.keys(model.services), earlier.numbers), subnets, staying);
    return ok(await updateStored(file, addressesSchema, placement, () => ({ subnets, numbers })));
  });
}

async function createVolume(context: WithEngine, placement: ProjectPlacement, key: string, volume: Resource) {
  const Labels = labelsFor(volume, placement, 'volume', key);
  const body = {
    Name: volume.name,
    Driver: volume.driver ?? 'local',
    DriverOpts: unescapedValues(volume.driver_opts),
    Labels,
  };
  const created = await readJson(
    context.engine,
    { method: 'POST', path: '/volumes/create', body },
    z.object({ Labels: labelsSchema }),
  );
  // Check the label. If the name is taken, Docker returns the existing volume, which may hold other data.
  if (!created.ok || created.value.Labels?.[RUN_LABEL.digest] === Labels[RUN_LABEL.digest]) return created;
  const remedy = `Remove the containers that docker ps -a --filter volume=${volume.name} lists, and then the volume.`;
  return refused(refusal('container-engine-refused', `Another volume is named ${volume.name}.`, { remedy }));
}

/** Creates a network that is in no model, unless `owner` has it. Returns its subnet. Call it in `networkChanges`. */
export async function ensureNetwork(
  context: ComposeContext,
  owner: string,
  network: Resource,
): Promise<Outcome<string>> {
  const found = await networksWith(context, { [LABEL.project]: owner });
  if (!found.ok) return found;
  const existing = found.value.find(({ Name }) => Name === network.name);
  const subnets = existing
    ? ok(subnetsOf(existing))
    : await createNetwork(context, { name: owner }, 'shared', network, { subnets: {}, numbers: {} });
  return subnets.ok ? ok(subnets.value[0] ?? '') : subnets;
}

/** Creates a network, and returns its subnets. */
async function createNetwork(
  context: ComposeContext,
  placement: Pick<ProjectPlacement, 'name'>,
  key: string,
  network: Resource,
  earlier: Addresses,
): Promise<Outcome<readonly string[]>> {
  const ipam = writtenIpam(network);
  const written = (ipam.config ?? []).map(({ subnet, ip_range, gateway, aux_addresses }) => ({
    Subnet: subnet,
    IPRange: ip_range,
    Gateway: gateway,
    AuxiliaryAddresses: aux_addresses,
  }));
  const create = async (subnets: readonly string[]): Promise<Outcome<readonly string[]>> => {
    const body = {
      Name: network.name,
      CheckDuplicate: true,
      Driver: network.driver ?? 'bridge',
      Options: unescapedValues(network.driver_opts),
      Internal: network['internal'],
      Attachable: network['attachable'],
      EnableIPv6: network['enable_ipv6'],
      IPAM: { Driver: ipam.driver ?? 'default', Options: ipam.options, Config: [...subnets.map(ipamOf), ...written] },
      Labels: labelsFor(network, placement, 'network', key),
    };
    const created = await send(context.engine, { method: 'POST', path: '/networks/create', body });
    return created.ok ? ok(subnets) : created;
  };

  if (!getsSubnet(network)) return create([]);
  const candidates = await candidateSubnets(context, earlier.subnets[key]);
  if (!candidates.ok) return candidates;
  for (const subnet of candidates.value) {
    const created = await create([subnet]);
    if (created.ok || !/overlap/i.test(created.refusal.reason)) return created;
  }
  const remedy = 'Remove unused networks with docker network prune, or widen default-address-pools in daemon.json.';
  return refused(refusal('container-engine-refused', `No subnet is free for the network ${key}.`, { remedy }));
}

/**
 * Lists the free subnets. A project that is down keeps its subnets, because its route may still lead to an address in
 * them.
 */
async function candidateSubnets(
  context: ComposeContext,
  previousSubnet: string | undefined,
): Promise<Outcome<readonly string[]>> {
  const projects = dirname(projectDirectory(context, 'any'));
  const [networks, info, routes, reserved] = await Promise.all([
    readJson(context.engine, { method: 'GET', path: '/networks' }, networksSchema),
    readJson(context.engine, { method: 'GET', path: '/info' }, poolsSchema),
    readFile('/proc/net/route', 'utf8').then(routedSubnets),
    namesIn(projects).then((names) =>
      Promise.all(
        names.map((name) => readStored(join(projects, name, ADDRESSES_FILE), addressesSchema).catch(() => null)),
      ),
    ),
  ]);
  if (!networks.ok) return networks;
  if (!info.ok) return info;

  const dockerSubnets = networks.value.flatMap(subnetsOf);
  const free = freeSubnets({
    pools: (info.value.DefaultAddressPools ?? []).map(({ Base }) => Base),
    taken: [...dockerSubnets, ...reserved.flatMap((addresses) => Object.values(addresses?.subnets ?? {}))],
    foreign: routes.filter((route) => !dockerSubnets.includes(route)),
  });
  const candidates =
    previousSubnet === undefined || overlaps(previousSubnet, [...dockerSubnets, ...routes]) ? [] : [previousSubnet];
  for (const subnet of free) if (candidates.push(subnet) >= SUBNET_ATTEMPTS) break;
  return ok(candidates);
}
