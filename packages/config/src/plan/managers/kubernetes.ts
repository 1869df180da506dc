import { faultAt } from '../../document/document.ts';
import type { ConfigFault } from '../../document/fault.ts';
import type { KubernetesContract, LaunchContract } from '../../model/plan.ts';
import { dockerfileOf } from '../../recipe/schema.ts';
import type { ManagerPlanning } from './planning.ts';

/** Each pod has its own address, so every program that takes its port from Idunn can have the same one. */
const POD_PORT = 8_080;

export const kubernetesPlanning: ManagerPlanning<KubernetesContract> = {
  check({ bound: { binding, document }, host }): readonly ConfigFault[] {
    if (binding.state === undefined || binding.workload.user !== undefined || host.uid !== 0) return [];
    const message = 'workload.user is missing: Idunn rehearses the image on its own machine, and never as root';
    return [faultAt(document, ['workload'], 'container-needs-user', message)];
  },
  compile({ fleet, asked: { recipe }, bound: { binding } }): KubernetesContract {
    const cluster = fleet.clusters?.get(binding.node);
    if (cluster === undefined) throw new TypeError('an unchecked cluster');
    const { scratch = [], protocol, port = POD_PORT } = recipe.service ?? {};
    return {
      driver: 'kubernetes',
      namespace: cluster.namespace,
      stopMs: binding.deadlines.stop_ms,
      scratch,
      ...(protocol !== undefined && { port }),
      ...(dockerfileOf(recipe)?.read_only === false && { writable: true }),
      ...(binding.rollout.strategy === 'stop-then-start' && { alone: true }),
    };
  },
};

/** What a launch asks of its pods; `null` if it does not run in a cluster. */
export const podContractOf = (launch: Pick<LaunchContract, 'manager'> | undefined): KubernetesContract | null =>
  launch?.manager?.driver === 'kubernetes' ? launch.manager : null;

/** In a pod the endpoint is the program's own port, with no range and no relay. */
export function withPodEndpoint(launch: LaunchContract): LaunchContract {
  const port = podContractOf(launch)?.port;
  if (port === undefined || launch.endpoint === null) return launch;
  const { protocol, host } = launch.endpoint;
  return { ...launch, endpoint: { protocol, host, fromPort: port, toPort: port } };
}

/** Turns a pod's launch into that of a local container, for a rehearsal. Any other launch is returned unchanged. */
export function inLocalContainer<Asked extends { readonly launch: LaunchContract }>(request: Asked): Asked {
  const pod = podContractOf(request.launch);
  if (pod === null) return request;
  const { scratch, port, writable } = pod;
  const podSettings = { scratch, ...(port !== undefined && { port }), ...(writable && { writable }) };
  const manager = {
    driver: 'container',
    network: 'bridge',
    mounts: [],
    devices: [],
    stores: [],
    ...podSettings,
  } as const;
  return { ...request, launch: { ...request.launch, manager } };
}
