// Chooses the websites of a new Compose project: those that the options name, that the file declares, or that it shows.
import { type Answer, answered, declined } from '@idunn/client';
import {
  appServices,
  portsOf,
  proposeWebsites,
  websiteCandidates,
  websitesNamed,
  withPorts,
  withProtections,
  withSiblings,
} from '@idunn/init';
import { type ProjectOptions, parseWebsite } from '../options.ts';
import type { Dialogue } from '../questions.ts';
import type { SurveyAnswer } from '../values.ts';
import type { ChosenWebsites } from './chosen.ts';
import { confirmDeclared } from './declared.ts';
import { type Resurvey, settleProxy } from './own-proxy.ts';

/** The container's name in a project that has only a Dockerfile. */
const APP = 'app';
const NONE: ChosenWebsites = { websites: [], domains: [] };

/** Whether an option was given that makes sense only for a website. */
const isWanted = ({ domain, port, containerPort, health, tcp }: ProjectOptions): boolean =>
  (domain ?? port ?? containerPort ?? health ?? tcp) !== undefined;

/**
 * Decides whether a lone Dockerfile is a website. By default the port comes from the image or the running container.
 * Without `EXPOSE` the user is asked, because the program may be a worker that has no port.
 */
export async function websiteOfDockerfile(
  dialogue: Dialogue,
  text: string,
  options: ProjectOptions,
): Promise<Answer<ChosenWebsites>> {
  if (options.website?.includes('none')) return answered(NONE);
  const isSure = isWanted(options) || options.website !== undefined || /^\s*EXPOSE\s/im.test(text);
  const serves = isSure
    ? answered(true)
    : await dialogue.confirm('The Dockerfile names no port. Is it a website?', true);
  if (!serves.ok || !serves.value) return serves.ok ? answered(NONE) : serves;
  const named = (options.website ?? [APP]).map(parseWebsite).map((one, at) => {
    const port = (at === 0 ? options.containerPort : undefined) ?? one.to.split(':')[1];
    return { ...one, to: port === undefined ? APP : `${APP}:${port}` };
  });
  return answered({ websites: websitesNamed(named), domains: options.domain ?? [] });
}

export async function chooseWebsites(
  dialogue: Dialogue,
  asRead: SurveyAnswer,
  options: ProjectOptions,
  resurvey: Resurvey,
): Promise<Answer<ChosenWebsites>> {
  const settled = await settleProxy(dialogue, asRead, options, resurvey);
  if (!settled.ok) return settled;
  const { survey, website } = settled.value;
  const typed = website === undefined ? options.website : [website];
  if (typed?.includes('none')) return answered(NONE);

  const proposal = proposeWebsites(survey, options.grant);
  dialogue.say(...proposal.notes.map((note) => `warning: ${note}`));
  if (typed === undefined && (options.containerPort ?? options.tcp) === undefined) {
    if (proposal.websites.length > 0) {
      const confirmed = await confirmDeclared(dialogue, proposal, options);
      if (!confirmed.ok) return confirmed;
      // A port has no name by which the router could tell sites apart, so it may need more protections.
      return answered({
        ...confirmed.value,
        websites: withProtections(confirmed.value.websites, survey, options.grant),
      });
    }
    // A template that asks for no domain gets no website: its ports are those of a game, a tunnel or a database.
    if (survey.template !== undefined && !isWanted(options)) return answered(NONE);
  }

  const shown = typed === undefined ? await askWebsite(dialogue, survey, options) : answered(typed);
  if (!shown.ok) return shown;
  const named = shown.value.map(parseWebsite).map((one, at) => {
    const to = destinationOf(survey, one.to, at === 0 ? options.containerPort : undefined);
    return { ...one, typed: one.to, to: to ?? '' };
  });
  const unknown = named.find(({ to }) => to === '');
  if (unknown !== undefined) return unclear(survey, `${unknown.typed} names no container and port of the project`);
  const websites = withPorts(websitesNamed(named));
  return answered({
    websites: options.tcp ? websites : withProtections(withSiblings(websites, survey), survey, options.grant),
    domains: options.domain ?? [],
  });
}

/** Completes `CONTAINER[:PORT]` with the port that the file declares or names. `undefined` if that is not possible. */
function destinationOf({ services, declared }: SurveyAnswer, typed: string, port?: number): string | undefined {
  const [service = '', typedPort] = typed.split(':');
  const route = declared?.routes.find((one) => one.service === service && !one.isPartial);
  const found = typedPort ?? port ?? route?.port ?? portsOf(services).find((one) => one.service === service)?.port;
  if (!services.some(({ name }) => name === service)) return undefined;
  if (found === undefined) return route === undefined ? undefined : service;
  return /^[1-9]\d*$/.test(String(found)) ? `${service}:${found}` : undefined;
}

function unclear({ services }: SurveyAnswer, reason: string): Answer<never> {
  const remedy = `Add --website CONTAINER:PORT. The containers are ${services.map(({ name }) => name).join(', ')}.`;
  return declined('init-unrecognised', reason, remedy);
}

/** Finds the website of a file that declares none. The list is empty if the project gets no website. */
async function askWebsite(
  dialogue: Dialogue,
  survey: SurveyAnswer,
  options: ProjectOptions,
): Promise<Answer<readonly string[]>> {
  const { containerPort, tcp = false } = options;
  const matching = portsOf(survey.services).filter(({ port }) => port === containerPort);
  const { choices, isShown } =
    containerPort === undefined ? websiteCandidates(survey, tcp) : { choices: matching, isShown: matching.length < 2 };
  const names = choices.map(({ service, port }) => `${service}:${port}`);
  const [first, second] = names;
  if (first === undefined) return isWanted(options) ? askUnnamedPort(dialogue, survey, options) : answered([]);
  if (isShown && second === undefined) return answered([first]);

  if (dialogue.isScript && !isShown) {
    const reason = `the compose file does not show which container is the website, and --yes does not guess`;
    const flags = [...names, 'none'].map((name) => `--website ${name}`).join(', ');
    return declined('init-unrecognised', reason, `Add one of ${flags}. For several websites, repeat --website.`);
  }
  if (dialogue.isScript) dialogue.say(`Taking ${first} as the website. --website ${second} takes that one.`);
  const labels = choices.map(({ published }, at) => names[at] + (published ? `, published on ${published.port}` : ''));
  const all = isWanted(options) ? labels : [...labels, 'none'];
  const chosen = await dialogue.choose('Which port is the website?', all, { hasDefault: isShown });
  return chosen.ok ? answered(names.slice(chosen.value, chosen.value + 1)) : chosen;
}

async function askUnnamedPort(
  dialogue: Dialogue,
  survey: SurveyAnswer,
  { containerPort }: ProjectOptions,
): Promise<Answer<readonly string[]>> {
  const [only, ...others] = appServices(survey.services);
  const found = only !== undefined && others.length === 0 ? destinationOf(survey, only, containerPort) : undefined;
  if (found !== undefined) return answered([found]);
  if (dialogue.isScript)
    return unclear(survey, 'the compose file does not show which container and port is the website');
  return dialogue.ask(`Which container and port is the website, such as ${only ?? 'web'}:3000? `, (typed) => {
    const to = destinationOf(survey, typed, containerPort);
    return to === undefined ? undefined : [to];
  });
}
