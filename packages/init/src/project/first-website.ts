// Decides which container visitors come for, if the compose file shows that. A name is never enough to win. Pure.
import type { ProposedWebsite } from '@idunn/schemas';
import { HELPER_IMAGE } from '../compose/roles.ts';
import { nameOfImage } from '../names.ts';
import { needsProtection, type SurveyedProject, servedNames, serviceIn } from './declared-websites.ts';
import { appServices, portsOf, type WebsiteChoice, websiteChoices } from './ports.ts';

/** A container that may be for the owner only. That is no proof, so it only keeps the container from winning. */
const ADMIN_NAME =
  /admin|dashboard|console|studio|manage|monitor|metrics|debug|board|portainer|dozzle|internal|backoffice/i;
const WEB_SERVER_IMAGE = /^(?:nginx(?:-unprivileged)?|httpd|caddy|openresty)$/;

function mayBeAdminTool({ services }: SurveyedProject, name: string): boolean {
  const image = nameOfImage(services.find((one) => one.name === name)?.image ?? '');
  return ADMIN_NAME.test(`${name} ${image}`) || HELPER_IMAGE.test(image);
}

/** The containers that this one depends on, calls or forwards to, also by way of others. */
function backendsOf({ services, declared }: SurveyedProject, name: string): ReadonlySet<string> {
  const found = new Set([name]);
  // The loop also visits the containers that it adds to the set.
  for (const one of found) {
    const { dependsOn = [], calls = [] } = services.find((service) => service.name === one) ?? {};
    const routed = declared?.routes.flatMap(({ proxy, service }) => (proxy === one ? service : [])) ?? [];
    for (const next of [...dependsOn, ...calls, ...routed]) found.add(next);
  }
  return found;
}

/** The one container among these that the file shows to be the front. `undefined` if nothing shows that. */
function frontAmong(survey: SurveyedProject, names: readonly string[]): string | undefined {
  const isBehind = (name: string, other: string): boolean =>
    other !== name && !mayBeAdminTool(survey, other) && backendsOf(survey, other).has(name);
  const fronts = names.filter((name) => !names.some((other) => isBehind(name, other)));
  const only = (test: (name: string) => boolean): string | undefined => {
    const [first, second] = fronts.filter(test);
    return second === undefined ? first : undefined;
  };
  const imageOf = (name: string) => nameOfImage(survey.services.find((one) => one.name === name)?.image ?? '');
  const front =
    only(() => true) ??
    only((name) => portsOf(survey.services).some((one) => one.service === name && one.published?.port === 80)) ??
    only((name) => WEB_SERVER_IMAGE.test(imageOf(name)));
  return front === undefined || mayBeAdminTool(survey, front) ? undefined : front;
}

export interface WebsiteCandidates {
  /** The likeliest first. */
  readonly choices: readonly WebsiteChoice[];
  /** The file shows that the first choice is the website. Otherwise a person must choose. */
  readonly isShown: boolean;
}

/** The ports that could be the website of a project that declares none. */
export function websiteCandidates(survey: SurveyedProject, isTcp: boolean): WebsiteCandidates {
  const choices = websiteChoices(survey.services, isTcp);
  const names = [...new Set(choices.map(({ service }) => service))];
  // An admin tool is the website if the project has no other app, and may otherwise only be the one that names a port.
  const isAlone = names.length === 1 && appServices(survey.services).every((name) => names.includes(name));
  const front = isAlone ? names[0] : frontAmong(survey, names);
  const rank = ({ service }: WebsiteChoice): number =>
    service === front ? 0 : mayBeAdminTool(survey, service) ? 2 : 1;
  return { choices: choices.toSorted((one, other) => rank(one) - rank(other)), isShown: front !== undefined };
}

/**
 * Puts the main one of the declared websites first. That one gets a domain which names no container. `isShown` is false
 * if the order is only a guess.
 */
export function mainFirst(
  survey: SurveyedProject,
  websites: readonly ProposedWebsite[],
): { readonly websites: readonly ProposedWebsite[]; readonly isShown: boolean } {
  const roots = websites.filter((one) => one.prefixes.length === 0 || !hasRoot(websites, one.site));
  const narrowed = (all: readonly ProposedWebsite[], test: (one: ProposedWebsite) => boolean) =>
    all.some(test) ? all.filter(test) : all;
  const isMarked = ({ to }: ProposedWebsite): boolean => `${to}:`.startsWith(`${survey.template?.main}:`);
  const isApex = (one: ProposedWebsite): boolean =>
    servedNames(one).some((name) => {
      const apex = name.replace(/^www\./, '');
      return roots.every((other) => other === one || other.names.some((sub) => sub.endsWith(`.${apex}`)));
    });
  const open = narrowed(roots, (one) => !needsProtection(one));
  const likely = narrowed(narrowed(narrowed(open, isMarked), isApex), ({ prefixes }) => prefixes.length === 0);
  const front = frontAmong(survey, [...new Set(likely.map(serviceIn))]);
  const best = narrowed(likely, (one) => serviceIn(one) === front);
  const [first] = narrowed(best, (one) => !mayBeAdminTool(survey, serviceIn(one)));
  // An admin tool does not become the main website because the app has a protection.
  const isTool = (one: ProposedWebsite): boolean => mayBeAdminTool(survey, serviceIn(one)) && !isMarked(one);
  const isGuess = best.every((one) => isTool(one) && !isApex(one)) && !roots.every(isTool);
  return {
    websites: first === undefined ? [] : [first, ...websites.filter((one) => one !== first)],
    isShown: !isGuess && new Set(best.map(({ site }) => site)).size === 1,
  };
}

const hasRoot = (websites: readonly ProposedWebsite[], site: string): boolean =>
  websites.some((one) => one.site === site && one.prefixes.length === 0);
