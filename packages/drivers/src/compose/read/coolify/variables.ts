// Gives values to the variables of a Coolify template, and finds those that the binding still lacks. Pure.

import { addressValue, FIRST_WEBSITE, type ProjectContract, type TemplateRequest } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { envFileOf } from '../env-file.ts';
import { siteName, sitesNamedBy, type TemplateSite } from './sites.ts';
import type { CoolifyTemplate } from './template.ts';

type Variables = Readonly<Record<string, string>>;
type Website = ProjectContract['website'];
type Further = ProjectContract['websites'];

/**
 * The placeholder for a generated value. Only a survey sees it, because planning refuses a template until the binding
 * has its generated variables.
 */
const STAND_IN = 'generated';

/** An env file with the service's variables, and with the template's implied values for all others. */
export function templateEnvFile(template: CoolifyTemplate, given: Variables, projectName: string): Buffer {
  const { generated, addresses, sites, implied, usesProjectName } = template;
  const internal = addresses.map((name) => {
    const [site] = sitesNamedBy(sites, name);
    return [name, addressValue(name, site ? `http://${siteName(site)}${site.path}` : 'http://localhost')];
  });
  const known = {
    ...Object.fromEntries([...generated.map((name) => [name, STAND_IN]), ...internal]),
    ...(usesProjectName && { COOLIFY_RESOURCE_UUID: projectName }),
    ...given,
  };
  const rest = [...implied].filter(([name]) => !Object.hasOwn(known, name));
  return Buffer.concat([envFileOf(known), envFileOf(Object.fromEntries(rest), 'interpolated')]);
}

/**
 * The website that serves each site of the template: `FIRST_WEBSITE`, or the name of a further one. A site goes to a
 * website of its service, and to the one of its port if there is one.
 */
function websitesBySite(sites: readonly TemplateSite[], first: Website, further: Further = {}) {
  const websites = [...(first === null ? [] : [[FIRST_WEBSITE, first] as const]), ...Object.entries(further)];
  const found = new Map<TemplateSite, string>();
  for (const [name, website] of websites) {
    const ofService = sites.filter(({ service }) => service === website.service);
    const exact = ofService.filter(({ port }) => port === website.port);
    for (const site of exact.length > 0 ? exact : ofService) if (!found.has(site)) found.set(site, name);
  }
  return found;
}

/** Refuses a template that lacks variables. The daemon then adds them to the binding, and plans again. */
export function whyLacking(
  template: CoolifyTemplate,
  given: Variables,
  website: Website,
  further?: Further,
): Refusal | null {
  const isLacking = (name: string): boolean => !Object.hasOwn(given, name);
  const routed = websitesBySite(template.sites, website, further);
  const addresses = (website === null ? [] : template.addresses).filter(isLacking).flatMap((name) => {
    const named = sitesNamedBy(template.sites, name);
    const site = named.find((one) => routed.has(one));
    return named.length > 0 && site === undefined ? [] : { name, path: site?.path ?? '', at: site && routed.get(site) };
  });
  const websites = addresses.flatMap(({ name, at }) => (at ? [[name, at] as const] : []));
  const templateRequest: TemplateRequest = {
    generated: template.generated.filter(isLacking),
    addresses: Object.fromEntries(addresses.map(({ name, path }) => [name, path])),
    ...(websites.length > 0 && { websites: Object.fromEntries(websites) }),
  };
  const names = [...templateRequest.generated, ...addresses.map(({ name }) => name)];
  if (names.length === 0) return null;
  return refusal('compose-invalid', `The template has no value for ${names.join(', ')}.`, {
    remedy: 'Give each a value with idunn env set.',
    detail: { templateRequest },
  });
}

/** Warns about the template's sites that are no website. */
export function unroutedWarnings(
  target: string,
  { sites }: CoolifyTemplate,
  website: Website,
  further?: Further,
): readonly string[] {
  const routed = websitesBySite(sites, website, further);
  const others = [...new Set(sites.filter((site) => !routed.has(site)).map(siteName))];
  if (others.length === 0) return [];
  return [
    `The template also asks for a domain for ${others.join(', ')}, which only its containers reach now. ` +
      `For visitors, run idunn domain add ${target} NAME --to ${others[0]}`,
  ];
}
