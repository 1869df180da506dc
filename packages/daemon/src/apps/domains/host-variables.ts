// Keeps the variables that hold a service's own domain or address in step with its route.

import { urlOf } from '@idunn/authority';
import {
  addressValue,
  addressVariableOf,
  type BindingDocument,
  type BoundVariable,
  boundWebsites,
  compileRoute,
  HOST_VARIABLES,
  isClusterBinding,
  websitesOf,
} from '@idunn/config';
import { tomlOf, withSetting } from '@idunn/config/toml';
import { boundTo, settingOf } from '../variables/settings.ts';

/** The URL of a service's first website, or of the one with this key. Empty if there is none. */
export function addressOf(bound: BindingDocument, name?: string, key: string | null = null): string {
  const route = compileRoute(bound, undefined);
  const website = websitesOf(route).find((one) => (one.website ?? null) === key);
  if (route === null || website === undefined) return '';
  return urlOf(
    { ...website, protocol: route.protocol, ...(name && { names: [name] }) },
    isClusterBinding(bound.binding),
  );
}

/** A website's address as it is written into a variable. Nobody can visit 0.0.0.0, so `server` takes its place. */
export const visitedAddressOf = (bound: BindingDocument, server = '0.0.0.0', key: string | null = null): string =>
  addressOf(bound, undefined, key).replace('//0.0.0.0', `//${server}`);

/**
 * The website whose address a variable holds, and the rest of the value. A template's variable may go on with a path,
 * so the longest address wins.
 */
function websiteIn(
  bound: BindingDocument,
  name: string,
  value: string,
): { key: string | null; rest: string } | undefined {
  const isTemplate = bound.binding.compose !== undefined && addressVariableOf(name) !== null;
  if (!isTemplate && !HOST_VARIABLES.url.test(name)) return undefined;
  const text = isTemplate ? value : value.replace('//localhost:', '//127.0.0.1:');
  const found = boundWebsites(bound.binding).flatMap(({ key }) => {
    const address = addressValue(name, visitedAddressOf(bound, /\d+(?:\.\d+){3}/.exec(value)?.[0], key));
    const rest = text.slice(address.length);
    return `${text}/`.startsWith(`${address}/`) && (isTemplate || rest.length <= 1) ? { key, rest } : [];
  });
  return found.toSorted((one, other) => one.rest.length - other.rest.length)[0];
}

export const isNamedByVariable = (bound: BindingDocument, key: string | null): boolean =>
  Object.entries(bound.binding.environment).some(
    ([name, variable]) => websiteIn(bound, name, settingOf(variable)?.value ?? '')?.key === key,
  );

const allNamesOf = ({ binding }: BindingDocument): readonly string[] =>
  boundWebsites(binding).flatMap(({ names }) => names);
const namesOf = ({ binding }: BindingDocument): readonly string[] => binding.route?.names ?? [];
const originsOf = (bound: BindingDocument): readonly string[] =>
  namesOf(bound).map((name) => addressOf(bound, name).split('/', 3).join('/'));

/**
 * Replaces the items `before` with the items `after` in a list that commas or spaces separate. A bare `*` stays as it
 * is, and so does a value with quotes or brackets.
 */
function changedList(value: string, before: readonly string[], after: readonly string[]): string {
  if (/["'[]/.test(value.replace('[::1]', '')) || value === '*') return value;
  const kept = value.split(/[\s,]+/).filter((one) => one !== '' && (after.includes(one) || !before.includes(one)));
  return [...new Set([...kept, ...after])].join(/, ?| /.exec(value)?.[0] ?? ',');
}

/** A variable's value after the route has changed. The variable's name says what kind of address it holds. */
function updatedValue(
  name: string,
  value: string,
  before: BindingDocument,
  after: BindingDocument,
  server?: string,
): string {
  const held = websiteIn(before, name, value);
  if (held !== undefined) {
    const to = visitedAddressOf(after, server, held.key);
    return to === '' || addressOf(before, undefined, held.key) === addressOf(after, undefined, held.key)
      ? value
      : addressValue(name, to) + held.rest;
  }

  // The other kinds of variable do not say which website they are for, so they follow the first.
  const [oldNames, newNames] = [namesOf(before), namesOf(after)];
  if (addressOf(before) === addressOf(after) && oldNames.join() === newNames.join()) return value;
  if (after.binding.compose !== undefined && addressVariableOf(name) !== null) return value;
  if (HOST_VARIABLES.hosts.test(name)) {
    if (oldNames.length + newNames.length === 0) return server === undefined ? value : changedList(value, [], [server]);
    // `init` writes a bare "*" while there is no domain, and the first domain replaces it. It stays for a ready-made
    // image or an internal port, because the image's health check or a link may still need it.
    const { environment, source, route } = after.binding;
    const isStandIn = environment[name] === '*' && source.image === undefined && route?.internal === undefined;
    return changedList(isStandIn && oldNames.length === 0 ? '' : value, oldNames, newNames) || 'localhost';
  }

  if (HOST_VARIABLES.origins.test(name))
    return changedList(value, originsOf(before), originsOf(after)) || 'http://localhost';
  if (HOST_VARIABLES.host.test(name) && value === (oldNames[0] ?? 'localhost')) return newNames[0] ?? 'localhost';
  return value;
}

/**
 * `after` is a copy of the binding `before` with other domains. Returns the copy's variables, with the original's
 * domains and address replaced by the copy's.
 */
export function followedVariables(before: BindingDocument, after: BindingDocument): Record<string, BoundVariable> {
  const changed = Object.entries(after.binding.environment).map(([name, bound]) => {
    const { kind, value = '' } = settingOf(bound) ?? {};
    const isCopied = kind === 'text' && settingOf(boundTo(before.binding, name))?.value === value;
    const next = isCopied ? updatedValue(name, value, before, after) : value;
    return [name, next === value ? bound : typeof bound === 'string' ? next : { ...bound, text: next }];
  });
  return Object.fromEntries(changed);
}

/** Updates the variables that hold the service's own names, and reports those that a person must look at. */
export function withHostVariables(
  before: BindingDocument,
  after: BindingDocument,
  server?: string,
): { text: string; notes: string[] } {
  let { text } = after.document;
  const notes: string[] = [];
  if (text === before.document.text) return { text, notes };

  const removed = allNamesOf(before).filter((name) => !allNamesOf(after).includes(name));
  const needed = [...namesOf(after), ...allNamesOf(after).filter((name) => !allNamesOf(before).includes(name))];
  for (const [name, bound] of Object.entries(before.binding.environment)) {
    const { kind, value = '' } = settingOf(bound) ?? {};
    const next = kind === 'text' ? updatedValue(name, value, before, after, server) : value;
    const words = value.split(/[^\w.*-]+/);
    const lacksName = HOST_VARIABLES.hosts.test(name) && value !== '*' && needed.some((one) => !words.includes(one));
    if (next !== value) {
      text = withSetting(
        text,
        'environment',
        name,
        tomlOf(typeof bound === 'string' ? next : { ...bound, text: next }),
      );
      notes.push(`${name} is now ${next}`);
    } else if (lacksName || removed.some((one) => words.includes(one))) {
      notes.push(`Check the variable ${name}: it may depend on the domain, and Idunn did not change it.`);
    }
  }
  return { text, notes };
}
