import { digestJson } from '@idunn/kernel';
import type { Binding } from '../../binding/schema.ts';
import { faultAt } from '../../document/document.ts';
import type { ConfigFault } from '../../document/fault.ts';
import type { ContainerContract } from '../../model/plan.ts';
import { dockerfileOf, type Recipe } from '../../recipe/schema.ts';
import type { ManagerPlanning } from './planning.ts';

/**
 * A fixed port requires the container to have its own network. Docker and Podman call their default network `bridge`.
 */
const usualNetwork = (port: number | undefined): string => (port === undefined ? 'host' : 'bridge');

/**
 * Chooses a container's network. A container with links gets its own network too, unless its program listens on a port
 * of the machine.
 */
const networkOf = ({ service }: Recipe, { workload, link }: Binding): string =>
  workload.network ??
  (link && (service?.protocol === undefined || service.socket) ? 'bridge' : usualNetwork(service?.port));

/**
 * Whether a container's root may be the machine's root. The grant names its service, so that copying the binding does
 * not give the grant to another service.
 */
export const mayBeRoot = ({ target, workload }: Pick<Binding, 'target' | 'workload'>): boolean =>
  workload.container_root === 'unmapped' && workload.root_allowed_for === target;

export const containerPlanning: ManagerPlanning<ContainerContract> = {
  check({ asked, bound: { binding, document }, host }): readonly ConfigFault[] {
    const { service } = asked.recipe;
    if (service?.image === undefined) {
      const message = 'service.image is missing: the driver "container" runs images';
      return [faultAt(asked.document, ['service'], 'missing-field', message, document.place(['workload', 'driver']))];
    }

    const { network = usualNetwork(service.port), user } = binding.workload;
    if (user === undefined && host.uid === 0) {
      // Even without capabilities, a root container could leave setuid-root files in the state.
      const message = 'workload.user is missing: Idunn is root, and an image never runs as root';
      return [faultAt(document, ['workload', 'driver'], 'container-needs-user', message)];
    }
    if (binding.workload.container_root && (binding.workload.alternate_user ?? binding.state?.group) !== undefined) {
      const message = 'workload.container_root: the image has its own users, so no alternate_user or state.group';
      return [faultAt(document, ['workload', 'container_root'], 'invalid-value', message)];
    }

    // A preview gets a network of its own, whatever the binding names.
    if (binding.preview_of !== undefined) return [];
    if (service.port !== undefined) {
      const message =
        'workload.network: in "host" two builds cannot both listen on service.port; leave one of them out';
      const related = asked.document.place(['service', 'port']);
      return network === 'host' ? [faultAt(document, ['workload', 'network'], 'invalid-value', message, related)] : [];
    }
    if (network === 'host' || service.protocol === undefined || service.socket === true) return [];
    const message = 'workload.network: a service with a port needs "host", unless it has service.port or socket';
    return [faultAt(document, ['workload', 'network'], 'invalid-value', message)];
  },
  compile: ({ asked: { recipe }, bound: { binding } }) => ({
    driver: 'container',
    network: networkOf(recipe, binding),
    mounts: binding.workload.mount,
    devices: binding.workload.devices,
    scratch: recipe.service?.scratch ?? [],
    stores: recipe.state?.store.flatMap(({ path, mount }) => (mount === undefined ? [] : { path, mount })) ?? [],
    ...(recipe.service?.port === undefined ? {} : { port: recipe.service.port }),
    ...(dockerfileOf(recipe)?.read_only === false ? { writable: true } : {}),
    ...(binding.workload.container_root && { root: mayBeRoot(binding) ? 'unmapped' : 'mapped' }),
    ...(binding.workload.container_root && dockerfileOf(recipe)?.read_only !== true && { writable: true }),
  }),
  isGranted: ({ network, mounts, devices, port, root }, { target, workload, link, preview_of: production }) =>
    ((production !== undefined && network === 'none') ||
      network === (workload.network ?? usualNetwork(port)) ||
      (link !== undefined && workload.network === undefined && network === 'bridge')) &&
    (root !== 'unmapped' || mayBeRoot({ target, workload })) &&
    mounts.every((mount) => workload.mount.some((granted) => digestJson(granted) === digestJson(mount))) &&
    devices.every((device) => workload.devices.includes(device)),
};
