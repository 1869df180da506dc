import { isLasting } from '@idunn/client/words';
import type { ActionOf } from '../actions/action.ts';
import { Prose } from './refusal.tsx';

export type OpenQuestions = ActionOf<'consent'>['questions'];

/** With `isOnce`, the request stores no consent, whatever its kind. */
export const Questions = ({
  questions,
  isOnce = false,
}: {
  readonly questions: OpenQuestions;
  readonly isOnce?: boolean;
}) => (
  <>
    {questions.map(({ consent, danger }) => (
      <p key={consent + danger} className="notice warn">
        <Prose text={danger} /> {!isOnce && isLasting(consent) && 'Idunn remembers your answer.'}
      </p>
    ))}
  </>
);
