// Applies a trial's edits to the recipe and the binding in place.

import {
  sectionsOf,
  textOfSections,
  valueIn,
  withItem,
  withKey,
  withoutComment,
  withSection,
  withTable,
} from '@idunn/config/toml';
import { GUESS_MARK } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { TryRequest } from '@idunn/schemas';
import { standInFor } from '../stand-ins.ts';
import { stateText } from '../write/binding.ts';
import { comment } from '../write/toml.ts';
import type { TrialAttempt, TrialEdit } from './model.ts';

const NO_STATE_COMMENT = new RegExp(String.raw`^# ${MARKS.noState.replace('[', '\\[')}.*\n\n?`, 'm');

/** An attempt that has helped, and the finding that it has removed. */
export interface TrialCorrection extends TrialAttempt {
  readonly what: string;
}

const reasonFor = ({ what }: TrialCorrection): string => `${comment(`Seen in a trial: ${what}.`)}\n`;
const editsOf = (corrections: readonly TrialCorrection[]): readonly (readonly [TrialEdit, string])[] =>
  corrections.flatMap((one) => one.edits.map((edit, at) => [edit, at === 0 ? reasonFor(one) : ''] as const));

export function patchedRecipe(text: string, corrections: readonly TrialCorrection[]): string {
  let sections = sectionsOf(text);
  for (const [edit, reason] of editsOf(corrections)) {
    if (edit.kind === 'grant') continue;
    if (edit.kind === 'key') sections = withKey(sections, edit.section, edit.key, edit.value, reason);
    else if (edit.kind === 'item') sections = withItem(sections, edit.section, edit.key, edit.value, reason);
    else if (edit.kind !== 'table') sections = withItem(sections, 'service', 'required_environment', edit.name, '');
    else {
      const isFirstStore = edit.section.startsWith('state.') && !sections.some(({ name }) => name.startsWith('state'));
      const schema = `${String(valueIn(sections, '', 'target'))}/1`;
      if (isFirstStore) sections = withTable(withoutComment(sections, NO_STATE_COMMENT), 'state', { schema }, '');
      sections = withTable(sections, edit.section, edit.values, reason);
    }
  }
  return corrections.length === 0 ? text : textOfSections(sections);
}

/** Grants what the edits need. `stateRoot` is for a binding that has no state yet. */
export function patchedBinding(text: string, corrections: readonly TrialCorrection[], stateRoot: string): string {
  let sections = sectionsOf(text);
  for (const [edit, reason] of editsOf(corrections)) {
    if (edit.kind === 'grant') sections = withKey(sections, edit.section, edit.key, edit.value, reason);
    if (edit.kind === 'variable') sections = withKey(sections, 'environment', edit.name, edit.value, reason);
    if (edit.kind === 'generated') {
      sections = withKey(sections, 'environment', edit.name, { secret: edit.name }, reason);
      sections = withTable(sections, `secret.${edit.name}`, { generate: true }, '');
    }
    if (edit.kind !== 'table' || edit.section.startsWith('step')) continue;
    if (valueIn(sections, 'state', 'root') === undefined) {
      const [, state] = sectionsOf(`\n${stateText(stateRoot)}`);
      // Remove the alternate user: two users would run the service by turns, and only one can own the data.
      const single = withKey(sections, 'workload', 'alternate_user', null, '');
      sections = state === undefined ? single : withSection(single, state, () => false);
    }
    if (edit.section === 'release_command' && valueIn(sections, 'state', 'transition') === undefined) {
      sections = withKey(sections, 'state', 'transition', 'migrate', reason);
    }
  }
  return corrections.length === 0 ? text : textOfSections(sections);
}

/**
 * Drops the required variables that the binding does not set, so that a check of the two files does not fail for values
 * that the operator has yet to give.
 */
export function withoutAsked(recipe: string, binding: string): string {
  const [sections, bound] = [sectionsOf(recipe), sectionsOf(binding)];
  const required = valueIn(sections, 'service', 'required_environment');
  if (!Array.isArray(required)) return recipe;
  const given = required.filter((name: string) => valueIn(bound, 'environment', name) !== undefined);
  return textOfSections(withKey(sections, 'service', 'required_environment', given, ''));
}

/** Replaces the marks of the guesses, once a trial has passed with them. */
export const withoutGuessMarks = (text: string): string =>
  text.replaceAll(GUESS_MARK, '# Guessed; a trial passed with it:');

/** The values that stand in for the binding's new lines during a trial. */
export function trialVariables(corrections: readonly TrialCorrection[]): NonNullable<TryRequest['variables']> {
  const variables: NonNullable<TryRequest['variables']> = {};
  for (const [edit] of editsOf(corrections)) {
    if (edit.kind === 'generated') variables[edit.name] = { random: true };
    if (edit.kind === 'asked') variables[edit.name] = standInFor(edit.name).inTrial;
    if (edit.kind !== 'variable') continue;
    const parts = edit.value.split(/\{([\w:-]+)\}/).map((part, at) => (at % 2 === 0 ? part : { slot: part }));
    variables[edit.name] = parts.length === 1 ? edit.value : parts.filter((part) => part !== '');
  }
  return variables;
}
