import { type Binding, FALLBACK_RECIPE, PUSHED_ORIGIN } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Authorized } from '../authorization/store.ts';
import type { SourceRequest } from '../ports/source-port.ts';

/**
 * Determines the requested commit. A request may name the allowed ref, its short name, or an unambiguous hash prefix of
 * a commit that the ref contains. Anything else is refused before the origin is contacted (F1). `authorized` is the
 * release that the binding's authorizers selected, or `null` for any other kind of selection.
 */
export function selectSource(
  binding: Binding,
  wanted: string | undefined,
  authorized: Authorized | null,
): Outcome<SourceRequest> {
  const { target, source } = binding;
  if ((source.selection === 'signed-authorization') !== (authorized !== null)) throw new TypeError('nobody was asked');
  const pinned = authorized?.commit ?? (source.selection === 'pinned-object' ? (source.commit ?? null) : null);
  const short = source.ref.replace(/^refs\/(?:heads|tags)\//, '');
  const isCommit =
    wanted !== undefined && /^[0-9a-f]{7,}$/.test(wanted) && wanted.length <= source.minimum_revision.length;
  if (wanted === undefined || wanted === source.ref || wanted === short || (isCommit && pinned?.startsWith(wanted))) {
    return ok({ ...sourceRequest(binding, source.selection, pinned), authorization: authorized?.frozen ?? null });
  }
  if (pinned === null && isCommit) return ok(sourceRequest(binding, 'pinned-object', wanted));

  const anyCommit =
    source.origin === PUSHED_ORIGIN ? 'pushed commits' : `the ref ${source.ref} and the commits that it contains`;
  const admitted = pinned === null ? anyCommit : `the commit ${pinned}`;
  const by = authorized === null ? `The binding of ${target}` : `The authorization ${authorized.frozen.digest}`;
  return refused(refusal('ref-not-admitted', `${by} admits ${admitted}, not ${wanted.slice(0, 200)}.`));
}

/** A request for one commit of the binding's ref, or with `null` for its head. */
export const sourceRequest = (
  { target, source, compose }: Binding,
  selection: SourceRequest['selection'],
  commit: string | null,
): SourceRequest => ({
  target,
  origin: source.origin,
  ref: source.ref,
  ...(source.push === true ? { push: true } : {}),
  selection,
  commit,
  authorization: null,
  minimumRevision: source.minimum_revision,
  recipePath: source.recipe,
  ...(source.fallback !== undefined && { fallbackRecipe: source.fallback.recipe }),
  // A project has no recipe, even if its repository has one for another service.
  ...(compose !== undefined && { recipePath: FALLBACK_RECIPE, fallbackRecipe: '' }),
  submodules: source.submodule,
  lfsPointers: source.lfs_pointers,
  ...(source.outside_links === 'omit' && { outsideLinks: 'omit' }),
  collidingNames: source.colliding_names,
});
