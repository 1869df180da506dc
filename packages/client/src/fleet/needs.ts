import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isOtherNode, readToml } from './toml.ts';

/** What one binding needs from the machine. */
export interface BoundNeeds {
  readonly target: string;
  /** `workload.user`, then `workload.alternate_user`. */
  readonly users: readonly string[];
  readonly group: string | null;
  readonly stateRoot: string | null;
  /** The ports that its route listens on as Idunn's user. HAProxy uses its own privileges. */
  readonly ports: readonly number[];
}

/** Reads what the local bindings need. A value of the wrong type is skipped here, and the daemon reports it. */
export async function boundNeeds(fleet: string): Promise<readonly BoundNeeds[]> {
  const files = await readdir(join(fleet, 'bindings')).catch(() => []);
  const needs = files
    .filter((file) => file.endsWith('.toml'))
    .toSorted()
    .map(async (file): Promise<BoundNeeds | null> => {
      const { node, workload, state, route } = (await readToml(join(fleet, 'bindings', file))).value;
      if (isOtherNode(node)) return null;
      const listenerKeys = field(route, 'driver') === 'haproxy' ? [] : ['listen', 'redirect'];
      const ports = listenerKeys.map((name) => field(field(route, name), 'port'));
      return {
        target: file.slice(0, -'.toml'.length),
        users: ['user', 'alternate_user'].flatMap((name) => stringOrNull(field(workload, name)) ?? []),
        group: stringOrNull(field(workload, 'group')),
        stateRoot: stringOrNull(field(state, 'root')),
        ports: ports.filter((port): port is number => Number.isInteger(port) && Number(port) > 0),
      };
    });
  return (await Promise.all(needs)).filter((need) => need !== null);
}

const field = (table: unknown, name: string): unknown =>
  typeof table === 'object' && table !== null ? (table as Record<string, unknown>)[name] : undefined;

const stringOrNull = (value: unknown): string | null => (typeof value === 'string' ? value : null);
