// Asks a person at a terminal the questions with which a command has ended.
import { isLasting, type Question } from '@idunn/kernel';
import type { Context } from '../context.ts';
import { expectOf } from '../program/preconditions.ts';
import { dialogueOf } from '../project/questions.ts';
import type { FollowOptions } from './follow.ts';

/** Returns the consents if the person gives them all, and otherwise `null`. `--yes` gives none. */
export async function askConsent(
  { environment, json }: Context,
  questions: readonly Question[],
  options: FollowOptions & { readonly operationId?: string; readonly yes?: true },
  lasts: (consent: string) => boolean = isLasting,
): Promise<readonly string[] | null> {
  // A caller that names the operation or its preconditions expects exactly one transaction.
  if (options.operationId !== undefined || 'expect' in expectOf(options)) return null;
  const dialogue = dialogueOf(environment, { json, ...(options.yes && { yes: true }) });
  if (dialogue === null) return null;
  for (const { consent, danger } of questions) {
    // The refusal above has just shown a single danger.
    if (questions.length > 1 && !dialogue.isScript) dialogue.say('', danger);
    const agreed = await dialogue.confirm(`Accept ${consent}${lasts(consent) ? ' from now on' : ''}?`, false);
    if (!agreed.ok || !agreed.value) return null;
  }
  return questions.map(({ consent }) => consent);
}
