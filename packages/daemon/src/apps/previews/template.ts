// What a preview gets in place of the generated values and the addresses of a Coolify template. Pure.
import { addressVariableOf, type Binding, generatedFormOf } from '@idunn/config';
import { signedToken, valueInForm } from '../generated-secrets.ts';
import { settingOf } from '../variables/settings.ts';
import { isContainerUrl } from './project.ts';

type Variables = Binding['environment'];

/** Tokens are signed with a fixed time, because each push must give a preview the same token. */
const SIGNED_AT_MS = Date.UTC(2025, 0);

/**
 * Returns the function that gives each of production's values its stand-in. That has the form which the variable's name
 * asks for, also where a URL repeats the value. Both maps are by variable, and `digest` returns hex digits.
 */
export function standInsInForm(
  production: ReadonlyMap<string, string>,
  overrides: ReadonlyMap<string, string>,
  digest: (text: string) => string,
): (value: string) => string {
  const formed = new Map<string, string>();
  const standIn = (value: string): string => formed.get(value) ?? digest(value);
  const all = [...production].map(([name, value]) => ({ value, form: generatedFormOf(name) }));
  for (const { value, form } of all) {
    // A key of Laravel keeps its own form, whatever its name is.
    if (form === null || form.kind === 'token' || value.startsWith('base64:')) continue;
    let drawn = 0;
    const draw = (limit: number): number => Number.parseInt(digest(`${drawn++}:${value}`).slice(0, 8), 16) % limit;
    formed.set(value, valueInForm(form, draw));
  }
  // Tokens are generated last, because their signing key is one of the values above.
  for (const { value, form } of all) {
    if (form?.kind !== 'token') continue;
    const key = overrides.get(form.key) ?? standIn(production.get(form.key) ?? form.key);
    formed.set(value, signedToken(form.role, Buffer.from(key), SIGNED_AT_MS));
  }
  return standIn;
}

/**
 * Leaves out each address that `followed` still has as it was `copied` from production, such as that of a proxy in
 * front of it. Planning then gives a template the preview's own.
 */
export function withoutCopiedAddresses(followed: Variables, copied: Variables, overrides: Variables): Variables {
  const kept = Object.entries(followed).filter(([name, bound]) => {
    if (addressVariableOf(name) === null || Object.hasOwn(overrides, name)) return true;
    const value = settingOf(bound)?.value;
    return value !== settingOf(copied[name] ?? null)?.value || isContainerUrl(value ?? '');
  });
  return Object.fromEntries(kept);
}
