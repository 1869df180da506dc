import type { Outcome } from '@idunn/kernel';
import type { ProjectOrder, ProjectOutline } from '@idunn/release';
import { outlinePreview } from '../preview/outline.ts';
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
): Promise<Outcome<ProjectOutline>> {
  const inspected = await inspectProject(context, order, tree, signal);
  const outline = order.isPreview ? outlinePreview : outlineOf;
  return inspected.ok ? outline(order, inspected.value, (path) => trackedAt(tree, path)) : inspected;
}
