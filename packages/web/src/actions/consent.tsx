import { isLasting } from '@idunn/client/words';
import { Prose } from '../components/index.ts';
import type { ActionOf } from './action.ts';
import { Dialog, type FormProps } from './dialog.tsx';
import { consentOrder } from './orders.ts';

/** Shows the questions with which a command has ended, and sends it again with their consents. */
export function Consent({ action, onClose }: FormProps<ActionOf<'consent'>>) {
  return (
    <Dialog action={action} order={consentOrder(action)} isRisky onClose={onClose}>
      {action.questions.map(({ consent, danger }) => (
        <p key={consent} className="notice warn">
          <Prose text={danger} /> {isLasting(consent) && 'Idunn remembers your answer.'}
        </p>
      ))}
    </Dialog>
  );
}
