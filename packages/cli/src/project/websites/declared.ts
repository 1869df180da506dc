// Shows the websites that a compose file declares for another proxy, and asks which domains they get (I11).
import { type Answer, answered, declined } from '@idunn/client';
import { servedNames, type WebsiteProposal, withOnly, withPorts, withSiteDomains } from '@idunn/init';
import type { ProposedWebsite } from '@idunn/schemas';
import { table } from '../../render/table.ts';
import type { ProjectOptions } from '../options.ts';
import type { Dialogue } from '../questions.ts';
import type { ChosenWebsites } from './chosen.ts';

/** No certificate authority issues a certificate for these names. */
const PRIVATE_NAME = /\.(?:localhost|local|test|internal|lan|home\.arpa)$|(?:^|\.)example\.(?:com|net|org)$/;

export async function confirmDeclared(
  dialogue: Dialogue,
  proposal: WebsiteProposal,
  options: ProjectOptions,
): Promise<Answer<ChosenWebsites>> {
  const names = [...new Set(proposal.websites.flatMap((website) => website.names))];
  if (names.length > 0) dialogue.say('The file declares:', ...table(proposal.websites.map(rowOf)));

  const { domain: typed = [] } = options;
  const domains = typed.filter((name) => !names.includes(name));
  const ordered = domains.length > 0 ? await withMainFirst(dialogue, proposal, domains) : answered(proposal.websites);
  if (!ordered.ok) return ordered;
  const kept = await grantedDomains(dialogue, names, options);
  if (!kept.ok) return kept;

  let websites = withOnly(ordered.value, kept.value);
  // Coolify's sites have no domains. An operator who gives the main one a domain probably wants one for the others too.
  const sites = Map.groupBy(websites, ({ site }) => site);
  for (const [site, [website]] of dialogue.isScript || domains.length === 0 ? [] : [...sites].slice(1)) {
    if (website === undefined || website.names.length > 0) continue;
    const read = (text: string) => (/^(?:[a-z\d-]+(?:\.[a-z\d-]+)+)?$/i.test(text) ? text.toLowerCase() : undefined);
    const name = await dialogue.ask(`Which domain does ${website.to} get? Enter gives it none: `, read);
    if (!name.ok) return name;
    if (name.value !== '') websites = withSiteDomains(websites, site, [name.value]);
  }
  return answered({ websites, domains, declared: ordered.value });
}

function rowOf(website: ProposedWebsite): readonly string[] {
  const { to, prefixes, passwordFor = [], allow } = website;
  const path = prefixes[0] ?? '';
  const addresses = website.names.length === 0 ? [path || '/'] : servedNames(website).map((name) => name + path);
  return [`  ${addresses.join(', ')}`, to, [...passwordFor, ...(allow ? [`only ${allow.join(' ')}`] : [])].join(', ')];
}

/**
 * The declared domains that the operator grants. `--yes` alone opens nothing to the internet, and a script that names
 * an address gets only that one.
 */
async function grantedDomains(
  dialogue: Dialogue,
  names: readonly string[],
  { domain, port, agreeToTerms }: ProjectOptions,
): Promise<Answer<readonly string[]>> {
  if (domain !== undefined || port !== undefined || names.length === 0) return answered(domain ?? []);
  if (dialogue.isScript) return answered(agreeToTerms === true ? names : []);
  const isUsual = names.every((name) => !PRIVATE_NAME.test(name));
  const agreed = await dialogue.confirm(
    'Serve these domains, with certificates? If not, each gets a local port.',
    isUsual,
  );
  return agreed.ok ? answered(agreed.value ? names : []) : agreed;
}

/** A domain that the file does not declare goes to the main website. If the file does not show that, a person must. */
async function withMainFirst(
  dialogue: Dialogue,
  { websites, isMainShown }: WebsiteProposal,
  domains: readonly string[],
): Promise<Answer<readonly ProposedWebsite[]>> {
  if (isMainShown) return answered(websites);
  const roots = [...Map.groupBy(websites, ({ site }) => site).values()].flatMap((site) => site.slice(0, 1));
  if (dialogue.isScript) {
    const flags = roots.map(({ to }) => `--website DOMAIN=${to}`).join(' ');
    const reason = `the file declares several websites, and --yes does not guess which one gets ${domains[0]}`;
    return declined('init-unrecognised', reason, `In place of --domain, name each: ${flags}`);
  }
  const labels = roots.map(({ to }) => to);
  const chosen = await dialogue.choose(`Which website gets ${domains.join(' and ')}?`, labels, { hasDefault: false });
  if (!chosen.ok) return chosen;
  const main = roots[chosen.value];
  return answered(withPorts(websites.toSorted((one, other) => Number(other === main) - Number(one === main))));
}
