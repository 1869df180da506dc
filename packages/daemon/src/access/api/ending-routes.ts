// The routes that preview a removal and end the fleet, and the checks that a command passes before the engine gets it.

import type { Command, Withdrawal } from '@idunn/authority';
import type { Removal } from '@idunn/client';
import { asking, DROPS_DATA, type Outcome, ok, refusal, refused, unanswered } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import { OBSERVER_TARGET } from '../../core/context.ts';
import { notAttached } from '../../hosts/machines/refusals.ts';
import type { ApiParts } from './deps.ts';
import { type KnowsTarget, serving } from './serve.ts';

const observerNeeded = (): Outcome<never> =>
  refused(refusal('observer-needed', 'The observer is part of Idunn, and no deployment can finish without it.'));

/**
 * Previews a removal. It refuses if the target's machine is silent, because the engine would wait for that machine even
 * if the target never ran there.
 */
async function checkRemoval(
  { ending, machines }: { readonly ending: ApiParts['ending']; readonly machines?: ApiParts['machines'] },
  query: Parameters<ApiParts['ending']['removal']>[0],
): ReturnType<ApiParts['ending']['removal']> {
  const machine = machines?.of(query.target);
  return machine?.state === 'silent' ? refused(notAttached(machine.name, 'cluster' in machine)) : ending.removal(query);
}

/** Refuses a removal that keeps the state, but would delete other data without a consent. */
export function checkConsents(preview: Outcome<Removal>, accept?: readonly string[]): Outcome<Removal> {
  if (!preview.ok || preview.value.deleteState) return preview;
  const { target, questions = [] } = preview.value;
  const open = unanswered(questions, accept);
  return open.length === 0 ? preview : refused(asking(DROPS_DATA, open, { through: target, verb: 'remove' }));
}

/** Whether a command may go to the engine. `known` says whether the fleet has its target. */
export async function checkCommand(
  { ending, adoptions, secrets, machines }: Pick<ApiParts, 'ending' | 'adoptions' | 'secrets' | 'machines'>,
  command: Command | Withdrawal,
  known: Outcome<'known'>,
): Promise<Outcome<unknown>> {
  if (ending.isEnding()) return refused(refusal('fleet-ending', 'The daemon is about to exit.'));
  const adoptionCheck = 'target' in command ? adoptions?.admit(command) : undefined;
  if (adoptionCheck?.ok === false) return adoptionCheck;
  const needsMachine = command.kind === 'restore' || command.kind === 'scale';
  const machineRefusal = needsMachine ? machines?.whyRefused?.(command.target, command.kind) : null;
  if (machineRefusal) return refused(machineRefusal);

  if (command.kind !== 'down' && command.kind !== 'remove') return known;
  if (command.target === OBSERVER_TARGET) return observerNeeded();
  // A repeated removal goes to the engine, which can answer it even when nothing is left of the target (I12).
  if (command.kind === 'remove' && (await ending.isRepeat(command.operationId))) return ok('repeat');
  if (!known.ok || command.kind !== 'remove') return known;

  // I9: a removal deletes the target's secrets, and even an optional dependent cannot restart without its credential.
  const dependents = (await secrets.dependents?.(command.target)) ?? [];
  if (dependents.length === 0) return checkConsents(await checkRemoval({ ending, machines }, command), command.accept);
  const reason = `${command.target} is needed by ${dependents.join(', ')} for a credential.`;
  const remedy = 'Take those down first, or deploy them without the dependency.';
  return refused(refusal('provider-in-use', reason, { remedy }));
}

export function endingRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  serve('previewRemoval', {}, async ({ params: { target }, query }) => {
    const known = target === OBSERVER_TARGET ? observerNeeded() : await knows(target);
    const allowed = known.ok ? (parts.adoptions?.admit({ kind: 'remove', target }) ?? known) : known;
    return allowed.ok ? checkRemoval(parts, { target, ...query }) : allowed;
  });
  serve('endFleet', {}, async ({ body, by }) => parts.ending.endFleet(body.removed, await by()));
}
