// The websites that the page's New service proposes for a project. They are those that a first `idunn up` would. Pure.
import { isLoopback } from '@idunn/config';
import {
  portsOf,
  proposeWebsites,
  websiteCandidates,
  websitesNamed,
  withOnly,
  withProtections,
  withSiblings,
  withSiteDomains,
} from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { PasteProjectRequest, ProjectSurvey, ProposedWebsite } from '@idunn/schemas';
import { domainOf } from '../domains/name.ts';

/** `wanted` is what the user has typed as the website. The websites have the domains that the file declares. */
export function pageWebsites(survey: ProjectSurvey, wanted: string | undefined): Outcome<readonly ProposedWebsite[]> {
  const chosen = chooseWebsites(survey, wanted);
  if (!chosen.ok) return chosen;
  return ok(chosen.value.map((one) => (isLocal(survey, one) ? { ...one, listen: { host: '127.0.0.1' } } : one)));
}

/** Whether the file publishes the website only on loopback. It must not become more open by default (D5). */
function isLocal({ services }: ProjectSurvey, { to, names }: ProposedWebsite): boolean {
  const hosts = portsOf(services).flatMap(({ service, port, published }) =>
    published && [service, `${service}:${port}`].includes(to) ? published.host : [],
  );
  return names.length === 0 && hosts.length > 0 && hosts.every(isLoopback);
}

function chooseWebsites(survey: ProjectSurvey, wanted: string | undefined): Outcome<readonly ProposedWebsite[]> {
  const named = (to: string) =>
    ok(withProtections(withSiblings(websitesNamed([{ domain: '', path: '', to }]), survey), survey));
  if (wanted !== undefined) return wanted === 'none' ? ok([]) : named(wanted);
  const { websites } = proposeWebsites(survey);
  // A template that asks for no domain gets no website: its ports are those of a game, a tunnel or a database.
  if (websites.length > 0 || survey.template !== undefined) return ok(websites);

  const { choices, isShown } = websiteCandidates(survey, false);
  const names = choices.map(({ service, port }) => `${service}:${port}`);
  if (names[0] === undefined) return ok([]);
  if (isShown) return named(names[0]);
  const more = { remedy: `In “Website”, name one of ${names.join(', ')}, or none.`, detail: { websites: names } };
  return refused(refusal('compose-invalid', 'The file does not show which container is the website.', more));
}

/** The request's `addresses`, with its `domain` for the site of the first website. */
export function withMainDomain(
  { target, domain, addresses }: PasteProjectRequest,
  [first]: readonly ProposedWebsite[],
): Outcome<PasteProjectRequest['addresses']> {
  if (domain === undefined) return ok(addresses);
  if (first === undefined)
    return refused(refusal('request-invalid', `${target} has no website.`, { remedy: 'Leave out the domain.' }));
  const name = domainOf(domain);
  return name.ok ? ok({ ...addresses, domains: { ...addresses?.domains, [first.site]: name.value } }) : name;
}

/** Gives the websites the addresses that the user has confirmed. A declared domain is taken only if asked for (I11). */
export function withAddresses(
  proposed: readonly ProposedWebsite[],
  { takesDomains = false, opensPorts = false, domains = {} }: NonNullable<PasteProjectRequest['addresses']> = {},
): ProposedWebsite[] {
  const named = Object.entries(domains).reduce(
    (websites, [site, name]) => withSiteDomains(websites, site, [name.toLowerCase()]),
    takesDomains ? proposed : withOnly(proposed, []),
  );
  // The user has chosen who may open the first site. A further one that the file keeps local stays so.
  const mayOpen = ({ site, listen }: ProposedWebsite): boolean => site === proposed[0]?.site || listen === undefined;
  return named.map((website) =>
    opensPorts && mayOpen(website) ? { ...website, listen: { host: '0.0.0.0' } } : website,
  );
}
