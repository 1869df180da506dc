import type { ProjectOutline } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { ProjectOrder } from '@idunn/release';
import { outlinePreview } from '../preview/outline.ts';
import { type LimitKinds, withEnforcement } from '../run/enforcement.ts';
import { inspectProject } from './inspect.ts';
import { outlineOf } from './outline.ts';
import type { ReadingContext } from './sandboxed.ts';
import { trackedAt } from './tree.ts';

/** Reads a tree for its plan. Refused unless the project has its variables, its files and its grants (I11). */
export async function outlineProject(
  context: ReadingContext,
  order: ProjectOrder,
  tree: string,
  signal: AbortSignal,
  unenforced: LimitKinds = [],
): Promise<Outcome<ProjectOutline>> {
  const inspected = await inspectProject(context, order, tree, signal);
  if (!inspected.ok) return inspected;
  const outline = order.isPreview ? outlinePreview : outlineOf;
  const outlined = outline(order, inspected.value, (path) => trackedAt(tree, path));
  const { model } = inspected.value;
  return outlined.ok && model !== null ? withEnforcement(order, outlined.value, model, unenforced) : outlined;
}
