import { isDeepStrictEqual } from 'node:util';
import type { Binding } from '../../binding/schema.ts';
import { faultAt } from '../../document/document.ts';
import type { ConfigFault } from '../../document/fault.ts';
import type { Path } from '../../document/path.ts';
import type { Protection, SystemdContract } from '../../model/drivers.ts';
import type { ManagerPlanning } from './planning.ts';

/** systemd turns these on for every dynamic user, whatever the unit says. */
const IMPLIED: readonly Protection[] = ['protect-system', 'private-tmp'];

const contractOf = ({ workload }: Binding): SystemdContract => ({
  driver: 'systemd',
  namespace: workload.unit_namespace?.replace(/-$/, '') ?? null,
  dynamicUser: workload.user === undefined,
  relaxed: [...new Set(workload.relax)].toSorted(),
  mounts: workload.mount,
  devices: workload.devices,
});

export const systemdPlanning: ManagerPlanning<SystemdContract> = {
  check({ bound: { binding, document }, host }) {
    const { dynamicUser, relaxed, devices } = contractOf(binding);
    const not = (path: Path, message: string): ConfigFault =>
      faultAt(document, ['workload', ...path], 'systemd-cannot', `workload.${path[0]}: ${message}`);
    return [
      ...(host.uid === 0 ? [] : [not(['driver'], 'only root starts units, and Idunn is not root')]),
      ...relaxed
        .filter((name) => dynamicUser && IMPLIED.includes(name))
        .map((name) => not(['relax'], `a dynamic user always has ${name}; name workload.user`)),
      ...devices.flatMap((path, at) =>
        path.startsWith('/dev/') ? [] : not(['devices', at], `${path} is not in /dev`),
      ),
    ];
  },
  compile: ({ bound }) => contractOf(bound.binding),
  isGranted(contract, binding) {
    const now = contractOf(binding);
    const isKept = (field: 'relaxed' | 'mounts' | 'devices'): boolean =>
      contract[field].every((used) => now[field].some((granted) => isDeepStrictEqual(used, granted)));
    return isKept('relaxed') && isKept('mounts') && isKept('devices');
  },
};
