import { retainedBy, servedBy } from '../../decisions/life/uses.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import type { LifeContext } from './replace.ts';

/** Gives each build its record that an Idunn without such records has installed. */
export async function addInstalled({ core, book, actors }: LifeContext): Promise<void> {
  const isFirstStart = book.builds().length === 0;
  const targets = [...actors.values()].flatMap(({ record }) => record?.value ?? []);
  await book.add(targets.flatMap((target) => [...servedBy(target), ...retainedBy(target)]));
  // Only its files name the build of a candidate that failed.
  for (const { target, retained } of isFirstStart ? targets : []) {
    for (const release of core.stopped ? [] : retained) {
      const installed = await machineFor(core.ports, target).release.installed(release);
      if (installed.ok) await book.add([installed.value]);
    }
  }
}
