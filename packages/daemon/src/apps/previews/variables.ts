// Decides what a preview gets in place of each of production's variables.
import { unescape as decoded } from 'node:querystring';
import { type Binding, type BoundVariable, generatedFormOf, isAlwaysGiven, slotsOfVariable } from '@idunn/config';
import { settingOf } from '../variables/settings.ts';

/** Where a secret of a preview gets its value. */
export type SecretSource =
  /** Production's own value: one that the operator names for previews, or one with which Idunn fetches the source. */
  | { readonly kind: 'shared' | 'access'; readonly secret: string }
  /** A value that reveals nothing, and is the same for two of production's secrets that are the same. */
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
/** The scheme with the user, a password that is no slot, and the host. The user and the host may be slots. */
const LOGIN = /(\w:\/\/(?:\{[^{}]*\}|[^\s/@:{])*:)([^\s/@{}]+)(?=@(\{|[^\s/:]*))/g;
/** With a wrong key Rails does not start. Without one it starts, if it has a SECRET_KEY_BASE. */
const RAILS_KEY = 'RAILS_MASTER_KEY';

/** Whether a Coolify template asks for a user's name by this variable. */
export const isUserName = (name: string): boolean => /^SERVICE_(?:LOWERCASE)?USER_/.test(name) && !KEY.test(name);

/** A build's variable, without a key or the login of a URL. */
export const withoutCredentials = (name: string, value: string): string =>
  KEY.test(name) ? '' : value.replaceAll(/(?<=\w:\/\/)[^\s/@]+@/g, '');

/** Replaces the password of each URL. With `decodes`, it gets the stand-in of the text that it encodes. */
export const withStandIns = (text: string, standIn: (password: string) => string, decodes: boolean): string =>
  text.replaceAll(LOGIN, (_, user: string, password: string) => user + standIn(decodes ? decoded(password) : password));

interface Surroundings {
  readonly tables: Binding['secret'];
  /** The names of the links that the preview keeps. */
  readonly links: readonly string[];
  /** In a Compose project, a host name without a dot is that of a container. */
  readonly hasContainers: boolean;
  /** The operator's own values. */
  readonly overrides: Binding['environment'];
  readonly standIn: (password: string) => string;
}

export function previewVariables(
  variables: Binding['environment'],
  { tables, links, hasContainers, overrides, standIn }: Surroundings,
): PreviewVariables {
  const found: PreviewVariables = { environment: {}, secrets: {}, random: [], missing: [] };
  const give = (name: string, source: SecretSource, always: boolean): void => {
    const secret = `${source.kind}.${name}`.slice(0, 100);
    found.secrets[secret] = source;
    found.environment[name] = { secret, ...(always && { always }) };
  };
  const isKey = (name: string): boolean =>
    KEY.test(name) || (hasContainers && generatedFormOf(name) !== null && !isUserName(name));
  for (const [name, bound] of Object.entries({ ...variables, ...overrides })) {
    const { kind, value = '' } = settingOf(bound) ?? {};
    const always = isAlwaysGiven(bound);
    const table = kind === 'secret' && Object.hasOwn(tables, value) ? tables[value] : undefined;
    const needed = slotsOfVariable(bound).flatMap((slot) => /^dependency-\w+:(.+)/.exec(slot)?.[1] ?? []);
    const hosts = [...value.matchAll(LOGIN)].flatMap(([, , , host = '']) => (host === '{' ? [] : host));
    const leadsOutside = [...needed, ...hosts].some(
      (host) => !links.includes(host) && !(hasContainers && /^[\w-]+$/.test(host)),
    );
    if (Object.hasOwn(overrides, name)) {
      if (kind === 'secret') give(name, { kind: 'shared', secret: value }, true);
      else found.environment[name] = kind === 'text' ? { text: value, always: true } : bound;
    } else if (table?.server !== undefined || table?.generate === true) found.environment[name] = bound;
    else if (isKey(name) && name !== RAILS_KEY && kind !== 'slots' && value !== '') {
      give(name, { kind: 'stand-in', ...(kind === 'secret' ? { secret: value } : { text: value }) }, always);
      found.random.push(name);
    } else if (kind === 'secret' || name === RAILS_KEY || leadsOutside) {
      // A recipe that lists the variable needs a value, so it gets an empty one.
      if (!always) found.environment[name] = '';
      found.missing.push(name);
    } else {
      // The part that the URL leads to gets the same stand-in as its password.
      const text = withStandIns(value, standIn, hasContainers);
      found.environment[name] = text === value ? bound : typeof bound === 'string' ? text : { text, always };
    }
  }
  if (found.missing.includes(RAILS_KEY) && !Object.hasOwn(found.environment, 'SECRET_KEY_BASE'))
    give('SECRET_KEY_BASE', { kind: 'stand-in', text: RAILS_KEY }, true);
  return found;
}
