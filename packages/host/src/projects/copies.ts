// Cleans up the temporary copies of Compose projects. If a daemon leaves a copy behind, the next daemon removes it when
// it starts.
import { messageOf, within } from '@idunn/kernel';
import type { HostOptions } from '../options.ts';
import type { Projects } from './projects.ts';

/** How long a stopping daemon waits for copies to be removed. The next daemon removes the rest. */
const REMOVAL_MS = 20_000;

/**
 * Removes the copies that an earlier daemon left. Call this before anything loads the driver to run a new copy, so that
 * the new copy waits for the clean-up.
 */
export function sweepCopies(projects: Projects, { warn }: Pick<HostOptions, 'warn'>): void {
  if (!projects.hasAny()) return;
  projects.load().then(
    ({ driver, context }) => driver.removeLeftoverCopies(context),
    (error: unknown) => warn('compose', messageOf(error)),
  );
}

/** A deployment does not wait for its copy to be removed, so the daemon waits for that before it exits. */
export async function awaitCopies(projects: Projects): Promise<void> {
  const loaded = projects.hasAny() ? await projects.load().catch(() => null) : null;
  if (loaded !== null) await within(loaded.context.timers, REMOVAL_MS, loaded.driver.copiesRemoved(loaded.context));
}
