// The websites that a first `up` and the page's New service propose for a project. Pure.
import type { DeclaredProxy, ProposedWebsite } from '@idunn/schemas';
import type { DeepReadonly } from '@idunn/schemas/answer';
import {
  declaredWebsites,
  needsProtection,
  portIn,
  type SurveyedProject,
  servedNames,
  serviceIn,
  withProtections,
} from './declared-websites.ts';
import { mainFirst } from './first-website.ts';
import { portsOf } from './ports.ts';

/** What nginx-proxy takes if nothing names a port, and what most images that need no setting have. */
const ASSUMED_PORT = 80;

export interface WebsiteProposal {
  /** With their declared domains and protections. The main one is first. */
  readonly websites: readonly ProposedWebsite[];
  /** The file shows which one is the main website. */
  readonly isMainShown: boolean;
  /** What Idunn could not read, or had to assume. */
  readonly notes: readonly string[];
}

/** `grants` may waive protections. */
export function proposeWebsites(survey: SurveyedProject, grants: readonly string[] = []): WebsiteProposal {
  const { websites, isShown } = mainFirst(survey, withProtections(declaredWebsites(survey), survey, grants));
  const assumed = [...new Set(websites.slice(1).flatMap((one) => (portIn(one) === null ? one.to : [])))];
  return {
    websites: withPorts(websites),
    isMainShown: isShown,
    notes: [
      // Planning asks about each setting that has a name.
      ...(survey.declared?.unread ?? []).flatMap(({ text, name, proxy }) =>
        (name ?? proxy) === undefined ? text : [],
      ),
      ...assumed.map((name) => `The file names no port of ${name}, so Idunn takes ${ASSUMED_PORT}.`),
    ],
  };
}

/** Idunn learns the first website's port from its container. A further one must name it. */
export const withPorts = (websites: readonly ProposedWebsite[]): readonly ProposedWebsite[] =>
  websites.map((one, at) => (at > 0 && portIn(one) === null ? { ...one, to: `${one.to}:${ASSUMED_PORT}` } : one));

/** Gives a site these domains, on all of its paths. */
export const withSiteDomains = (websites: readonly ProposedWebsite[], site: string, names: readonly string[]) =>
  websites.map(({ nameRedirects, ...one }): ProposedWebsite => {
    return one.site === site ? { ...one, names: [...names] } : { ...one, ...(nameRedirects && { nameRedirects }) };
  });

/** Keeps only these of the declared domains. A website that is left without any gets a port. */
export const withOnly = (websites: readonly ProposedWebsite[], kept: readonly string[]): readonly ProposedWebsite[] =>
  websites.map(({ nameRedirects = {}, ...one }) => {
    const names = one.names.filter((name) => kept.includes(name));
    const redirects = Object.entries(nameRedirects).filter((pair) => pair.every((name) => names.includes(name)));
    return { ...one, names, ...(redirects.length > 0 && { nameRedirects: Object.fromEntries(redirects) }) };
  });

/** The websites that the operator has named. A path without a domain belongs to the first of them. */
export function websitesNamed(named: readonly Readonly<Record<'domain' | 'path' | 'to', string>>[]): ProposedWebsite[] {
  const [first] = named;
  const addresses = named.map(({ domain, path, to }) => {
    const owner = domain === '' && path !== '' && first ? first : { domain, to };
    return { to, path, domain: owner.domain, site: owner.domain || owner.to };
  });
  // Several domains for one container and path are one website.
  const groups = Map.groupBy(addresses, ({ to, path, domain }) => `${to} ${path} ${domain === ''}`);
  return [...groups.values()].flatMap((group) =>
    group.slice(0, 1).map(({ to, path, site }) => {
      const names = group.flatMap(({ domain }) => domain || []);
      return { to, names, prefixes: path === '' ? [] : [path], site };
    }),
  );
}

/** Adds the protected paths that the file declares below each website, so that only those get a password. */
export function withSiblings(
  websites: readonly ProposedWebsite[],
  survey: SurveyedProject,
): readonly ProposedWebsite[] {
  const declared = withProtections(declaredWebsites(survey), survey);
  const paths = websites.flatMap((website) => {
    const same = declared.filter(
      (one) => serviceIn(one) === serviceIn(website) && [null, portIn(website)].includes(portIn(one)),
    );
    const root = same.find((one) => one.prefixes.length === 0 && !needsProtection(one));
    const isNamed = (path: string[]) =>
      websites.some((one) => one.site === website.site && String(one.prefixes) === String(path));
    const below = same.filter((one) => one.site === root?.site && needsProtection(one) && !isNamed(one.prefixes));
    const { to, names, site } = website;
    return website.prefixes.length > 0 ? [] : below.map((one) => ({ ...one, to, names, site }));
  });
  return [...websites, ...paths];
}

/** The project's own proxy, if it takes port 80 of the machine, as the router would. */
export const competingProxy = ({ services, declared }: SurveyedProject): DeepReadonly<DeclaredProxy> | undefined =>
  declared?.proxies.find(({ service }) =>
    portsOf(services).some((one) => one.service === service && one.published?.port === 80),
  );

/** The commands that give a website the domains which the file declares for it. */
export function domainCommands(target: string, website: ProposedWebsite, to = website.to): readonly string[] {
  const [path = ''] = website.prefixes;
  const redirected = Object.values(website.nameRedirects ?? {});
  return servedNames(website).map((name) => {
    const twin = name.startsWith('www.') ? name.slice('www.'.length) : `www.${name}`;
    const flags = [
      ...(website.stripsPrefix ? ['--strip-prefix'] : []),
      ...(redirected.includes(name) && website.names.includes(twin) ? ['--redirect'] : []),
    ];
    return ['idunn domain add', target, name + path, '--to', to, ...flags].join(' ');
  });
}
