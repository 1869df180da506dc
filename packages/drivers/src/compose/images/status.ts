// What the status says about a project's images: which tags somebody has moved, and which images no registry has.
import { importsImages, projectOf } from '@idunn/config';
import { isDigest } from '@idunn/kernel';
import type { ProjectStatus } from '@idunn/release';
import type { ComposeContext, ProjectRelease } from '../context.ts';
import { outranksTag } from './arrived.ts';
import { inspectImage } from './engine.ts';
import { readImageList } from './list.ts';
import { pulledNames } from './pull.ts';
import { hasNoRegistry } from './registry.ts';
import { isBeingPulled } from './running-pulls.ts';

/** `running` has the id of the image that each service's container runs. It outranks the release's list. */
export async function imageStatus(
  context: ComposeContext,
  { release, launch }: ProjectRelease,
  running: ReadonlyMap<string, string>,
): Promise<Pick<ProjectStatus, 'movedTags' | 'imagesInNoRegistry'>> {
  // A preview runs derived images, and has no backups.
  if (launch.isolated) return {};
  const pins = new Map(Object.entries(projectOf(launch)?.pinnedImages ?? {}));
  const [moved, inNoRegistry] = [new Map<string, string>(), new Set<string>()];
  for (const [service, entry] of Object.entries((await readImageList(context, release)) ?? {})) {
    const { name, id } = entry;
    if (name === null) continue;
    if (hasNoRegistry(context, entry)) inNoRegistry.add(name);
    // No tag of this machine chooses the images of another fleet's build.
    if (importsImages(launch)) continue;
    // An update or a restore pins a registry's digest, and leaves Docker's tag where it was.
    const pin = pins.get(name);
    if (name.includes('@') || (pin !== undefined && !isDigest(pin))) continue;
    if (isBeingPulled(context, name)) continue;
    const tagged = await inspectImage(context.engine, name);
    const now = tagged.ok ? tagged.value?.Id : undefined;
    // Ask again, because a pull may have begun and moved the tag during the inspection.
    if (isBeingPulled(context, name) || outranksTag(context, id, now)) continue;
    // Idunn's own pulls do not count. They were for another project, or for a version that failed or was rolled back.
    if (now !== undefined && now !== (running.get(service) ?? id) && (await pulledNames(context, now)) === null) {
      moved.set(name, now);
    }
  }
  return {
    ...(moved.size > 0 && { movedTags: Object.fromEntries(moved) }),
    ...(inNoRegistry.size > 0 && { imagesInNoRegistry: [...inNoRegistry] }),
  };
}
