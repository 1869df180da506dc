// Decides what a preview gets in place of each of production's variables.
import { unescape as decoded } from 'node:querystring';
import { type Binding, type BoundVariable, generatedFormOf, isAlwaysGiven, slotsOfVariable } from '@idunn/config';
import { settingOf } from '../variables/settings.ts';

/** Where a secret of a preview gets its value. */
export type SecretSource =
  /** Production's own value: one that the operator names for previews, or one with which Idunn fetches the source. */
  | { readonly kind: 'shared' | 'access'; readonly secret: string }
  /** A substitute that reveals nothing of production's value. Equal values get equal substitutes. */
  | { readonly kind: 'stand-in'; readonly secret: string }
  | { readonly kind: 'stand-in'; readonly text: string };

export interface PreviewVariables {
  readonly environment: Record<string, BoundVariable>;
  readonly secrets: Record<string, SecretSource>;
  /** The names that got a random value, and those that got none. */
  readonly random: string[];
  readonly missing: string[];
}

const KEY = /(?:SECRET|PASSWORD|PASSWD|PASS|TOKEN|KEY|KEY_BASE|SALT)$/i;
/**
 * Matches a URL with a literal password. The groups are the scheme with the user, the password, and the host. The user
 * and the host may be placeholders.
 */
const LOGIN = /(\w:\/\/(?:\{[^{}]*\}|[^\s/@:{])*:)([^\s/@{}]+)(?=@(\{|[^\s/:]*))/g;
/** This variable gets no stand-in. Rails fails with a wrong key, but starts without one if it has a SECRET_KEY_BASE. */
const RAILS_KEY = 'RAILS_MASTER_KEY';

/** Whether a Coolify template asks for a user's name by this variable. */
export const isUserName = (name: string): boolean => /^SERVICE_(?:LOWERCASE)?USER_/.test(name) && !KEY.test(name);

/** Strips a build variable of credentials. The value of a key or password becomes empty, and a URL loses its login. */
export const withoutCredentials = (name: string, value: string): string =>
  KEY.test(name) ? '' : value.replaceAll(/(?<=\w:\/\/)[^\s/@]+@/g, '');

/** Replaces the password of each URL with a stand-in. With `decodes`, the password is URL-decoded first. */
export const withStandIns = (text: string, standIn: (password: string) => string, decodes: boolean): string =>
  text.replaceAll(LOGIN, (_, user: string, password: string) => user + standIn(decodes ? decoded(password) : password));

interface Surroundings {
  readonly tables: Binding['secret'];
  /** The names of the links that the preview keeps. */
  readonly links: readonly string[];
  /** In a Compose project, a host name without a dot is that of a container. */
  readonly hasContainers: boolean;
  /** The values that the operator has set for previews. */
  readonly overrides: Binding['environment'];
  readonly standIn: (password: string) => string;
}

export function previewVariables(
  variables: Binding['environment'],
  { tables, links, hasContainers, overrides, standIn }: Surroundings,
): PreviewVariables {
  const result: PreviewVariables = { environment: {}, secrets: {}, random: [], missing: [] };
  const giveSecret = (name: string, source: SecretSource, always: boolean): void => {
    const secret = `${source.kind}.${name}`.slice(0, 100);
    result.secrets[secret] = source;
    result.environment[name] = { secret, ...(always && { always }) };
  };
  const isKey = (name: string): boolean =>
    KEY.test(name) || (hasContainers && generatedFormOf(name) !== null && !isUserName(name));

  for (const [name, bound] of Object.entries({ ...variables, ...overrides })) {
    const { kind, value = '' } = settingOf(bound) ?? {};
    const always = isAlwaysGiven(bound);
    const table = kind === 'secret' && Object.hasOwn(tables, value) ? tables[value] : undefined;
    const dependencies = slotsOfVariable(bound).flatMap((slot) => /^dependency-\w+:(.+)/.exec(slot)?.[1] ?? []);
    const hosts = [...value.matchAll(LOGIN)].flatMap(([, , , host = '']) => (host === '{' ? [] : host));
    // Whether the value names a service or a host that the preview does not have.
    const leadsOutside =
      dependencies.some((dependency) => !links.includes(dependency)) ||
      hosts.some((host) => !links.includes(host) && !(hasContainers && /^[\w-]+$/.test(host)));

    if (Object.hasOwn(overrides, name)) {
      if (kind === 'secret') giveSecret(name, { kind: 'shared', secret: value }, true);
      else result.environment[name] = kind === 'text' ? { text: value, always: true } : bound;
    } else if (table?.server !== undefined || table?.generate === true) result.environment[name] = bound;
    else if (isKey(name) && name !== RAILS_KEY && kind !== 'slots' && value !== '') {
      giveSecret(name, { kind: 'stand-in', ...(kind === 'secret' ? { secret: value } : { text: value }) }, always);
      result.random.push(name);
    } else if (kind === 'secret' || name === RAILS_KEY || leadsOutside) {
      // A recipe that lists the variable needs a value, so it gets an empty one.
      if (!always) result.environment[name] = '';
      result.missing.push(name);
    } else {
      // A URL's password gets the same stand-in as the password of the part that it leads to, so the login still works.
      const text = withStandIns(value, standIn, hasContainers);
      result.environment[name] = text === value ? bound : typeof bound === 'string' ? text : { text, always };
    }
  }

  if (result.missing.includes(RAILS_KEY) && !Object.hasOwn(result.environment, 'SECRET_KEY_BASE'))
    giveSecret('SECRET_KEY_BASE', { kind: 'stand-in', text: RAILS_KEY }, true);
  return result;
}
