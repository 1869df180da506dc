import { type Document, faultAt } from '../configuration/document.ts';
import type { ConfigFault } from '../configuration/fault.ts';
import type { Sections } from '../configuration/sections.ts';
import { PUSHED_ORIGIN } from '../source/origin.ts';
import type { BindingShape } from './schema.ts';

/** Polling deploys the head of a ref, so it is useless if something else selects what is deployed. */
export function checkPoll(document: Document, { source, prebuilt }: Sections<BindingShape>): readonly ConfigFault[] {
  if (source?.poll === undefined || source.image !== undefined) return [];
  const not = (why: string): ConfigFault[] => [
    faultAt(document, ['source', 'poll'], 'invalid-value', `source.poll: ${why}; take the line out`),
  ];
  if (source.package !== undefined) return not('it follows a Git ref, and this source is a package');
  if (source.origin === PUSHED_ORIGIN) return not('there is no origin to ask');
  if (source.selection !== 'ref-head') return not(`the selection "${source.selection}" chooses the commit`);
  return prebuilt === undefined ? [] : not('with [prebuilt], each commit needs its artifacts from idunn up');
}
