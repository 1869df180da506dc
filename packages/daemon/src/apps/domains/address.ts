// The addresses of websites: a domain, a domain with a path, or a port. Pure.

import { isIP } from 'node:net';
import { type Binding, type BindingWebsite, boundWebsites, type ListenAddress } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { domainOf } from './name.ts';

/** `prefix` is empty, or a path such as `/api`. */
export interface DomainAddress {
  readonly name: string;
  readonly prefix: string;
}

export type TypedAddress = DomainAddress | { readonly listen: ListenAddress };

const PORT = /^(?:https?:\/\/)?(?:(?:\[([\da-f:.]+)\]|([\d.]+|localhost)|):)?(\d{1,5})\/?$/i;

/**
 * Reads a typed address. A port without a host is open to everybody, as in a compose file. A name of `known` is not
 * validated, because a binding may have one that `domainOf` refuses, such as a wildcard.
 */
export function parseAddress(typed: string, known: readonly string[] = []): Outcome<TypedAddress> {
  const text = typed.trim();
  const [, ipv6, ipv4, port] = PORT.exec(text) ?? [];
  if (port !== undefined) {
    const listen = { host: (ipv6 ?? ipv4 ?? '0.0.0.0').replace('localhost', '127.0.0.1'), port: Number(port) };
    if (isIP(listen.host) !== 0 && listen.port >= 1 && listen.port <= 65_535) return ok({ listen });
    const remedy = 'Give a port such as :8080, or 127.0.0.1:8080 for this server only.';
    return refused(refusal('request-invalid', `${JSON.stringify(text)} is not a port.`, { remedy }));
  }
  const [, host = '', path = ''] = /^(?:[a-z]+:\/\/)?([^/?#]*)([^?#]*)/i.exec(text) ?? [];
  const name = known.includes(host) ? ok(host) : domainOf(text);
  return name.ok ? ok({ name: name.value, prefix: path.replace(/\/+\*?$/, '') }) : name;
}

export const prefixesOf = ({ prefixes }: Pick<BindingWebsite, 'prefixes'>): readonly string[] => prefixes ?? [''];

export const hasAddress = (website: BindingWebsite, address: TypedAddress): boolean =>
  'listen' in address
    ? website.names.length === 0 && website.listen.port === address.listen.port && website.prefixes === undefined
    : website.names.includes(address.name) && prefixesOf(website).includes(address.prefix);

export interface BoundAddress {
  readonly website: BindingWebsite;
  /** `null` for a port. */
  readonly name: string | null;
  readonly redirectsTo: string | null;
}

/** Every address of a binding, by the way in which a user types it. */
export const addressesOf = (binding: Binding): ReadonlyMap<string, BoundAddress> =>
  new Map(boundWebsites(binding).flatMap((website) => [...addressesAt(website)]));

export function addressesAt(website: BindingWebsite): ReadonlyMap<string, BoundAddress> {
  const { names, listen, name_redirects: redirects } = website;
  const port = `${listen.host.includes(':') ? `[${listen.host}]` : listen.host}:${listen.port}`;
  return new Map(
    (names.length === 0 ? [null] : names).flatMap((name) =>
      prefixesOf(website).map((prefix): [string, BoundAddress] => [
        (name ?? port) + prefix,
        { website, name, redirectsTo: redirects?.[name ?? ''] ?? null },
      ]),
    ),
  );
}
