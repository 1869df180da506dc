// Generates the values of the secrets that a binding marks with `generate`.

import { createHmac, randomInt } from 'node:crypto';
import { type GeneratedForm, generatedFormOf, type SecretGrant } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { DaemonContext } from '../core/context.ts';
import { admittedSecrets } from './replicas.ts';
import { settingOf } from './variables/settings.ts';

/** The default form of a generated secret has 64 characters. Rails wants that many, and Django 50. */
const USUAL_FORM: GeneratedForm = { kind: 'bytes', encoding: 'hex', count: 32 };
const TOKEN_LIFE_SECONDS = 100 * 365 * 86_400;
const IDUNN = { actor: 'idunn', tenant: 'local', reason: 'generated, because it had no value' };

/**
 * Stores a random value for each needed secret that is marked `generate` and has no value. Never regenerates a secret
 * that the admitted release started with: if that value is lost, an operator must decide.
 */
export async function generateSecrets(
  { fleet, secrets, store, machine }: Pick<DaemonContext, 'fleet' | 'secrets' | 'store' | 'machine'>,
  target: string,
  needed: readonly SecretGrant[],
): Promise<Outcome<unknown>> {
  // An app may be planned before its server, and needs the server's password. So a secret is generated for its owner,
  // which may be another service.
  const owned = needed.map((grant) =>
    'storedFor' in grant
      ? { ...grant, owner: grant.storedFor, name: grant.storedAs ?? grant.name }
      : { ...grant, owner: target },
  );
  const marked = owned.filter(
    ({ owner, name, carriedFor }) =>
      fleet.last.fleet.bindings.get(owner)?.binding.secret[name]?.generate === true && carriedFor === undefined,
  );
  for (const [owner, grants] of Map.groupBy(marked, (grant) => grant.owner)) {
    const inUse = await admittedSecrets(store, owner);
    const names = new Set(
      grants.map(({ name }) => name).filter((name) => inUse.every((secret) => secret.name !== name)),
    );
    const binding = fleet.last.fleet.bindings.get(owner)?.binding;
    const forms = [...names].map((name) => ({ name, form: (binding?.compose && generatedFormOf(name)) ?? USUAL_FORM }));
    const values = forms.flatMap(({ name, form }) =>
      form.kind === 'token' ? [] : { name, bytes: Buffer.from(valueInForm(form, (limit) => randomInt(limit))) },
    );
    const added = values.length === 0 ? ok(null) : await secrets.add(owner, values, IDUNN);
    if (!added.ok) return added;
    // Tokens are generated last, because their signing key may be one of the values above.
    for (const { name, form } of forms) {
      if (form.kind !== 'token') continue;
      const { kind, value = form.key } = settingOf(binding?.environment[form.key] ?? null) ?? {};
      const key = kind === 'text' ? ok(Buffer.from(value)) : await secrets.read(owner, value);
      if (!key.ok) return key;
      const bytes = Buffer.from(signedToken(form.role, key.value, machine.clock.wallMs()));
      const signed = await secrets.add(owner, [{ name, bytes }], IDUNN);
      if (!signed.ok) return signed;
    }
  }
  return ok(null);
}

/**
 * Generates a value of the given form. `draw` returns a whole number below its limit. A text begins with one character
 * of each alphabet, so that it passes an app's rules for names and passwords.
 */
export function valueInForm(form: Exclude<GeneratedForm, { kind: 'token' }>, draw: (limit: number) => number): string {
  if (form.kind === 'bytes')
    return Buffer.from(Array.from({ length: form.count }, () => draw(256))).toString(form.encoding);
  const alphabets = Array.from({ length: form.length }, (_, at) => form.alphabets[at] ?? form.alphabets.join(''));
  return alphabets.map((alphabet) => alphabet.charAt(draw(alphabet.length))).join('');
}

export function signedToken(role: string, key: Buffer, nowMs: number): string {
  const iat = Math.floor(nowMs / 1_000);
  const parts = [
    { typ: 'JWT', alg: 'HS256' },
    { iss: 'supabase', iat, exp: iat + TOKEN_LIFE_SECONDS, role },
  ];
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${signed}.${createHmac('sha256', key).update(signed).digest('base64url')}`;
}

/** Whether a value has the form in which Idunn generates this secret. One that an operator has chosen rarely does. */
export const looksGenerated = (name: string, value: string): boolean =>
  [generatedFormOf(name) ?? [], USUAL_FORM].flat().some((form) => hasForm(value, form));

function hasForm(value: string, form: GeneratedForm): boolean {
  if (form.kind === 'token') return /^eyJ[\w-]+\.[\w-]+\.[\w-]{43}$/.test(value);
  if (form.kind === 'characters') {
    const alphabet = form.alphabets.join('');
    return value.length === form.length && Array.from(value).every((character) => alphabet.includes(character));
  }
  const bytes = Buffer.from(value, form.encoding);
  return bytes.length === form.count && bytes.toString(form.encoding) === value;
}
