// Remembers the commands that this tab has sent, so that one which ends with questions can be sent again.
import type { RefusalAnswer } from '@idunn/client';
import { questionsOf } from '@idunn/client/words';
import type { ActionOf } from './action.ts';

type Command = ActionOf<'consent'>['command'];

const commands = new Map<string, Command>();

export const noteSent = (transaction: string, command: Command): void => void commands.set(transaction, command);

export const sentIn = (transaction: string): Command | undefined => commands.get(transaction);

/** `undefined` if the refusal has no questions, or its command is not known. */
export function consentAction(
  command: Command | undefined,
  refusal: RefusalAnswer | null | undefined,
): ActionOf<'consent'> | undefined {
  const questions = questionsOf(refusal);
  if (command === undefined || questions.length === 0) return undefined;
  return { kind: 'consent', target: String(command['target']), command, questions };
}
