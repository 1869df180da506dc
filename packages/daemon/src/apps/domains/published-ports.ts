// Decides what becomes of the ports that the compose file publishes, when a further website gives them up. Pure.

import {
  type Binding,
  type BindingDocument,
  type BindingWebsite,
  boundWebsites,
  grantedPorts,
  isProtected,
  listenAddresses,
  serviceOf,
  withoutGrantedPort,
} from '@idunn/config';
import { tomlOf, withSetting } from '@idunn/config/toml';
import type { WebsiteChoice } from '@idunn/init';

type FilePort = Omit<WebsiteChoice, 'isProxy'>;

export const grantOf = (grants: readonly string[], port: number): FilePort['published'] =>
  grantedPorts(grants).find((one) => one.port === port) ?? null;

/** A grant may be narrower than the compose file, so callers pass the address of the grant if there was one. */
export function closedNote(target: string, to: string, { host, port }: NonNullable<FilePort['published']>): string {
  const grant = `port:${host.includes(':') ? `[${host}]` : host}:${port}`;
  return (
    `Port ${port} of the compose file is closed. To publish ${to} there without any password: ` +
    `idunn up ${target} --grant ${grant}`
  );
}

/** A binding's text, with the grants that it holds. */
export interface GrantedText {
  readonly text: string;
  readonly grants: string[];
}

export function withoutGrant({ text, grants }: GrantedText, port: number): GrantedText {
  const rest = withoutGrantedPort(grants, port);
  return { text: withSetting(text, 'compose', 'grants', tomlOf(rest)), grants: rest };
}

/** The further websites that have lost their port, or that are gone. */
export function releasingWebsites(before: Binding, after: Binding): readonly BindingWebsite[] {
  const [ports, keys] = [listenAddresses(after).map(({ port }) => port), boundWebsites(after).map(({ key }) => key)];
  return boundWebsites(before).filter(
    ({ key, names, listen }) =>
      key !== null && (!keys.includes(key) || (names.length === 0 && !ports.includes(listen.port))),
  );
}

/** The ports that the compose file probably publishes for these websites: those with a grant. */
export const assumedPorts = ({ compose }: Binding, websites: readonly BindingWebsite[]): readonly FilePort[] =>
  websites.flatMap(({ to = '', listen }) => {
    const published = grantedPorts(compose?.grants ?? []).find(({ port }) => port === listen.port);
    return published ? { service: serviceOf(to), port: Number(to.split(':')[1]), published } : [];
  });

/**
 * Returns the text of `after`, in which no port opens because a website has left it. With a grant, the port would go on
 * as plain TCP, so a protected website takes that grant along. A port without a grant stays closed, where planning
 * would otherwise refuse the edit. `filePorts` are the compose file's ports.
 */
export function withReleasedPorts(
  before: Binding,
  { binding, document }: BindingDocument,
  filePorts: readonly FilePort[],
): { text: string; notes: string[] } {
  const { target, compose } = binding;
  const [released, served] = [releasingWebsites(before, binding), listenAddresses(binding).map(({ port }) => port)];
  let [text, grants] = [document.text, compose?.grants ?? []];
  const notes: string[] = [];

  for (const { service, port, published } of filePorts) {
    if (published === null || served.includes(published.port)) continue;
    const to = `${service}:${port}`;
    const left = released.filter(({ names, listen }) => names.length === 0 && listen.port === published.port);
    const websites = left.length > 0 ? left : released.filter((one) => one.to === to);
    // The route takes the place of a website's port, unless that has a grant.
    const isReplaced = boundWebsites(binding).some((one) => websites.some((website) => website.to === one.to));
    if (websites.length === 0 || (left.length === 0 && isReplaced)) continue;

    const granted = grantOf(grants, published.port);
    if (granted && !left.some(isProtected)) {
      notes.push(
        `Port ${published.port} stays open, because the compose file itself publishes ${to} there. ` +
          `To close it, take its grant out of compose.grants: idunn edit ${target}`,
      );
      continue;
    }
    if (granted) ({ text, grants } = withoutGrant({ text, grants }, published.port));
    notes.push(closedNote(target, to, granted ?? published));
    if (!isReplaced) text = withSetting(text, 'compose', 'other_ports', tomlOf('closed'));
  }
  return { text, notes };
}
