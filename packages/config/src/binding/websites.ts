// Lists and edits a binding's websites. The first is `[route]`, and each further one is `[compose.websites.NAME]`.

import type { z } from 'zod';
import { tomlOf } from '../toml/format.ts';
import { withSetting } from '../toml/keys.ts';
import type { BoundWebsite } from './compose.ts';
import type { websiteAddress } from './route.ts';
import type { Binding } from './schema.ts';

/** The most websites of one service, with the first. Each is probed, replayed and watched in every deployment. */
export const WEBSITE_LIMIT = 32;

/** Where visitors reach a website, and who may. */
export type WebsiteAddress = z.infer<typeof websiteAddress>;

export interface BindingWebsite extends WebsiteAddress {
  /** The name under `[compose.websites]`. `null` for the first website. */
  readonly key: string | null;
  /** What users call it. The first website has the name of its container's service, or else that of the target. */
  readonly name: string;
  /** `SERVICE` or `SERVICE:PORT`. Only a first website may lack it, or its port. */
  readonly to: string | undefined;
  readonly health?: string | undefined;
}

type Tables = { readonly [Table in 'target' | 'route' | 'compose']?: Binding[Table] | undefined };

/** The binding's websites, beginning with the first. Any service with a route has that one. */
export function boundWebsites({ target = '', route, compose }: Tables): readonly BindingWebsite[] {
  const further = Object.entries(compose?.websites ?? {}).map(([key, website]) => ({ ...website, key, name: key }));
  if (route === undefined) return further;
  const taken = further.map(({ name }) => name);
  const name = freeWebsiteName(compose?.website ?? target, taken);
  return [{ ...route, key: null, name, to: compose?.website, health: compose?.health }, ...further];
}

/** A name for a website that leads to `SERVICE:PORT`: the service's name, or else that with a number. */
export function freeWebsiteName(to: string, taken: readonly string[]): string {
  const service = serviceOf(to).replace(/^_+/, '') || 'website';
  let name = service;
  for (let number = 2; taken.includes(name); number++) name = `${service}-${number}`;
  return name;
}

export const serviceOf = (to: string): string => to.replace(/:.*/, '');

/** The binding's table that holds the address of the website with this key. */
export const websiteTable = (key: string | null): readonly string[] =>
  key === null ? ['route'] : ['compose', 'websites', key];

export type WebsiteSettings = {
  readonly [Key in keyof BoundWebsite]?:
    | Readonly<z.input<typeof websiteAddress> & Pick<BoundWebsite, 'to' | 'health'>>[Key]
    | undefined;
};

/**
 * Sets keys of a website in a binding's text, and adds the website if it is missing. A value `undefined` removes its
 * key. For the first website (`key` is `null`), `to` and `health` go into `[compose]`. All other lines stay.
 */
export function withWebsite(text: string, key: string | null, settings: WebsiteSettings): string {
  return Object.entries(settings).reduce((edited, [name, value]) => {
    const written = value === undefined ? null : tomlOf(value);
    if (key !== null || (name !== 'to' && name !== 'health'))
      return withSetting(edited, websiteTable(key), name, written);
    return withSetting(edited, 'compose', name === 'to' ? 'website' : name, written);
  }, text);
}

/** Sets or removes `previews.login` in a binding's text. */
export const withPreviewLogin = (text: string, login: WebsiteSettings['login']): string =>
  withSetting(text, 'previews', 'login', login === undefined ? null : tomlOf(login));

/** Removes a further website from a binding's text. */
export const withoutWebsite = (text: string, key: string): string =>
  withSetting(text, ['compose', 'websites'], key, null).replace(/\n+$/, '\n');
