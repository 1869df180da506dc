// Says what a new login shuts out beyond its own website. Pure.

import { type BindingWebsite, isUnderPrefix } from '@idunn/config';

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
