// Adds a catalogue to fleet.toml, or removes one.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type Requester, WHOLE_FLEET } from '@idunn/authority';
import { cataloguesOf, DEFAULT_CATALOGUE, parseOrigin } from '@idunn/config';
import { quoted, withSetting } from '@idunn/config/toml';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { writeDurably } from '@idunn/release';
import type { ChangeCatalogueRequest } from '@idunn/schemas';
import type { DaemonContext } from '../../core/context.ts';
import { changeFleetFile } from '../../hosts/region/fleet-file.ts';
import { recordGrant } from '../new-service/add.ts';
import type { TemplateDeps } from './update.ts';

const invalid = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('request-invalid', reason, { remedy }));

const tokenFileOf = ({ directories }: DaemonContext, name: string): string =>
  join(directories.state, `catalogue-${name}.token`);

const withoutCatalogue = (text: string, name: string): string => withSetting(text, 'catalogue', name, null);

export async function changeCatalogue(
  deps: TemplateDeps,
  { name, origin, token }: ChangeCatalogueRequest,
  by: Requester,
): Promise<Outcome<unknown>> {
  const { context } = deps;
  const exists = cataloguesOf((await context.fleet.read()).fleet.catalogues).some((one) => one.name === name);
  if (origin === null && !exists) return ok(null);
  if (origin !== null && exists) return invalid(`There is a catalogue ${name} already.`, 'Choose another name.');
  const changed = origin === null ? await remove(context, name) : await add(deps, name, origin, token);
  if (!changed.ok) return changed;
  const kind = origin === null ? 'catalogue.removed' : 'catalogue.added';
  await recordGrant(context, by, { kind, subject: WHOLE_FLEET, body: { name, ...(origin !== null && { origin }) } });
  return changed;
}

async function remove(context: DaemonContext, name: string): Promise<Outcome<unknown>> {
  const change = await changeFleetFile(context.fleet.directory, (text) =>
    name === DEFAULT_CATALOGUE.name
      ? withSetting(text, ['catalogue', name], 'enabled', 'false')
      : withoutCatalogue(text, name),
  );
  const written = change.ok ? await change.value.write() : change;
  if (written.ok) await rm(tokenFileOf(context, name), { force: true });
  return written;
}

/** Saves only a catalogue that can be fetched, so that a mistyped address leaves nothing to remove. */
async function add(
  { context, catalogues }: TemplateDeps,
  name: string,
  origin: string,
  token: string | undefined,
): Promise<Outcome<unknown>> {
  // A path would let a session read the server's own repositories.
  if (parseOrigin(origin)?.transport !== 'https')
    return invalid('This is not a repository’s https address.', 'Give one without a user and a password.');
  const tokenFile = tokenFileOf(context, name);
  const settings = { origin, ...(token !== undefined && { token_file: tokenFile }) };
  // A disabled table of this name goes first, or its token would be sent to the new address.
  const change = await changeFleetFile(context.fleet.directory, (before) =>
    Object.entries(settings).reduce(
      (text, [key, value]) => withSetting(text, ['catalogue', name], key, quoted(value)),
      withoutCatalogue(before, name),
    ),
  );
  if (!change.ok) return change;
  if (token !== undefined) await writeDurably(tokenFile, token, 0o600);
  const fetched = await catalogues.tryOut({ name, ...settings });
  const written = fetched.ok ? await change.value.write() : fetched;
  if (!written.ok) await rm(tokenFile, { force: true });
  return written;
}
