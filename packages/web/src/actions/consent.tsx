import { Questions } from '../components/questions.tsx';
import type { ActionOf } from './action.ts';
import { Dialog, type FormProps } from './dialog.tsx';
import { consentOrder } from './orders.ts';

/** Shows the questions with which a command has ended, and sends it again with their consents. */
export function Consent({ action, onClose }: FormProps<ActionOf<'consent'>>) {
  return (
    <Dialog action={action} order={consentOrder(action)} isRisky onClose={onClose}>
      <Questions questions={action.questions} />
    </Dialog>
  );
}
