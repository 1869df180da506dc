// Finds the website that a user means. Pure.

import { type Binding, type BindingWebsite, boundWebsites, serviceOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { addressesAt, hasAddress, parseAddress } from './address.ts';

/** The websites that a text may mean: by name, else by service, else by address, else by a domain without its path. */
export function websitesNamed(binding: Binding, typed: string): readonly BindingWebsite[] {
  const websites = boundWebsites(binding);
  const parsed = parseAddress(
    typed,
    websites.flatMap(({ names }) => names),
  );
  const address = parsed.ok ? parsed.value : null;
  const tests: ((website: BindingWebsite) => boolean)[] = [
    ({ name }) => name === typed,
    ({ to }) => to !== undefined && [to, serviceOf(to)].includes(typed),
    (website) => address !== null && hasAddress(website, address),
    ({ names }) => address !== null && 'name' in address && address.prefix === '' && names.includes(address.name),
  ];
  return tests.map((test) => websites.filter(test)).find((found) => found.length > 0) ?? [];
}

/** The one website that `typed` means. Without `typed`, that is the first. */
export function findWebsite(binding: Binding, typed: string | undefined): Outcome<BindingWebsite> {
  const all = boundWebsites(binding);
  const found = typed === undefined ? all.slice(0, 1) : websitesNamed(binding, typed);
  if (found[0] !== undefined && found.length === 1) return ok(found[0]);
  const reason =
    found.length === 0
      ? `${binding.target} has no website ${JSON.stringify(typed)}.`
      : `${typed} means several websites of ${binding.target}.`;
  const remedy = `Name one of these: ${(found.length === 0 ? all : found).map(labelOf).join(', ')}.`;
  return refused(refusal('request-invalid', reason, { remedy }));
}

/** A website's name with its first address, such as `admin (admin.example.org)`. */
export const labelOf = (website: BindingWebsite): string => `${website.name} (${[...addressesAt(website).keys()][0]})`;
