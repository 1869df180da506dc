import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import type { Binding, BindingShape } from './schema.ts';

/** Grants that need a sandboxing driver, and the drivers that support each. */
const GIVEN_BY: readonly (readonly [field: keyof Binding['workload'], drivers: readonly string[]])[] = [
  ['unit_namespace', ['systemd']],
  ['relax', ['systemd']],
  ['network', ['container']],
  ['container_root', ['container']],
  ['mount', ['systemd', 'container']],
  ['devices', ['systemd', 'container']],
];

/** Refuses a grant that the driver would ignore, because the operator would rely on confinement that does not exist. */
export function checkWorkloadGrants(document: Document, { workload }: Sections<BindingShape>): ConfigFault[] {
  if (workload === undefined) return [];
  return GIVEN_BY.flatMap(([field, drivers]): ConfigFault[] => {
    const value = workload[field];
    const asked = Array.isArray(value) ? value.length > 0 : value !== undefined;
    if (!asked || drivers.includes(workload.driver)) return [];
    const others = drivers.map((driver) => `"${driver}"`).join(' or ');
    const message = `workload.${field}: driver "${workload.driver}" cannot give it; choose ${others}`;
    return [faultAt(document, ['workload', field], 'driver-cannot-confine', message)];
  });
}
