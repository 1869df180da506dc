// Says what a new login leaves open, or shuts out, beyond its own website. Pure.

import { type Binding, type BindingWebsite, boundWebsites, isProtected, isUnderPrefix } from '@idunn/config';

/** A staging copies the login only when it is added, and may hold a copy of the data. */
export function openStagingNotes(
  target: string,
  { key }: Pick<BindingWebsite, 'key'>,
  others: readonly Pick<Binding, 'target' | 'staging_of' | 'route' | 'compose'>[],
): string[] {
  const flag = key === null ? '' : ` --website ${key}`;
  return others
    .filter((other) => other.staging_of === target)
    .filter((staging) => boundWebsites(staging).some((one) => one.key === key && !isProtected(one)))
    .map((staging) => `The staging stays open. To close it: idunn domain login ${staging.target}${flag}`);
}

/** Nobody could reach a provider of single sign-on that stands behind the login which it gives. */
export function providerNotes(
  issuer: string | undefined,
  { names, prefixes = [''], login }: Pick<BindingWebsite, 'names' | 'prefixes' | 'login'>,
): string[] {
  const url = URL.parse(issuer ?? '');
  if (url === null || !names.includes(url.hostname)) return [];
  const covers = (paths: readonly string[] = []): boolean => paths.some((path) => isUnderPrefix(url.pathname, path));
  if (!covers(prefixes) || covers(login?.open)) return [];
  return [
    `Single sign-on uses ${issuer}, and cannot work behind this login. ` +
      'Open the provider’s paths with --open, or undo this with --off.',
  ];
}
