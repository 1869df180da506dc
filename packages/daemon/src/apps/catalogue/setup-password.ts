// Keeps strangers out of a new app until its owner opens it, because many apps make their first visitor the admin (D5).
import type { Requester } from '@idunn/authority';
import { SETUP_USER } from '@idunn/client/words';
import { type Binding, boundWebsites, withWebsite } from '@idunn/config';
import { loginDigest, loginHash } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { TemplateLogin } from '@idunn/schemas';
import type { DaemonContext } from '../../core/context.ts';
import { hasSetupPassword } from '../domains/setup-user.ts';
import { saveWithMoves } from '../removal/addresses.ts';

/** No binding grants this stored secret, so no container gets it. */
const SECRET = 'setup-password';

/** Gives one generated password to each website of a draft that has none. */
export async function setSetupPassword(
  context: DaemonContext,
  target: string,
  by: Requester,
): Promise<Outcome<unknown>> {
  const bound = context.fleet.last.fleet.bindings.get(target);
  if (bound === undefined) return refused(refusal('target-not-bound', `No binding names ${target}.`));
  const open = boundWebsites(bound.binding).filter(({ password }) => password === undefined);
  if (open.length === 0) return ok('none');

  const random = (): string => context.machine.ids.fresh('salt').slice('salt-'.length);
  const value = random();
  const stored = await context.secrets.set(target, [{ name: SECRET, bytes: Buffer.from(value) }], by);
  if (!stored.ok) return stored;
  const password = { user: SETUP_USER, hash: await loginHash(loginDigest(`${SETUP_USER}:${value}`), random()) };
  const text = open.reduce((edited, { key }) => withWebsite(edited, key, { password }), bound.document.text);
  const saved = await saveWithMoves(bound, text, []);
  await context.fleet.read();
  return saved;
}

/** `undefined` once the app is open. A staging has its production's password. */
export async function readSetupLogin(
  { secrets }: Pick<DaemonContext, 'secrets'>,
  binding: Binding,
): Promise<TemplateLogin['setup']> {
  if (!boundWebsites(binding).some(hasSetupPassword)) return undefined;
  const read = await secrets.read(binding.staging_of ?? binding.target, SECRET);
  return read.ok ? { user: SETUP_USER, password: read.value.toString() } : undefined;
}
