// Gives values to the variables of a Coolify template, and finds those that the binding still lacks. Pure.

import { addressValue, type ProjectContract, type TemplateRequest } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { envFileOf } from '../env-file.ts';
import { siteName, sitesNamedBy, type TemplateSite } from './sites.ts';
import type { CoolifyTemplate } from './template.ts';

type Variables = Readonly<Record<string, string>>;
type Website = ProjectContract['website'];

/**
 * The placeholder for a generated value. Only a survey sees it, because planning refuses a template until the binding
 * has its generated variables.
 */
const STAND_IN = 'generated';

/** An env file with the service's variables, and with the template's implied values for all others. */
export function templateEnvFile({ generated, addresses, sites, implied }: CoolifyTemplate, given: Variables): Buffer {
  const internal = addresses.map((name) => {
    const [site] = sitesNamedBy(sites, name);
    return [name, addressValue(name, site ? `http://${siteName(site)}${site.path}` : 'http://localhost')];
  });
  const known = { ...Object.fromEntries([...generated.map((name) => [name, STAND_IN]), ...internal]), ...given };
  const rest = [...implied].filter(([name]) => !Object.hasOwn(known, name));
  return Buffer.concat([envFileOf(known), envFileOf(Object.fromEntries(rest), 'interpolated')]);
}

/** The template's sites that the route serves: those of the website's service, and of its port if any has that port. */
function routedSites(sites: readonly TemplateSite[], website: Website): readonly TemplateSite[] {
  const ofService = sites.filter(({ service }) => service === website?.service);
  const exact = ofService.filter(({ port }) => port === website?.port);
  return exact.length > 0 ? exact : ofService;
}

/** Refuses a template that lacks variables. The daemon then adds them to the binding, and plans again. */
export function whyLacking(template: CoolifyTemplate, given: Variables, website: Website): Refusal | null {
  const isLacking = (name: string): boolean => !Object.hasOwn(given, name);
  const routed = routedSites(template.sites, website);
  const addresses = (website === null ? [] : template.addresses).filter(isLacking).flatMap((name) => {
    const named = sitesNamedBy(template.sites, name);
    const path = named.length === 0 ? '' : named.find((site) => routed.includes(site))?.path;
    return path === undefined ? [] : [[name, path] as const];
  });
  const templateRequest: TemplateRequest = {
    generated: template.generated.filter(isLacking),
    addresses: Object.fromEntries(addresses),
  };
  const names = [...templateRequest.generated, ...addresses.map(([name]) => name)];
  if (names.length === 0) return null;
  return refusal('compose-invalid', `The template has no value for ${names.join(', ')}.`, {
    remedy: 'Give each a value with idunn env set.',
    detail: { templateRequest },
  });
}

/** Warns about the template's other sites. A service has one route, so only one site can be reached. */
export function unroutedWarnings({ sites }: CoolifyTemplate, website: Website): readonly string[] {
  const routed = routedSites(sites, website);
  const others = new Set(sites.filter((site) => !routed.includes(site)).map(siteName));
  if (others.size === 0) return [];
  return [
    `The template also asks for a domain for ${[...others].join(', ')}, and a service has only one website. ` +
      'Only its containers reach that. For visitors, publish the port, and set its SERVICE_URL and SERVICE_FQDN.',
  ];
}
