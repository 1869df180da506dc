// Finds a Coolify template's sites: the containers that ask for a domain by a variable `SERVICE_URL_*` or
// `SERVICE_FQDN_*`. Pure.
import { addressVariableOf } from '@idunn/config';
import type { TemplateService } from './service.ts';

export interface TemplateSite {
  readonly service: string;
  readonly port: number | null;
  /** The middle of the site's variable names, such as `APP` in `SERVICE_URL_APP_3000`. */
  readonly label: string;
  /** Empty, or a path such as `/api`. */
  readonly path: string;
  /** The template shows that visitors come for this site: it is a reverse proxy, or has the port of `# port:`. */
  readonly isMain?: true;
}

/** The images of reverse proxies. Such a container forwards to the other sites. */
const PROXY_IMAGE = /^(?:nginx|caddy|traefik)\b/;

export const labelOf = (service: string): string => service.replaceAll(/\W/g, '_').toUpperCase();

/**
 * Whether a variable declares a site: its value is empty, a path or another address. Any other value is the user's own.
 */
const declaresSite = (name: string, value: string | null): boolean =>
  addressVariableOf(name) !== null && /^(?:\/[\w./~-]*|\$\{?SERVICE_(?:URL|FQDN)_\w+\}?)?$/.test(value ?? '');

/**
 * Lists a template's sites, the likeliest website first. `names` are the variables that the file uses, and `mainPort`
 * comes from its comment `# port:`.
 */
export function sitesOf(
  services: readonly TemplateService[],
  names: readonly string[],
  mainPort: number | null,
): readonly TemplateSite[] {
  const declared = services.flatMap(({ name: service, environment }) =>
    environment.flatMap(([name, value]) => {
      const variable = declaresSite(name, value) ? addressVariableOf(name) : null;
      const path = value?.startsWith('/') ? value.replace(/\/$/, '') : '';
      return variable === null ? [] : { ...variable, service, path };
    }),
  );

  // A variable that is only referred to also declares a site, if its label matches a service's name.
  const referred = names.flatMap((name) => {
    const variable = addressVariableOf(name);
    const service = services.find((candidate) => labelOf(candidate.name) === variable?.label)?.name;
    if (variable === null || service === undefined) return [];
    return declared.some(({ label }) => label === variable.label) ? [] : { ...variable, service, path: '' };
  });

  const allSites = [...declared, ...referred];
  const namedPort = (service: string, label?: string) =>
    allSites.find((site) => site.service === service && site.port !== null && site.label === (label ?? site.label))
      ?.port;
  // Unless a variable names the main port, it is that of the only service with a site that names none.
  const portless = new Set(allSites.flatMap(({ service, label }) => (namedPort(service, label) ? [] : service)));
  const freePort = portless.size === 1 && allSites.every(({ port }) => port !== mainPort) ? mainPort : null;
  const portOf = ({ service, label }: TemplateSite): number | null =>
    namedPort(service, label) ?? freePort ?? namedPort(service) ?? null;

  const proxies = services.filter(({ written }) => PROXY_IMAGE.test(String(written['image']))).map(({ name }) => name);
  // Prefer a site without a path, then a reverse proxy, then a site on the main port.
  const rank = ({ service, path, port }: TemplateSite): number =>
    4 * Number(path !== '') + 2 * Number(!proxies.includes(service)) + Number(port !== mainPort);
  return allSites
    .map((site) => ({ ...site, port: site.port ?? portOf(site) }))
    .toSorted((one, other) => rank(one) - rank(other))
    .map((site, at) => (at === 0 && rank(site) < 3 ? { ...site, isMain: true } : site));
}

/** Each site has a URL and an FQDN, whichever of them the file names. */
export const addressNames = (sites: readonly TemplateSite[], names: readonly string[]): readonly string[] => [
  ...new Set([
    ...sites.flatMap(({ label }) => [`SERVICE_URL_${label}`, `SERVICE_FQDN_${label}`]),
    ...names.filter((name) => addressVariableOf(name) !== null),
  ]),
];

/** The sites that a variable may stand for, the likeliest first. */
export function sitesNamedBy(sites: readonly TemplateSite[], name: string): readonly TemplateSite[] {
  const variable = addressVariableOf(name);
  const labelled = sites.filter(({ label }) => label === variable?.label);
  const exact = labelled.filter(({ port }) => port === variable?.port);
  return exact.length > 0 ? exact : labelled;
}

/** A site's name, as `compose.website` spells it. */
export const siteName = ({ service, port }: TemplateSite): string => (port === null ? service : `${service}:${port}`);
