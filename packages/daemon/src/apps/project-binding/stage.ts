import type { Binding, BindingDocument } from '@idunn/config';
import { MARKS } from '@idunn/kernel/messages';
import { SNAPSHOT_ROOT } from '@idunn/kernel/text';

/** The first line of a binding while `idunn up` still asks about it. Only such a binding is replaced or discarded. */
export const DRAFT_LINE = MARKS.draft;

export function projectStage(bound: BindingDocument | undefined): 'draft' | 'complete' | undefined {
  if (bound?.binding.compose === undefined) return undefined;
  return bound.document.text.startsWith(DRAFT_LINE) ? 'draft' : 'complete';
}

export const hasNoRepository = ({ source }: Binding): boolean => source.minimum_revision === SNAPSHOT_ROOT;
