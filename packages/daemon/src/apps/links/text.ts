// Edits the links and the shared networks in the text of a binding. Pure.
import { type Binding, type BindingDocument, boundGrants, publishedAddress, sharedNetworkGrant } from '@idunn/config';
import { tomlOf, withSetting } from '@idunn/config/toml';

export type BoundLink = NonNullable<Binding['link']>[string];

/** A port that a project publishes is reached as it is. Any other port only stands for the service's route. */
export function linkTo(service: string, port: number | undefined, provider: Binding | undefined): BoundLink {
  const isPublished = provider !== undefined && port !== undefined && publishedAddress(provider, port) !== null;
  return { service, ...(port !== undefined && { port }), ...(isPublished && { published_port: port }) };
}

/** Adds a link or changes where it leads, or removes it if `link` is `null`. */
export function withLink(text: string, name: string, link: BoundLink | null): string {
  if (link === null) return withSetting(text, 'link', name, null);
  return (['service', 'port', 'published_port'] as const).reduce(
    (edited, key) => withSetting(edited, ['link', name], key, link[key] === undefined ? null : tomlOf(link[key])),
    text,
  );
}

export function withSharedNetworks({ binding, document }: BindingDocument, networks: readonly string[]): string {
  const granted = boundGrants(binding);
  const all = [...new Set([...granted, ...networks.map(sharedNetworkGrant)])];
  return all.length === granted.length ? document.text : withSetting(document.text, 'compose', 'grants', tomlOf(all));
}
