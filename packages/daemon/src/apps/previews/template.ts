// What a preview gets in place of the generated values and the addresses of a Coolify template. Pure.
import { addressVariableOf, type Binding, generatedFormOf } from '@idunn/config';
import { isContainerUrl } from '../../projects/previews.ts';
import { signedToken, valueInForm } from '../generated-secrets.ts';
import { settingOf } from '../variables/settings.ts';

type Variables = Binding['environment'];

/** Tokens are signed with a fixed time, because each push must give a preview the same token. */
const SIGNED_AT_MS = Date.UTC(2025, 0);

/**
 * Returns a function that maps each of production's values to its stand-in. The stand-in has the form that the
 * variable's name asks for, even where a URL repeats the value. Both maps are keyed by variable name, and `digest` must
 * return hex digits.
 */
export function standInsInForm(
  production: ReadonlyMap<string, string>,
  overrides: ReadonlyMap<string, string>,
  digest: (text: string) => string,
): (value: string) => string {
  const standIns = new Map<string, string>();
  const standIn = (value: string): string => standIns.get(value) ?? digest(value);
  const all = [...production].map(([name, value]) => ({ value, form: generatedFormOf(name) }));
  for (const { value, form } of all) {
    // A key of Laravel keeps its own form, whatever its name is.
    if (form === null || form.kind === 'token' || value.startsWith('base64:')) continue;
    let drawn = 0;
    const draw = (limit: number): number => Number.parseInt(digest(`${drawn++}:${value}`).slice(0, 8), 16) % limit;
    standIns.set(value, valueInForm(form, draw));
  }
  // Tokens are generated last, because their signing key is one of the values above.
  for (const { value, form } of all) {
    if (form?.kind !== 'token') continue;
    const key = overrides.get(form.key) ?? standIn(production.get(form.key) ?? form.key);
    standIns.set(value, signedToken(form.role, Buffer.from(key), SIGNED_AT_MS));
  }
  return standIn;
}

/**
 * Drops each address variable that still has the value copied from production, such as the address of a proxy in front
 * of production. Planning then fills in the preview's own address.
 */
export function withoutCopiedAddresses(followed: Variables, copied: Variables, overrides: Variables): Variables {
  const kept = Object.entries(followed).filter(([name, bound]) => {
    if (addressVariableOf(name) === null || Object.hasOwn(overrides, name)) return true;
    const value = settingOf(bound)?.value;
    return value !== settingOf(copied[name] ?? null)?.value || isContainerUrl(value ?? '');
  });
  return Object.fromEntries(kept);
}
