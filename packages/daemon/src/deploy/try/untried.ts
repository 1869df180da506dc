import { GUESS_MARK, type Outcome, refusal, refused } from '@idunn/kernel';
import { hasMark } from '@idunn/kernel/messages';
import type { ReleaseService } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import { builtLast } from '../verify/dossier.ts';

export type WhyUntried = (
  request: { readonly target: string; readonly ref: string | null; readonly triedCommit?: string },
  signal: AbortSignal,
) => Promise<Outcome<never> | null>;

/**
 * Refuses a service's first deployment while it has guesses that no trial has confirmed. The caller judges the trial.
 * The refusal comes before any transaction, so nothing is stored, and a restarted daemon asks for a new trial.
 */
export function untriedGuard({ fleet, store }: DaemonContext, release: ReleaseService): WhyUntried {
  const tried = new Map<string, string>();
  return async ({ target, ref, triedCommit }, signal) => {
    const bound = fleet.last.fleet.bindings.get(target);
    const { origin = '' } = bound?.binding.source ?? {};
    // Skip a hand-written binding with a remote origin, so that its request does not wait for a fetch.
    const isExempt = /:\/\/|@/.test(origin) && !hasMark(bound?.document.text, 'generated');
    if (bound === undefined || isExempt || (await builtLast(store, target)) !== null) return null;
    // No trial is needed for a staging, whose recipe production has run, or for a commit that a signer vouches for.
    const { staging_of: production, source } = bound.binding;
    if (production !== undefined || source.selection === 'signed-authorization') return null;
    // On a restored server, only the recorded state shows that the service has been live.
    if ((await readRecord(store, 'target', target))?.state !== undefined) return null;

    if (triedCommit !== undefined) tried.set(target, triedCommit);
    const declared = await release.declare({ target, ...(ref !== null && { ref }) }, signal);
    const commit = declared.ok ? declared.value.guessedIn : undefined;
    if (commit === undefined || commit === tried.get(target)) return null;
    const reason = `${target} has never been live, and no trial has confirmed the guesses of idunn init.`;
    const remedy =
      `Run idunn up ${target} in a clone of the app, which tries them. ` +
      `Or check the lines "${GUESS_MARK}" in its recipe and binding, and delete them.`;
    const detail = { target, commit, origin, recipe: bound.binding.source.recipe };
    return refused(refusal('guess-unconfirmed', reason, { remedy, detail }));
  };
}
