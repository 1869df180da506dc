import { type BindingDocument, boundPostgres } from '@idunn/config';
import { withLineReplaced, withoutCommentLines } from '@idunn/config/toml';
import { MARKS } from '@idunn/kernel/messages';
import type { DaemonContext } from '../../core/context.ts';
import { recordedState } from '../removal/records.ts';

/** The server's line as `idunn init` writes it. */
const SERVER = 'postgres = { secret = "postgres" }';
const OWN =
  '# You manage the database, so Idunn runs no release command and takes no backup of it.\nown_database = true';

/**
 * The binding's text for an operator who gives the program a login of their own. `null` once the PostgreSQL store has
 * a server or was used, since the program would then leave its data behind.
 */
export async function withOwnDatabase(
  { store, secrets }: Pick<DaemonContext, 'store' | 'secrets'>,
  { binding, document: { text } }: BindingDocument,
): Promise<string | null> {
  const secret = boundPostgres(binding)?.postgres.secret;
  if (secret === undefined) return binding.state?.own_database === true ? text : null;
  const hasServer =
    !('storedFor' in secret) ||
    secret.storedFor !== binding.target ||
    (await secrets.list(binding.target)).some(({ name }) => name === secret.name);
  const wasUsed = (await recordedState(store, binding.target))?.state.postgres !== undefined;
  if (hasServer || wasUsed) return null;
  return withLineReplaced(withoutCommentLines(text, MARKS.ownUrl), 'state.postgres', SERVER, OWN);
}
