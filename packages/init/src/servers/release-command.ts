// Adds the release command when `idunn add` gives an app its database. `init` left the command out, because it proposes
// one only for a database that Idunn keeps.

import { SERVERS } from '@idunn/kernel';
import type { Facts } from '../facts.ts';
import { isShellName } from '../guess/started.ts';
import { NO_WISHES, type Proposal, type Wishes } from '../model.ts';
import { proposeAny } from '../propose.ts';
import { mergedText } from '../write/merge.ts';
import { recipeText } from '../write/recipe.ts';
import { shortened } from '../write/shorten.ts';
import { at } from './addition.ts';
import { storesOf } from './sqlite.ts';

function proposalFor(facts: Facts, wishes: Partial<Wishes>): Proposal | null {
  const proposed = proposeAny(facts, { ...NO_WISHES, postgres: false, ...wishes });
  return proposed.ok && proposed.value.kind !== 'static' ? proposed.value : null;
}

/**
 * Returns the recipe with the release command that `init` proposes for an app with a database server. A recipe stays as
 * it is if it has such a server already, migrates in its own way, or builds the app differently.
 */
export function withReleaseCommand(recipe: string, facts: Facts): string {
  const hasServer = storesOf(recipe).some(({ kind }) => Object.values(SERVERS).some(({ store }) => store === kind));
  if (hasServer || at(recipe, 'release_command') || at(recipe, 'migration')) return recipe;
  const builder = at(recipe, 'service', 'image') === undefined ? 'stack' : 'dockerfile';
  const before = proposalFor(facts, { builder });
  const after = proposalFor(facts, { builder, hasServer: true });
  if (before === null || after?.releaseCommand === undefined || !canRun(recipe, after)) return recipe;
  // The build must keep the command's packages, and the start no longer needs to run it.
  const { releaseCommand, steps, service } = after;
  const { migrations: _, ...rest } = before;
  const next = recipeText({ ...rest, releaseCommand, steps, service }, facts.prefix);
  return (
    mergedText(recipe, shortened(recipeText(before, facts.prefix), recipe), shortened(next, recipe), () => true) ??
    recipe
  );
}

/** Whether the recipe's service has the files and the language that the proposal's release command needs. */
function canRun(recipe: string, { service, releaseCommand }: Proposal): boolean {
  const needed = releaseCommand?.program.interpreter ?? null;
  const languages = [at(recipe, 'service', 'interpreter'), at(recipe, 'service', 'becomes', 'interpreter')];
  const hasLanguage = needed === null || isShellName(needed) || languages.includes(needed);
  return hasLanguage && (at(recipe, 'service', 'artifact') ?? '') === service.artifact;
}
