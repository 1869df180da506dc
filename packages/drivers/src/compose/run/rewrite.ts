// Rewrites a model as the user wrote it into the model that Compose runs at one placement. Pure.
import { withSealedFurther } from '../images/further.ts';
import type { ComposeModel, ModelService } from '../model.ts';
import { LABEL, type ProjectPlacement } from '../names.ts';
import type { ProjectImage } from '../ports.ts';
import { fixedHostname, mayFixHostname } from './hostnames.ts';
import { conditionsOf, deployOf, mapValues, NAMESPACE_KEYS, RUN_LABEL, volumesFrom, without } from './services.ts';
import { placeStorage, type Resource, type Storage } from './storage.ts';

/** These keys only say how to get the image or the model, so the model that runs does not need them. */
const SPENT_KEYS = ['build', 'develop', 'platform', 'profiles', 'env_file', 'label_file', 'extends'];

export const labelsOf = (fleet: string, { target, isCopy }: Pick<ProjectPlacement, 'target' | 'isCopy'>) => ({
  [LABEL.fleet]: fleet,
  [LABEL.target]: target,
  ...(isCopy && { [LABEL.copy]: 'true' }),
});

export function rewriteModel(written: ComposeModel, fleet: string, storage: Storage): ComposeModel {
  const { placement, images } = storage;
  const labels = labelsOf(fleet, placement);
  const named = (resource: Resource, key: string): Resource =>
    resource.external
      ? resource
      : { ...resource, name: `${placement.name}_${key}`, labels: { ...resource.labels, ...labels } };
  const byService = { ...written, services: mapValues(written.services, (one) => withServiceNames(one, written)) };
  const model = placeStorage(byService, storage);

  const services = mapValues(model.services, (service, name): ModelService => {
    // Docker publishes no TCP port, because the router serves those. A copy publishes no port at all.
    const ports = placement.isCopy ? [] : (service.ports ?? []).filter(({ protocol = 'tcp' }) => protocol !== 'tcp');
    const needs = [...conditionsOf(model, name).keys()].join(' ');
    const hostname = fixedHostname(placement.target, name);
    return {
      ...(isStockServer(images[name]) && mayFixHostname(service) && { hostname }),
      ...without(withSealedFurther(service, images), ...SPENT_KEYS, 'container_name', 'ports'),
      image: images[name]?.id,
      pull_policy: 'never',
      // With a restart policy, Docker would start the container at boot, without the lease (I1).
      restart: 'no',
      ...(service['deploy'] !== undefined && { deploy: without(deployOf(service), 'restart_policy') }),
      ...(ports.length > 0 && { ports }),
      ...(service.networks && { networks: networksOf(service, placement) }),
      labels: { ...service.labels, ...labels, [RUN_LABEL.needs]: needs, ...givenLabel(service) },
    };
  });

  return {
    name: placement.name,
    services,
    networks: mapValues(model.networks, (one, key) => named(placement.isCopy ? without(one, 'ipam') : one, key)),
    volumes: mapValues(model.volumes, named),
    secrets: mapValues(model.secrets, (one) => (one.external ? one : without(one, 'name'))),
    configs: mapValues(model.configs, (one) => (one.external ? one : without(one, 'name'))),
  };
}

/** Such an image's host name is part of its digest. `withHostnames` names the other containers with a volume. */
const isStockServer = (image: ProjectImage | undefined): boolean =>
  image !== undefined && image.name !== null && image.volumes.length > 0;

/** Turns a `container_name` into a network alias, because the live project and a copy cannot both have that name. */
function networksOf({ networks, container_name: name }: ModelService, { isCopy }: ProjectPlacement) {
  return mapValues(networks, (given) => {
    const options = isCopy ? without(given ?? {}, 'ipv4_address', 'ipv6_address') : (given ?? {});
    return name === undefined ? options : { ...options, aliases: [...new Set([...(options.aliases ?? []), name])] };
  });
}

/** Turns references to a `container_name` of the project into references to its service. */
function withServiceNames(service: ModelService, model: ComposeModel): ModelService {
  const serviceOf = (reference: string): string | undefined => {
    const [kind, name] = reference.split(':');
    if (kind !== 'container') return undefined;
    return Object.keys(model.services).find((one) => model.services[one]?.container_name === name);
  };
  const namespaces = NAMESPACE_KEYS.flatMap((key) => {
    const owner = serviceOf(String(service[key]));
    return owner === undefined ? [] : [[key, `service:${owner}`]];
  });
  const lenders = volumesFrom(service).map((from) => {
    const lender = serviceOf(from);
    return lender === undefined ? from : [lender, ...from.split(':').slice(2)].join(':');
  });
  return { ...service, ...Object.fromEntries(namespaces), ...(lenders.length > 0 && { volumes_from: lenders }) };
}

/** A label that lists where configs and secrets appear in the container, so that they are not taken for its writes. */
function givenLabel(service: ModelService): Readonly<Record<string, string>> {
  const paths = Object.entries({ configs: '/', secrets: '/run/secrets/' }).flatMap(([section, base]) =>
    ((service[section] ?? []) as readonly { readonly source: string; readonly target?: string }[]).map(
      ({ source, target = source }) => (target.startsWith('/') ? target : base + target),
    ),
  );
  return paths.length === 0 ? {} : { [RUN_LABEL.given]: paths.join('\n') };
}

/** Takes the route out from the project's own networks. The machine keeps its address there, for the router. */
export const withInternalNetworks = (model: ComposeModel): ComposeModel => ({
  ...model,
  networks: mapValues(model.networks, (network) => (network.external ? network : { ...network, internal: true })),
});
