// Edits the text of a binding when one address of a website is added or removed. Pure.

import { isDeepStrictEqual } from 'node:util';
import {
  type Binding,
  type BindingDocument,
  type BindingWebsite,
  boundWebsites,
  freeWebsiteName,
  isProtected,
  isUnderPrefix,
  parseBinding,
  serviceOf,
  type WebsiteSettings,
  websiteTable,
  withoutWebsite,
  withWebsite,
} from '@idunn/config';
import { valueAt } from '@idunn/config/toml';
import { type Outcome, ok } from '@idunn/kernel';
import { changedText } from '../project-binding/text.ts';
import { addressesAt, type DomainAddress, hasAddress, prefixesOf, type TypedAddress } from './address.ts';
import type { WebsiteDestination } from './destination.ts';
import { domainsIn, publicAddresses, withDomains, withListen, withName, withoutName } from './edit.ts';
import { isNamedByVariable } from './host-variables.ts';
import { invalid } from './invalid.ts';
import { hasSetupPassword } from './setup-user.ts';

export interface WebsiteEditContext {
  readonly bound: BindingDocument;
  /** The bindings of the other services. */
  readonly others: readonly Binding[];
  /** A free port on loopback, for a website that loses its last domain. */
  readonly localPort: number;
}

export interface AddressAddition extends WebsiteDestination {
  readonly redirect: boolean;
  /** By default an address that exists keeps its setting. */
  readonly stripPrefix?: boolean | undefined;
  readonly health?: string | undefined;
}

/**
 * Leads an address to a container. The address joins a website that leads there and fits it, or else becomes a new one.
 * An address that leads elsewhere in the project moves. No edit leaves it with less protection than it had.
 */
export function withAddress(
  setting: WebsiteEditContext,
  address: TypedAddress,
  addition: AddressAddition,
): Outcome<string> {
  const { bound } = setting;
  const websites = boundWebsites(bound.binding);
  const holder = websites.find((website) => hasAddress(website, address));
  const { to, health, stripPrefix = holder?.strip_prefix === true } = addition;
  if (stripPrefix && ('listen' in address || address.prefix === ''))
    return invalid('Only an address with a path has a prefix to strip.', 'Add one, as in example.org/api.');

  const isAlone =
    holder !== undefined && [...addressesAt(holder).values()].filter((one) => !one.redirectsTo).length === 1;
  const isCorrected = isAlone && serviceOf(holder.to ?? '') === serviceOf(to);
  if (
    holder !== undefined &&
    (isCorrected || (addition.isOf(holder) && Boolean(holder.strip_prefix) === stripPrefix))
  ) {
    const settings = { ...(!addition.isOf(holder) && { to }), strip_prefix: stripPrefix || undefined };
    return ok(
      withWebsite(joined(setting, holder, address, addition), holder.key, { ...settings, ...(health && { health }) }),
    );
  }

  const guard = [holder, coverOf(websites, address)].find((website) => website && isProtected(website));
  const freed = holder === undefined ? ok(bound) : reparsed(bound, withoutAddress(setting, holder, address, true));
  if (!freed.ok) return freed;
  const rest = { ...setting, bound: freed.value };
  const siblings = boundWebsites(freed.value.binding)
    .filter(addition.isOf)
    .toSorted((one, other) => Number(other.name === addition.typed) - Number(one.name === addition.typed));
  const fitting = siblings.find(
    (website) =>
      fits(website, address, stripPrefix) && (!guard || isDeepStrictEqual(protectionOf(website), protectionOf(guard))),
  );
  if (fitting)
    return ok(withWebsite(joined(rest, fitting, address, addition), fitting.key, { ...(health && { health }) }));

  // If every other way to the container is protected, the new one is too. So is all of an app that is not open.
  const ways = websites.filter((one) => addition.isOf(one) || one.to === serviceOf(to));
  const model = guard ?? (ways.every(isProtected) ? ways[0] : undefined) ?? websites.find(hasSetupPassword);
  return withNewWebsite(rest, address, { ...addition, stripPrefix }, model ? protectionOf(model) : {});
}

const protectionOf = ({ password, login, allow }: BindingWebsite): WebsiteSettings => ({ password, login, allow });

const reparsed = ({ document }: BindingDocument, text: Outcome<string>): Outcome<BindingDocument> =>
  text.ok ? parseBinding(text.value, document.file) : text;

/** The website that gets the requests for a path so far: the one with its name and the longest prefix of it. */
export function coverOf(websites: readonly BindingWebsite[], address: TypedAddress): BindingWebsite | undefined {
  if ('listen' in address) return undefined;
  const covers = websites.flatMap((website) =>
    prefixesOf(website)
      .filter((prefix) => website.names.includes(address.name) && isUnderPrefix(address.prefix, prefix))
      .map(({ length }) => ({ website, length })),
  );
  return covers.toSorted((one, other) => other.length - one.length)[0]?.website;
}

