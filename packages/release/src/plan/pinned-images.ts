import { projectOf } from '../model/project.ts';
import type { AnyPlan } from '../model/site.ts';
import type { BuildChoices } from '../ports/release-port.ts';

/**
 * An update leaves the engine's tags alone, so its plan names the new images. Later plans keep them, or they would go
 * back to older images on newer data. `--no-cache` pulls every tag anew, and needs no pins.
 */
export function withPinnedImages<P extends AnyPlan>(plan: P, choices: BuildChoices, served: AnyPlan | null): P {
  const project = projectOf(plan.launch);
  if (project === null || choices.clearCache !== undefined) return plan;
  const pinnedImages = { ...(served && projectOf(served.launch)?.pinnedImages), ...choices.images };
  if (Object.keys(pinnedImages).length === 0) return plan;
  return { ...plan, launch: { ...plan.launch, manager: { ...project, pinnedImages } } };
}
