// Finds what a commit tells another proxy, and what the binding's websites do not do in its place (D5). Pure.
import {
  type Binding,
  type BindingWebsite,
  boundWebsites,
  type ProjectOutline,
  serviceOf,
  websiteTable,
} from '@idunn/config';
import { asking, consentTo, type Question, type Refusal, unanswered } from '@idunn/kernel';
import type { DeclaredRoute } from '@idunn/schemas';

/** `null` if the router does all that the files say, or the operator has accepted the rest. */
export function whyIgnored(binding: Binding, { declared = [], unread = [] }: ProjectOutline): Refusal | null {
  // Without a route, a proxy outside the project may still read the labels.
  if (binding.route === undefined) return null;
  const all = [
    ...unread.map(({ name, text }) => ({ consent: consentTo('ignore', name), danger: text })),
    ...boundWebsites(binding).flatMap((website) => otherRewrites(website, declared)),
  ];
  const questions = unanswered([...new Map(all.map((one) => [one.consent, one])).values()], binding.accept);
  if (questions.length === 0) return null;
  const otherwise =
    'Visitors would then reach other pages than under the file’s own proxy, or get other answers. To keep such a ' +
    'rule, run that proxy in the project, and make it the website.';
  return asking('compose-not-granted', questions, { otherwise });
}

/** Asks if a website has a declared route's address, and hands its container other paths. */
function otherRewrites(website: BindingWebsite, declared: readonly DeclaredRoute[]): readonly Question[] {
  const { to = '', names, prefixes = [''], strip_prefix: strips = false, add_prefix: adds } = website;
  const routes = declared.filter(
    ({ service, port, domain, path, isPartial, proxy, redirectsTo }) =>
      (isPartial ?? proxy ?? redirectsTo) === undefined &&
      (port === null ? serviceOf(to) === service : [service, `${service}:${port}`].includes(to)) &&
      (domain === null || names.length === 0 || names.includes(domain)) &&
      prefixes.includes(path),
  );
  const [first] = routes;
  if (first === undefined || routes.some((one) => Boolean(one.stripsPath) === strips && one.addsPath === adds))
    return [];
  const { by, service, path, stripsPath = false, addsPath } = first;
  const settings = [
    ...(stripsPath === strips ? [] : [`set strip_prefix = ${stripsPath}`]),
    ...(addsPath === adds ? [] : [addsPath === undefined ? 'remove add_prefix' : `set add_prefix = "${addsPath}"`]),
  ];
  const danger =
    `The website ${website.name} hands ${service} other paths than the file tells ${by} to. To follow the file, ` +
    `${settings.join(' and ')} in [${websiteTable(website.key).join('.')}] of the binding.`;
  return [{ consent: consentTo('ignore', `rewrite:${service}${path}`), danger }];
}
