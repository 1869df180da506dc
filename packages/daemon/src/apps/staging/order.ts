// A staging's position in its ladder: where it promotes to, and whether production is guarded. Both are keys of the
// stagings' bindings. So production's binding, and with it its plan, stays as it is.
import type { StagingRequest } from '@idunn/client';
import type { BindingDocument } from '@idunn/config';
import { quoted, withTopLevel } from '@idunn/config/toml';
import { type Outcome, ok, refused } from '@idunn/kernel';
import {
  checkNextEnvironment,
  checkOrder,
  keysRefused,
  needsKeys,
  PRODUCTION,
  type StagingLadder,
  serviceOfEnvironment,
  stagingLadder,
} from '@idunn/ladder/stagings';
import { previewStatus } from '../../core/fleet/apps.ts';
import { applyEdit } from '../domains/apply.ts';
import type { StagingCall, StagingWork } from './work.ts';

export function ladderOf({ context }: Pick<StagingCall, 'context'>, service: string): StagingLadder {
  const { fleet } = context.fleet.last;
  const services = [...fleet.bindings].map(([target, { binding }]) => ({
    target,
    partOf: binding.part_of,
    ...previewStatus(fleet, target),
  }));
  return stagingLadder(service, services);
}

/** Checks a request against the order and the guard, and returns the environments that it skips. */
export function checkRequest(ladder: StagingLadder, request: StagingRequest): Outcome<readonly string[]> {
  const { action, name: lower, upper = PRODUCTION, allowSkip = false } = request;
  if (action === 'add') {
    const checked = request.upper === undefined ? ok(null) : checkNextEnvironment(ladder, lower, upper);
    return checked.ok ? ok([]) : checked;
  }
  const move = { action, lower, upper, allowSkip };
  const skipped = checkOrder(ladder, move);
  if (!skipped.ok || !needsKeys(ladder, move) || request.allowGuarded === true) return skipped;
  return refused(keysRefused(ladder, 'Repeat the command with both. An older Idunn ignores them, so upgrade it.'));
}

/** The keys of a new staging. It brings no guard to a ladder whose operator has turned it off. */
export function ladderKeys(work: StagingWork): object {
  const [{ isGuarded, next }, { upper, guard }] = [ladderOf(work, work.app.binding.target), work.request];
  return { promotes_to: upper, guard_production: guard || isGuarded || next.size === 0 };
}

/** Writes what `ladder add` changes in an existing ladder. Every staging gets the guard, so it outlasts any of them. */
export async function saveLadderKeys(work: StagingWork): Promise<Outcome<unknown>> {
  const { context, request, app } = work;
  for (const name of ladderOf(work, app.binding.target).next.keys()) {
    const bound = context.fleet.last.fleet.bindings.get(serviceOfEnvironment(app.binding.target, name));
    if (bound === undefined) continue;
    let { text } = bound.document;
    if (request.guard) text = withTopLevel(text, 'guard_production', 'true');
    if (name === request.name && request.upper) text = withTopLevel(text, 'promotes_to', quoted(request.upper));
    const saved = await saveBindingText(work, bound, text, request.guard ? 'guard_production' : 'promotes_to');
    if (!saved.ok) return saved;
  }
  return ok(null);
}

export async function saveBindingText(
  { parts, signal, by }: StagingCall,
  bound: BindingDocument,
  text: string,
  key: string,
): Promise<Outcome<unknown>> {
  if (text === bound.document.text) return ok(null);
  const history = [{ kind: 'settings.changed', body: { name: key } }];
  return applyEdit({ ...parts.domains, parts, signal }, bound, { text, history, deploys: false, by });
}

export function notesOnLadder(work: StagingWork): readonly string[] {
  const { name, upper } = work.request;
  const { next, isGuarded } = ladderOf(work, work.app.binding.target);
  const beside = [...next.keys()].find((other) => other !== name && next.get(other) === next.get(name));
  return [
    ...(upper === undefined && beside !== undefined
      ? [`${beside} also promotes to ${next.get(name)}. To put ${name} below it, add --promotes-to ${beside}.`]
      : []),
    isGuarded
      ? 'Production is guarded: a promotion to it needs --allow-guarded and IDUNN_ALLOW_GUARDED=1.'
      : `Production has no guard. To give it one, run idunn ladder add ${name} --guard.`,
  ];
}