/** Whether a website can take an address. It serves each of its prefixes under each of its names. */
function fits(website: BindingWebsite, address: TypedAddress, stripPrefix: boolean): boolean {
  if ('listen' in address)
    return website.names.length === 0 && website.prefixes === undefined && website.listen.host === '127.0.0.1';
  const isLocalPath = website.names.length === 0 && website.prefixes?.join() === address.prefix;
  if (Boolean(website.strip_prefix) !== stripPrefix && !(isLocalPath && !stripPrefix)) return false;
  const isOnlyName = address.prefix !== '' && website.prefixes !== undefined && website.names.join() === address.name;
  return isOnlyName || prefixesOf(website).join() === address.prefix;
}

function joined(
  { bound, others }: WebsiteEditContext,
  website: BindingWebsite,
  address: TypedAddress,
  { redirect }: AddressAddition,
): string {
  if ('listen' in address) return withListen(bound, website.key, address.listen);
  const text = withDomains(bound, withName(domainsIn(website), address.name, redirect), others, 0, {
    key: website.key,
  });
  if (prefixesOf(website).includes(address.prefix)) return text;
  return withWebsite(text, website.key, { prefixes: [...prefixesOf(website), address.prefix] });
}

function withNewWebsite(
  setting: WebsiteEditContext,
  address: TypedAddress,
  addition: AddressAddition,
  protection: WebsiteSettings,
): Outcome<string> {
  const { bound } = setting;
  const { to, health } = addition;
  const place = 'listen' in address ? address : domainSettings(setting, address, addition);
  const settings = { to, ...(health && { health }), ...place, ...protection };
  // A project's first website also turns on the replay and the watch.
  if (bound.binding.route === undefined) return ok(withWebsite(changedText(bound, {}, place.listen), null, settings));
  if (!to.includes(':'))
    return invalid(
      `The binding names no port of ${to}.`,
      `Name the port on which it listens in its container: --to ${to}:PORT`,
    );
  const taken = boundWebsites(bound.binding).map(({ name }) => name);
  return ok(withWebsite(bound.document.text, freeWebsiteName(to, taken), settings));
}

/** A new website is served like the project's others: on their port, and with their kind of certificates. */
function domainSettings(
  { bound, others }: WebsiteEditContext,
  { name, prefix }: DomainAddress,
  addition: AddressAddition,
) {
  const named = boundWebsites(bound.binding).filter(({ names }) => names.length > 0);
  const model = named.find(({ names }) => names.includes(name)) ?? named[0];
  const { listen, redirect } = model ?? publicAddresses(bound.binding, others);
  const tls = model ? valueAt(bound.document.value, [...websiteTable(model.key), 'tls']) : { acme: true };
  const domains = withName(new Map(), name, addition.redirect);
  const redirects = [...domains].filter(([, to]) => to !== null);
  return {
    names: [...domains.keys()],
    name_redirects: redirects.length === 0 ? undefined : (Object.fromEntries(redirects) as Record<string, string>),
    prefixes: prefix === '' ? undefined : [prefix],
    strip_prefix: addition.stripPrefix || undefined,
    listen,
    redirect,
    tls: tls as WebsiteSettings['tls'],
  };
}

/**
 * Removes an address from its website. A further website goes with its last address. But if it has a protection or a
 * variable that a later domain would need, it stays on loopback, as the first website does. `isMoved` says that the
 * address takes those along.
 */
export function withoutAddress(
  setting: WebsiteEditContext,
  website: BindingWebsite,
  address: TypedAddress,
  isMoved = false,
): Outcome<string> {
  const { bound, others, localPort } = setting;
  const { key, names, prefixes = [] } = website;
  const { text } = bound.document;
  if ('listen' in address) {
    if (key !== null) return ok(withoutWebsite(text, key));
    return ok(withListen(bound, key, { host: '127.0.0.1', port: isMoved ? localPort : website.listen.port }));
  }

  const domains = withoutName(domainsIn(website), address.name);
  if (address.prefix !== '' && prefixes.length > 1) {
    if (domains.size === 0)
      return ok(withWebsite(text, key, { prefixes: prefixes.filter((one) => one !== address.prefix) }));
    return invalid(
      `The website ${website.name} serves each of ${prefixes.join(', ')} under each of ${names.join(', ')}.`,
      `Split it with idunn edit ${bound.binding.target}.`,
    );
  }
  const isKept = !isMoved && (isProtected(website) || isNamedByVariable(bound, key));
  if (key !== null && domains.size === 0 && !isKept) return ok(withoutWebsite(text, key));
  return ok(withDomains(bound, domains, others, localPort, { key, movesPaths: !isMoved }));
}
