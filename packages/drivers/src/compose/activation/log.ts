import { appendFile } from 'node:fs/promises';
import { logPathIn } from '../../runtime/activations/log-names.ts';
import type { ComposeContext } from '../context.ts';
import type { ActivationNote } from './notes.ts';

/** Writes Idunn's own lines to an activation's log. Quoted output is left out, because the containers' logs have it. */
export const logOf =
  ({ directories }: ComposeContext, { target, activation }: ActivationNote) =>
  async (text: string): Promise<void> => {
    const line = `idunn: ${text.replace(/ Its last lines:\n.*/s, '')}\n`;
    await appendFile(logPathIn(directories.logs, target, activation), line, { mode: 0o600 }).catch(() => null);
  };
