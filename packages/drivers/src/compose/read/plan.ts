import type { ProjectOutline } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { ProjectOrder } from '@idunn/release';
import { outlinePreview } from '../preview/outline.ts';
import { type LimitKinds, withEnforcement } from '../run/enforcement.ts';
import { type InspectedProject, inspectProject } from './inspect.ts';
import { outlineOf } from './outline.ts';
import type { ReadingContext } from './sandboxed.ts';
import { trackedAt } from './tree.ts';

/**
 * Reads a tree for its plan. Refused unless the project has its variables, its files and its grants (I11).
 * `more` adds facts about the machine.
 */
export async function outlineProject(
  context: ReadingContext,
  order: ProjectOrder,
  tree: string,
  signal: AbortSignal,
  unenforced: LimitKinds = [],
  more?: (inspection: InspectedProject, outline: ProjectOutline) => Promise<Partial<ProjectOutline>>,
): Promise<Outcome<ProjectOutline>> {
  const inspected = await inspectProject(context, order, tree, signal);
  if (!inspected.ok) return inspected;
  const outline = order.isPreview ? outlinePreview : outlineOf;
  const outlined = outline(order, inspected.value, (path) => trackedAt(tree, path));
  const { model } = inspected.value;
  if (!outlined.ok || model === null) return outlined;
  const enforced = withEnforcement(order, outlined.value, model, unenforced);
  return enforced.ok ? ok({ ...enforced.value, ...(await more?.(inspected.value, enforced.value)) }) : enforced;
}
