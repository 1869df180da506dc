// Says what an edit of a service's addresses has changed, for the history and for the user. Pure.

import {
  type Binding,
  type BindingDocument,
  type BindingWebsite,
  boundWebsites,
  isProtected,
  serviceOf,
} from '@idunn/config';
import { addressesOf, type BoundAddress } from './address.ts';
import type { RouteEdit } from './apply.ts';
import { callersOf } from './edit.ts';
import { labelOf } from './find-website.ts';
import { addressOf } from './host-variables.ts';
import { coverOf } from './website-edit.ts';

/**
 * The addresses whose changes are reported. Of a lone website these are only the domains, because the note on its
 * address covers the rest.
 */
function reported(binding: Binding, isDetailed: boolean): ReadonlyMap<string, BoundAddress> {
  const all = [...addressesOf(binding)];
  if (isDetailed)
    return new Map(
      all.filter(
        ([, { name, website }]) => name !== null || website.listen.host !== '127.0.0.1' || website.key !== null,
      ),
    );
  return new Map(all.flatMap(([, address]) => (address.name === null ? [] : [[address.name, address] as const])));
}

/** `isDetailed` adds each address's path and container. */
export function addressChanges(
  before: Binding,
  after: Binding,
  isDetailed: boolean,
): { history: RouteEdit['history']; additions: string[]; removals: string[] } {
  const [old, now] = [reported(before, isDetailed), reported(after, isDetailed)];
  const leadOf = (address?: BoundAddress): string | undefined =>
    address?.redirectsTo
      ? `, which redirects to ${address.redirectsTo}`
      : address && (isDetailed && address.website.to ? `, which leads to ${address.website.to}` : '');
  const changed = [...now].filter(([name, address]) => leadOf(address) !== leadOf(old.get(name)));
  const removed = [...old.keys()].filter((name) => !now.has(name));
  const bodyOf = (name: string, { redirectsTo, website }: BoundAddress) => ({
    name,
    ...(redirectsTo !== null && { redirectsTo }),
    ...(website.key !== null && { website: website.key }),
  });
  return {
    history: [
      ...changed.map(([name, address]) => ({ kind: 'domain.added', body: bodyOf(name, address) })),
      ...removed.map((name) => ({ kind: 'domain.removed', body: { name } })),
    ],
    additions: changed.map(([name, address]) =>
      address.name === null &&
      boundWebsites(before).some(({ key, names }) => key === address.website.key && names.length > 0)
        ? `The website ${address.website.name} stays at ${name}, which is not public. ` +
          `To remove it: idunn domain remove ${after.target} ${address.website.name}`
        : `Added ${name}${leadOf(address)}.`,
    ),
    removals: removed.map((name) => `Removed ${name}.`),
  };
}

/** Says where the first website has moved, and what that means for the services that call it. */
export function firstAddressNotes(
  before: BindingDocument,
  after: BindingDocument,
  others: readonly Binding[],
): { address: string[]; callers: string[] } {
  const [from, to] = [addressOf(before), addressOf(after)];
  const { target, route } = after.binding;
  if (from === to || from === '') return { address: [], callers: [] };
  const oldAddress = from.replace(/^\w+:\/\/(?:0\.0\.0\.0|\[::\]):(\d+).*/, 'port $1 of the server');
  const internalAddress = route?.internal ?? before.binding.route?.internal;
  const reach = to.includes('//127.') ? ', which is not public' : '';
  return {
    address: [`The address of ${target} changes from ${oldAddress} to ${to}${reach}.`],
    callers: callersOf(after.binding, others).map((caller) =>
      internalAddress
        ? `${caller} still reaches it at ${internalAddress.host}:${internalAddress.port}.`
        : `${caller} has a link to the old address. Run idunn up ${caller} next.`,
    ),
  };
}

/** Says what protects each new address, if any website of the service is protected. */
export const protectionNotes = (before: Binding, after: Binding): string[] => [
  ...newWebsiteNotes(before, after),
  ...bypassNotes(before, after),
  ...openedPathNotes(before, after),
];

/** Warns if a protected path is removed, and an open website of the same container now gets its requests. */
function openedPathNotes(before: Binding, after: Binding): string[] {
  const [addresses, websites] = [addressesOf(after), boundWebsites(after)];
  return [...addressesOf(before)].flatMap(([address, { name, website }]) => {
    if (name === null || addresses.has(address) || !isProtected(website)) return [];
    const cover = coverOf(websites, { name, prefix: address.slice(name.length) });
    if (cover === undefined || isProtected(cover) || !haveOneContainer(cover, website)) return [];
    return `${address} is now open to everybody, because the website ${cover.name} leads to the same container.`;
  });
}

/** Warns about a new name of an open website, under which a protected website of the same container is not served. */
function bypassNotes(before: Binding, after: Binding): string[] {
  const [old, websites] = [boundWebsites(before), boundWebsites(after)];
  return websites.flatMap((website) => {
    const had = old.find(({ key }) => key === website.key)?.names;
    const names = website.names.filter((name) => had?.includes(name) === false && !website.name_redirects?.[name]);
    const isPassed = (one: BindingWebsite): boolean =>
      isProtected(one) && haveOneContainer(one, website) && names.some((name) => !one.names.includes(name));
    return !isProtected(website) && websites.some(isPassed) ? [unprotectedNote(after.target, website, websites)] : [];
  });
}

const haveOneContainer = (one: BindingWebsite, other: BindingWebsite): boolean =>
  serviceOf(one.to ?? '') === serviceOf(other.to ?? '');

function newWebsiteNotes(before: Binding, after: Binding): string[] {
  const [old, { target }] = [boundWebsites(before), after];
  if (!old.some(isProtected)) return [];
  return boundWebsites(after)
    .filter(({ key }) => !old.some((one) => one.key === key))
    .flatMap((website) => {
      const { name, password, login, allow } = website;
      const model = old.find((one) => one.password?.hash === password?.hash)?.name;
      const flag = `${target} --website ${name}`;
      return [
        ...(password
          ? [`The website ${name} asks for the same password as ${model}. To open it: idunn password remove ${flag}`]
          : []),
        ...(login ? [`The website ${name} requires a login. To open it: idunn domain login ${flag} --off`] : []),
        ...(allow
          ? [`The website ${name} admits only ${allow.join(', ')}. To open it: idunn domain allow ${flag} --everyone`]
          : []),
        ...(isProtected(website) ? [] : [unprotectedNote(target, website, old)]),
      ];
    });
}

/** Warns about an open website, and names a protected one of `websites` that leads to the same container. */
export function unprotectedNote(target: string, website: BindingWebsite, websites: readonly BindingWebsite[]): string {
  const twin = websites.find((one) => isProtected(one) && haveOneContainer(one, website));
  const shared = twin === undefined ? '' : `, and leads to the same container as ${twin.name}`;
  const verb = websites.some(({ login }) => login) ? 'domain login' : 'password set';
  const command = `idunn ${verb} ${target} --website ${website.name}`;
  return `The website ${labelOf(website)} is NOT protected${shared}. To protect it: ${command}`;
}
