import { SETUP_USER } from '@idunn/client/words';
import type { BindingWebsite } from '@idunn/config';

/** Whether the website still has the password that a catalogue's new app gets. */
export const hasSetupPassword = ({ password }: Pick<BindingWebsite, 'password'>): boolean =>
  password?.user === SETUP_USER;
