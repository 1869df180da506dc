// Writes a new project's websites into its binding, and says what they have become.
import { type Answer, answered, type DeepReadonly, type ProjectSettings } from '@idunn/client';
import { LOGINS_KEPT } from '@idunn/client/steps';
import { needsProtection, portsOf } from '@idunn/init';
import type { ProposedWebsite } from '@idunn/schemas';
import { valueOf } from '../../secrets/secret.ts';
import { type ProjectOptions, settingOfTags } from '../options.ts';
import { withTerms } from '../settings.ts';
import { oldAddress } from '../take-over.ts';
import type { Interview, SurveyAnswer } from '../values.ts';
import type { ChosenWebsites } from './chosen.ts';
import { renderWebsites } from './render.ts';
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
  const { domain: _, ...forFirst } = options;
  const placed = chosen.websites.map((website, at) => {
    const named = { name: website.to, choice: ports.find(({ service, port }) => `${service}:${port}` === website.to) };
    const hasDomain = website.names.length > 0 || (at === 0 && chosen.domains.length > 0);
    const own = { ...(at === 0 && forFirst), ...(hasDomain && { domain: website.names }) };
    // An operator who declines the declared domains is promised a local port, even if the file publishes it.
    const isLocal = dialogue.isScript || (chosen.declared?.[at]?.names.length ?? 0) > 0;
    return {
      website,
      route: { ...routeOf(named, own, isLocal), ...oldAddress(survey.oldProject, named, own) },
    };
  });
  const [first] = placed;
  const avoid = [
    ...ports.flatMap(({ published }) => published?.port ?? []),
    // A website that uses the machine's network occupies its own port there, so the route must avoid that port.
    ...chosen.websites.flatMap(({ to }) => to.split(':').slice(1).map(Number)),
  ];
  const websites = placed.map(({ website, route: { host, port, mayMove } }) => ({
    ...website,
    ...(host !== undefined && { listen: { host, port, mayMove } }),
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
  if (settings.ok && first !== undefined && first.route.protocol !== 'tcp') dialogue.say(LOGINS_KEPT);
  return settings;
}

const needsSettings = (website: ProposedWebsite, at: number): boolean =>
  at > 0 || website.names.length + website.prefixes.length > 0 || needsProtection(website);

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
