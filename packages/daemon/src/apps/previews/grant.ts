// Writes a preview's bindings with their users, directories and secrets, and deletes them again.

import { createHmac, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Requester } from '@idunn/authority';
import {
  type BindingDocument,
  type BindingWebsite,
  bindTogether,
  boundWebsites,
  isStaticBinding,
  type PreviewSettings,
  sourceOf,
} from '@idunn/config';
import { loginDigest, loginHash } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { containerUrls, envFileStandIn, storedText, templateValues } from '../../projects/previews.ts';
import { grantBinding, recordGrant } from '../new-service/add.ts';
import { addressOf } from './address.ts';
import { type GeneratedBinding, type PreviewOrder, previewBindings } from './bindings.ts';
import { deleteUser } from './delete-user.ts';
import type { PreviewDeps } from './deps.ts';
import { bindingFileOf } from './members.ts';
import type { PreviewMember, PreviewRecord } from './record.ts';
import { standInsInForm } from './template.ts';
import { isUserName, type SecretSource } from './variables.ts';
import { copiedWebsites, previewHostOf } from './websites.ts';

const PASSWORD = 'previews.password';
const IDUNN = { actor: 'idunn', tenant: 'local', reason: 'generated, because it had no value' };

export interface PreviewedService {
  readonly app: BindingDocument;
  readonly settings: PreviewSettings;
}

/** The login of all previews of a service. It is a stored secret of the service, which the operator may set. */
export async function loginOf({ context: { secrets } }: PreviewDeps, service: string) {
  const added = await secrets.add(
    service,
    [{ name: PASSWORD, bytes: Buffer.from(randomBytes(12).toString('hex')) }],
    IDUNN,
  );
  const read = added.ok ? await secrets.read(service, PASSWORD) : added;
  return read.ok ? ok({ user: 'preview', password: read.value.toString().trim() }) : read;
}

/** The salt of a preview's password hash. It depends on the password, so `hasOtherPassword` needs no slow hash. */
const saltOf = ({ salt }: PreviewRecord, password: string): string =>
  digest(salt, `${PASSWORD}:${password}`).slice(0, 32);

function passwordHashOf({ context }: PreviewDeps, { name }: PreviewRecord): string | undefined {
  const websites = boundWebsites(context.fleet.last.fleet.bindings.get(name)?.binding ?? {});
  return websites.find(({ password }) => password)?.password?.hash;
}

/** Whether every website of a preview requires a login, so that no password opens it. */
export const hasOnlyLogins = (deps: PreviewDeps, record: PreviewRecord): boolean =>
  deps.context.fleet.last.fleet.bindings.has(record.name) && passwordHashOf(deps, record) === undefined;

/** Whether a preview still has an older password. A new one reaches it only with its next deployment. */
export function hasOtherPassword(deps: PreviewDeps, record: PreviewRecord, password: string): boolean {
  const hash = passwordHashOf(deps, record);
  return hash !== undefined && !hash.includes(saltOf(record, password));
}

