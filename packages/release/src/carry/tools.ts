import { basename, dirname, join } from 'node:path';
import type { AnyPlan, Binding } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ToolPort } from '../ports/tool-port.ts';
import { networkOf } from '../tools/grants.ts';
import { removeToolPins, toolsDirectory } from '../tools/store.ts';

const INSTALL_MS = 30 * 60_000;

/** Installs the languages of another machine's plan, from the same packages. */
export async function installCarriedTools(
  store: ToolPort,
  releases: string,
  { target, tools: known = [] }: AnyPlan,
  binding: Binding,
): Promise<Outcome<unknown>> {
  if (known.length === 0) return ok(null);
  const here = toolsDirectory(releases);
  // Each tool must have the same path here, because a build may contain that path, as a virtual environment does.
  const misplaced = known.find(({ directory }) => directory !== join(here, basename(directory)));
  if (misplaced !== undefined) {
    const there = dirname(misplaced.directory);
    const reason = `${target} needs its ${misplaced.name} in ${there}, and this machine installs languages in ${here}.`;
    const remedy = 'Give every machine of the region the same directories.releases in fleet.toml.';
    return refused(refusal('package-unfit', reason, { remedy }));
  }
  // Drop the pins from when the service last ran here. They would take the next deployment back to older packages.
  await removeToolPins(releases, target);
  const asked = known.map((tool) => [tool.name, tool.asked] as const);
  const order = { target, asked, known, pins: 'exact', network: networkOf(binding), progress: () => {} } as const;
  return store.provide(order, AbortSignal.timeout(INSTALL_MS));
}
