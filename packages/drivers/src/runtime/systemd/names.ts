import type { SystemdContract } from '@idunn/config';
import { digestJson } from '@idunn/kernel';

/** The unit of an activation, or of a joined process `ACTIVATION.NAME`. */
export const unitName = (fleet: string, { namespace }: SystemdContract, name: string): string =>
  `${namespace ?? `idunn-${fleet}`}-${name}.service`;

/** A unit's object path on the bus. Everything but letters and digits is escaped. */
export function unitPath(unit: string): string {
  const escaped = unit.replaceAll(/^\d|[^A-Za-z0-9]/g, (one) => `_${one.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return `/org/freedesktop/systemd1/unit/${escaped}`;
}

/**
 * A target's two dynamic users, and the unit that holds their ids. systemd derives the id from the name, so a stable
 * name keeps its id across reboots unless another user took it. A name has at most 31 characters.
 */
export function dynamicNames(fleet: string, target: string): { users: readonly [string, string]; unit: string } {
  const stem = `idunn-${target.replaceAll(/[^a-z0-9]/g, '-').slice(0, 12)}-${digestJson([fleet, target]).slice(7, 17)}`;
  return { users: [`${stem}-a`, `${stem}-b`], unit: `idunn-${fleet}-users-${target}.service` };
}
