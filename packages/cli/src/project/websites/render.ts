// Says what a new project's websites have become, and which commands are left to run.
import type { DeepReadonly, ProjectSettings } from '@idunn/client';
import { domainCommands } from '@idunn/init';
import type { ProposedWebsite } from '@idunn/schemas';
import { renderWebsite } from '../render.ts';
import type { ChosenWebsites } from './chosen.ts';

/** `settings` lists the websites in the order of `chosen`. */
export function renderWebsites(
  settings: DeepReadonly<ProjectSettings>,
  { websites, domains, declared = [] }: ChosenWebsites,
  wantedPort: number | undefined,
): string[] {
  const { target, websites: bound = [] } = settings;
  const nameAt = (at: number): string => bound[at]?.name ?? websites[at]?.to ?? '';
  /** The domain of `--domain` is added later, to the first website and its paths. */
  const getsDomain = ({ site, names }: ProposedWebsite): boolean =>
    domains.length > 0 && site === websites[0]?.site && names.length === 0;

  const further = websites.flatMap((website, at) => {
    const url = getsDomain(website) ? `https://${domains[0]}${website.prefixes[0] ?? ''}` : bound[at]?.url;
    const reach = /\/\/(?:0\.0\.0\.0|\[::\]):/.test(url ?? '') ? ', which is a public port' : '';
    return at === 0 ? [] : `The website ${nameAt(at)} is ${website.to}, at ${url}${reach}.`;
  });
  const commands = declared.flatMap((asDeclared, at) => {
    const website = websites[at];
    if (website === undefined || website.names.length > 0 || getsDomain(website)) return [];
    // A path follows the domain of its site, so it needs no command of its own.
    const follows = declared.some(({ site, prefixes }) => site === website.site && prefixes.length === 0);
    if (follows && website.prefixes.length > 0) return [];
    const hasPlaceholder = asDeclared.names.length === 0 && at > 0;
    return domainCommands(target, hasPlaceholder ? { ...asDeclared, names: ['NAME'] } : asDeclared, nameAt(at));
  });
  const [summary = '', ...advice] = renderWebsite(settings, domains, wantedPort);
  const hasFirstCommand = commands.length > 0 && declared[0]?.names.length !== 0;
  return [
    summary,
    ...further,
    ...(hasFirstCommand ? [] : advice),
    ...(commands.length > 0 ? ['For visitors, add the domains:', ...commands.map((command) => `  ${command}`)] : []),
    ...websites.flatMap((website, at) => renderProtection(target, website, nameAt(at))),
  ];
}

function renderProtection(target: string, { allow, passwordFor }: ProposedWebsite, name: string): string[] {
  const addresses = allow ? [`As the file says, only ${allow.join(', ')} may open ${name}.`] : [];
  if (passwordFor === undefined) return addresses;
  return [
    ...addresses,
    `The file protects ${name} with ${passwordFor.join(' and ')}. Idunn’s router asks for its own password instead.`,
    `Nobody can open it until you set that: idunn password set ${target} --website ${name}`,
  ];
}
