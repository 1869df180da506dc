// Checks that the machine lets the router listen on a route's ports, and can prove that an old build has exited.
import type { BindingDocument } from '../binding/parse.ts';
import { boundWebsites, websiteTable } from '../binding/websites.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Plan } from '../model/plan.ts';
import { addressName, type HostFacts } from './host-facts.ts';

/** Reports addresses where the router could never listen, before anything is fetched or built. */
export function checkPorts(
  { binding, document }: BindingDocument,
  { barred = {} }: HostFacts,
  hasAgent = false,
): readonly ConfigFault[] {
  const { route, node } = binding;
  const uses = boundWebsites(binding).flatMap((website) =>
    (['listen', 'redirect'] as const).map((field) => ({
      path: [...websiteTable(website.key), field],
      address: website[field],
    })),
  );
  // Websites share addresses, and one fault for each address is enough.
  const distinct = [...uses, { path: ['route', 'internal'], address: route?.internal }].filter(
    ({ address }, at, all) =>
      all.findIndex((use) => use.address?.port === address?.port && use.address?.host === address?.host) === at,
  );
  return distinct.flatMap(({ path, address }) => {
    const obstacle = address === undefined ? null : (barred[addressName(address)] ?? null);
    if (address === undefined || obstacle === null) return [];
    if (obstacle.kind === 'taken') return faultAt(document, path, 'port-taken', obstacle.because);

    // The message names the way out too, because a refusal with faults of several codes has only a general remedy.
    const setting = `net.ipv4.ip_unprivileged_port_start=${address.port}`;
    const until = hasAgent ? `root runs sysctl ${setting} on ${node}` : 'idunn setup allows it';
    const fault = faultAt(document, path, 'port-forbidden', `${obstacle.because} until ${until}`);
    const remedy =
      `On ${node}, write ${setting} into /etc/sysctl.d/60-idunn.conf and run sudo sysctl --system. ` +
      `Or name a port from 1024 on under [${path.slice(0, -1).join('.')}] of the binding.`;
    return hasAgent ? { ...fault, remedy } : fault;
  });
}

/** Returns the host facts as if the programs on `ports` had exited. Without `ports`, every taken port is freed. */
export function withPortsFreed(host: HostFacts, ports?: readonly number[]): HostFacts {
  const isFreed = (address: string): boolean => ports?.some((port) => address.endsWith(`:${port}`)) ?? true;
  const bars = Object.entries(host.barred ?? {}).filter(
    ([address, obstacle]) => obstacle?.kind !== 'taken' || !isFreed(address),
  );
  return { ...host, barred: Object.fromEntries(bars) };
}

/**
 * I1: if one build must stop before the next may run, Idunn must be able to prove that all of its processes have
 * exited.
 */
export function checkEnd(
  { document }: BindingDocument,
  { launch, rollout, state }: Pick<Plan, 'launch' | 'rollout' | 'state'>,
  { endsProvable = true }: HostFacts,
): readonly ConfigFault[] {
  const oldBuildMustExit = rollout.strategy === 'stop-then-start' || state?.fence === 'tree-empty';
  if (endsProvable || launch.singleProcess || !oldBuildMustExit) return [];
  const message =
    'a new build waits until every process of the old one has ended, and without control groups Idunn cannot prove ' +
    'that';
  return [faultAt(document, ['workload', 'single_process'], 'end-not-provable', message)];
}
