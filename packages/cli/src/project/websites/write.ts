// Writes a new project's websites into its binding, and says what they have become.
import { type Answer, answered, type DeepReadonly, type ProjectSettings } from '@idunn/client';
import { domainCommands, portsOf } from '@idunn/init';
import type { ProposedWebsite } from '@idunn/schemas';
import { valueOf } from '../../secrets/secret.ts';
import { type ProjectOptions, settingOfTags } from '../options.ts';
import { renderWebsite } from '../render.ts';
import { withTerms } from '../settings.ts';
import { oldAddress } from '../take-over.ts';
import type { Interview, SurveyAnswer } from '../values.ts';
import type { ChosenWebsites } from './choose.ts';
import { routeOf } from './route.ts';

type Settings = DeepReadonly<ProjectSettings>;

const DEFAULT_USER = 'guest';

export async function writeWebsites(
  { context, target, dialogue }: Interview,
  survey: SurveyAnswer,
  chosen: ChosenWebsites,
  options: ProjectOptions,
): Promise<Answer<Settings>> {
  const ports = portsOf(survey.services);
  const placed = chosen.websites.map((website, at) => {
    const named = { name: website.to, choice: ports.find(({ service, port }) => `${service}:${port}` === website.to) };
    const hasDomain = website.names.length > 0 || (at === 0 && chosen.domains.length > 0);
    const own = { ...(at === 0 && options), ...(hasDomain && { domain: website.names }) };
    if (!hasDomain) delete own.domain;
    return {
      website,
      route: { ...routeOf(named, own, dialogue.isScript), ...oldAddress(survey.oldProject, named, own) },
    };
  });
  const [first] = placed;
  const avoid = [
    ...ports.flatMap(({ published }) => published?.port ?? []),
    // A website that uses the machine's network occupies its own port there, so the route must avoid that port.
    ...chosen.websites.flatMap(({ to }) => to.split(':').slice(1).map(Number)),
  ];
  const websites = placed.map(({ website, route: { host, port } }) => ({
    ...website,
    ...(host !== undefined && { listen: { host, port } }),
  }));
  const { health } = options;
  const request = {
    ...(first && {
      website: first.website.to,
      route: { ...first.route, avoid },
      ...(health !== undefined && { health }),
    }),
    ...(chosen.websites.some(needsSettings) && { websites }),
    ...settingOfTags(options),
    grants: [...(options.allowRoot ? ['root'] : []), ...(options.grant ?? [])],
  };
  const settings = await withTerms(context, options, (agreed) =>
    context.client.changeProject(target, { ...request, ...agreed }),
  );
  if (settings.ok) dialogue.say(...renderWebsites(settings.value, chosen, first?.route.port));
  return settings;
}

const needsSettings = ({ names, prefixes, allow, passwordFor }: ProposedWebsite, at: number): boolean =>
  at > 0 || names.length + prefixes.length > 0 || (allow ?? passwordFor) !== undefined;

function renderWebsites(settings: Settings, chosen: ChosenWebsites, wantedPort: number | undefined): string[] {
  const { target, websites: bound = [] } = settings;
  const [domain] = chosen.domains;
  const further = chosen.websites.slice(1).map(({ to, site, prefixes, names }, at) => {
    const follows = domain !== undefined && site === chosen.websites[0]?.site && names.length === 0;
    return `The website ${bound[at + 1]?.name} is ${to}, at ${follows ? `https://${domain}${prefixes[0]}` : bound[at + 1]?.url}.`;
  });
  // A path follows the domain of its site, so it needs no command of its own.
  const roots = (chosen.declared ?? []).filter((one) => one.prefixes.length === 0).map(({ site }) => site);
  const commands = (chosen.declared ?? []).flatMap((one, at) => {
    const hasDomain = chosen.websites[at]?.names.length !== 0 || (at === 0 && domain !== undefined);
    if (hasDomain || (one.prefixes.length > 0 && roots.includes(one.site))) return [];
    const named = one.names.length === 0 && at > 0 ? { ...one, names: ['NAME'] } : one;
    return domainCommands(target, named, bound[at]?.name ?? one.to);
  });
  const [summary = '', ...advice] = renderWebsite(settings, chosen.domains, wantedPort);
  const isAdvised = chosen.declared?.[0]?.names.length && commands.length > 0;
  return [
    summary,
    ...further,
    ...(isAdvised ? [] : advice),
    ...(commands.length > 0 ? ['To give them their domains:', ...commands.map((command) => `  ${command}`)] : []),
    ...chosen.websites.flatMap((website, at) => renderProtection(target, website, bound[at]?.name ?? website.to)),
  ];
}

function renderProtection(target: string, { allow, passwordFor }: ProposedWebsite, name: string): string[] {
  return [
    ...(allow ? [`As the file’s labels say, only ${allow.join(', ')} may open ${name}.`] : []),
    ...(passwordFor
      ? [
          `The file protects ${name} with ${passwordFor.join(' and ')}. Idunn’s router asks for a password of its own instead.`,
          `Nobody can open it until you set that: idunn password set ${target} --website ${name}`,
        ]
      : []),
  ];
}

/** Lets a person set the password of each website that has got an unknown one. */
export async function askPasswords(
  { context, target, dialogue }: Interview,
  websites: readonly ProposedWebsite[],
  { websites: bound = [] }: Settings,
): Promise<Answer<unknown>> {
  for (const [at, { name: website }] of dialogue.isScript ? [] : bound.entries()) {
    if (websites[at]?.passwordFor === undefined) continue;
    const now = await dialogue.confirm(`Set the password of ${website} now, for the user ${DEFAULT_USER}?`, true);
    if (!now.ok) return now;
    if (!now.value) continue;
    const typed = await valueOf(context.environment, 'the password', {});
    const login = typed.ok && { user: DEFAULT_USER, password: typed.value.toString() };
    const saved = login ? await context.client.setPassword(target, { login, website, deploys: false }) : typed;
    // The website stays closed, so a mistyped password is no reason to lose the other answers.
    if (!saved.ok) dialogue.say(`No password was set: ${saved.refusal.reason}`);
  }
  return answered(null);
}
