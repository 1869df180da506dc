import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import { PUSHED_ORIGIN } from '../names/origin.ts';
import type { Binding, BindingShape } from './schema.ts';

const FALLBACK_POLL_MS = 60_000;

/**
 * Turns on polling as a fallback. `deploy_on_push` polls too, because a forge may have no webhook yet, and GitHub does
 * not repeat a lost delivery.
 */
export function withPushPolling(binding: Binding): Binding {
  const { source } = binding;
  return source.deploy_on_push ? { ...binding, source: { ...source, poll: source.poll ?? FALLBACK_POLL_MS } } : binding;
}

/** Polling deploys the head of a ref, so it is useless if something else selects what is deployed. */
export function checkPoll(document: Document, { source, prebuilt }: Sections<BindingShape>): readonly ConfigFault[] {
  const key = source?.deploy_on_push ? 'deploy_on_push' : 'poll';
  if (source?.[key] === undefined || source.image !== undefined) return [];
  const not = (why: string): ConfigFault[] => [
    faultAt(document, ['source', key], 'invalid-value', `source.${key}: ${why}; take the line out`),
  ];
  if (source.deploy_on_push === false) return not('it deploys each new commit, but deploy_on_push is false');
  if (source.package !== undefined) return not('it follows a Git ref, and this source is a package');
  if (source.origin === PUSHED_ORIGIN) return not('there is no origin to ask');
  if (source.selection !== 'ref-head') return not(`the selection "${source.selection}" chooses the commit`);
  return prebuilt === undefined ? [] : not('with [prebuilt], each commit needs its artifacts from idunn up');
}

export function checkWatchPaths(document: Document, { source }: Sections<BindingShape>): readonly ConfigFault[] {
  if (source?.watch_paths === undefined || (source.image ?? source.package ?? source.server) === undefined) return [];
  const message = 'source.watch_paths: this source has no commits to compare; take the line out';
  return [faultAt(document, ['source', 'watch_paths'], 'invalid-value', message)];
}