/** Writes a preview's bindings. `source` has the keys that choose the commit. Safe to repeat. */
export async function grant(
  deps: PreviewDeps,
  record: PreviewRecord,
  production: PreviewedService,
  source: Readonly<Record<string, string>>,
): Promise<Outcome<readonly GeneratedBinding[]>> {
  const { context } = deps;
  const { app, settings } = production;
  const { host, salt, progress, wish } = record;
  const login = await loginOf(deps, record.service);
  if (!login.ok) return login;

  const { user, password } = login.value;
  const hash = await loginHash(loginDigest(`${user}:${password}`), saltOf(record, password));
  const gateOf = (website: Pick<BindingWebsite, 'login'> | undefined): object => {
    const required = settings.login ?? website?.login;
    return required === undefined ? { password: { user, hash } } : { login: required };
  };
  const place = addressOf(app.binding, settings);
  const sleepAfter = `${Math.ceil(settings.sleep_after / 1_000)}s`;
  const route = { ...place, ...gateOf(app.binding.route), names: [host], sleep_after: sleepAfter };
  const placeOf = (website: BindingWebsite): object => ({ ...place, names: [previewHostOf(host, website)] });
  const websites = copiedWebsites(app.binding, placeOf, gateOf);

  const { bindings } = context.fleet.last.fleet;
  const standIn = standInsInForm(
    await templateValues(deps, app.binding, app.binding.environment),
    await templateValues(deps, app.binding, settings.environment),
    (text) => digest(salt, text),
  );
  const order = {
    ...production,
    bindings,
    members: progress.members,
    source,
    route,
    websites,
    standIn,
    containerUrls: await containerUrls(deps, app.binding),
  };
  const generated = previewBindings(order, (target) => bindingFileOf(deps, target));
  if (!generated.ok) return generated;

  const previewDocuments = generated.value.map(({ bound }) => bound);
  const others = [...bindings.values()].filter(({ binding }) =>
    previewDocuments.every((preview) => preview.binding.target !== binding.target),
  );
  const { faults } = bindTogether([...others, ...previewDocuments]);
  if (faults[0] !== undefined) {
    const remedy = 'Name another port in [previews], such as listen = { host = "0.0.0.0", port = 8443 }.';
    return refused(
      refusal('preview-name-taken', `The preview cannot have its address: ${faults[0].message}.`, { remedy }),
    );
  }

  for (const { member, bound, secrets } of generated.value) {
    const stored = await storeSecrets(deps, order, { member, secrets }, wish.by);
    if (!stored.ok) return stored;
    if (bindings.get(member.target)?.digest === bound.digest) continue;
    const needs = {
      target: member.target,
      binding: { path: bound.document.file, text: bound.document.text },
      users: isStaticBinding(bound.binding) ? [] : [member.user],
      directories: bound.binding.state === undefined ? [] : [member.root],
      replaces: true,
    };
    const granted = await grantBinding(context, needs, { digest: bound.digest }, wish.by);
    if (!granted.ok) return granted;
  }
  return generated;
}

/** Stores the secrets that a generated binding names. */
export async function storeSecrets(
  deps: PreviewDeps,
  { app, bindings, standIn }: Pick<PreviewOrder, 'app' | 'bindings' | 'standIn'>,
  { member, secrets }: Pick<GeneratedBinding, 'member' | 'secrets'>,
  by: Requester,
): Promise<Outcome<unknown>> {
  const values = [];
  for (const [name, from] of Object.entries(secrets)) {
    const owner = (from.kind === 'shared' ? app : bindings.get(member.from ?? '')) ?? app;
    const bytes = await previewSecretValue(deps, owner, from, standIn);
    if (!bytes.ok) return bytes;
    values.push({ name, bytes: bytes.value });
  }
  return values.length === 0 ? ok(null) : deps.context.secrets.set(member.target, values, by);
}

const digest = (salt: string, value: string | Buffer): string => createHmac('sha256', salt).update(value).digest('hex');

async function previewSecretValue(
  deps: PreviewDeps,
  { binding }: BindingDocument,
  from: SecretSource,
  standIn: (value: string) => string,
) {
  if (from.kind !== 'stand-in') return deps.drivers.readSecret(sourceOf(binding, from.secret));
  const stored = 'secret' in from ? await storedText(deps, binding, from.secret) : null;
  const isGeneratedUserName =
    'secret' in from && isUserName(from.secret) && binding.secret[from.secret]?.generate === true;
  // A copied database names its owner, so the preview needs the same user.
  if (isGeneratedUserName && binding.compose !== undefined && stored !== null) return ok(Buffer.from(stored));

  const original = stored ?? ('text' in from ? from.text : from.secret);
  const envFile = 'secret' in from && envFileStandIn(binding, from.secret, original, standIn);
  const value = envFile || standIn(original);
  // Laravel accepts only a key of this form.
  return ok(
    Buffer.from(original.startsWith('base64:') ? `base64:${Buffer.from(value, 'hex').toString('base64')}` : value),
  );
}

/** Deletes what `grant` made for a member whose service is removed. Safe to repeat. */
export async function revoke(deps: PreviewDeps, { target, user, root }: PreviewMember, by: Requester): Promise<void> {
  const [{ context }, file] = [deps, bindingFileOf(deps, target)];
  await context.secrets.removeAll(target, by);
  await removeTree(root);
  if (existsSync(file)) await recordGrant(context, by, { kind: 'binding.deleted', subject: target, body: {} });
  for (const path of [join(dirname(file), `.${target}.adding`), file]) await removeTree(path);
  // A read of the bindings gives each service a key, and may have done so since the service was removed. So remove the
  // key only after a read that no longer finds the binding.
  await context.fleet.read();
  await context.keyring.remove(target);
  await deleteUser(user, context.machine.timers);
}
