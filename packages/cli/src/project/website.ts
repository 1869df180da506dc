// Chooses which container of a Compose project is its website, and the address at which visitors reach it.
import { type Answer, answered, type ChangeProjectRequest, declined } from '@idunn/client';
import { appServices, portsOf, type WebsiteChoice, websiteChoices } from '@idunn/init';
import type { ProjectOptions } from './options.ts';
import type { Dialogue } from './questions.ts';
import type { SurveyAnswer } from './values.ts';

export interface Website {
  /** The website's name, as the binding spells it. */
  readonly name: string;
  readonly choice: WebsiteChoice | undefined;
}

/** The container's name in a project that has only a Dockerfile. */
const APP = 'app';

/** Whether an option was given that makes sense only for a website. */
const isWanted = ({ domain, port, containerPort, health, tcp }: ProjectOptions): boolean =>
  (domain ?? port ?? containerPort ?? health ?? tcp) !== undefined;

const ofChoice = (choice: WebsiteChoice): Website => ({ name: `${choice.service}:${choice.port}`, choice });

/**
 * Decides whether a lone Dockerfile is a website. By default the port comes from the image or the running container.
 * Without `EXPOSE` the user is asked, because the program may be a worker that has no port.
 */
export async function websiteOfDockerfile(
  dialogue: Dialogue,
  text: string,
  options: ProjectOptions,
): Promise<Answer<Website | null>> {
  if (options.website === 'none') return answered(null);
  const port = options.containerPort ?? options.website?.split(':')[1];
  const isSure = isWanted(options) || options.website !== undefined || /^\s*EXPOSE\s/im.test(text);
  const serves = isSure
    ? answered(true)
    : await dialogue.confirm('The Dockerfile names no port. Is it a website?', true);
  if (!serves.ok) return serves;
  return answered(serves.value ? { name: port === undefined ? APP : `${APP}:${port}`, choice: undefined } : null);
}

export async function chooseWebsite(
  dialogue: Dialogue,
  { services, template }: SurveyAnswer,
  options: ProjectOptions,
): Promise<Answer<Website | null>> {
  const { website, containerPort, tcp = false } = options;
  if (website === 'none') return answered(null);
  if (template !== undefined && containerPort === undefined) {
    const declared = template.websites.filter((name) => [undefined, name, name.split(':')[0]].includes(website));
    const chosen = declared.length > 1 ? await dialogue.choose('Which is the website?', declared) : answered(0);
    if (!chosen.ok) return chosen;
    const name = declared[chosen.value];
    if (name !== undefined) return answered({ name, choice: undefined });
    // A template that asks for no domain gets no website: its ports are those of a game, a tunnel or a database.
    if (website === undefined && !isWanted(options)) return answered(null);
  }

  const ports = portsOf(services);
  const parseWebsite = (typed: string): Website | undefined => {
    const [service, port = containerPort ?? ports.find((one) => one.service === service)?.port] = typed.split(':');
    if (!services.some(({ name }) => name === service) || !/^[1-9]\d*$/.test(String(port))) return undefined;
    return {
      name: `${service}:${port}`,
      choice: ports.find((one) => one.service === service && one.port === Number(port)),
    };
  };
  const unclear = (reason: string): Answer<never> => {
    const remedy = `Add --website CONTAINER:PORT. The containers are ${services.map(({ name }) => name).join(', ')}.`;
    return declined('init-unrecognised', reason, remedy);
  };

  if (website !== undefined) {
    const found = parseWebsite(website);
    return found === undefined ? unclear(`${website} names no container and port of the project`) : answered(found);
  }

  const choices =
    containerPort === undefined ? websiteChoices(services, tcp) : ports.filter(({ port }) => port === containerPort);
  const [first, second] = choices;
  if (first === undefined) {
    if (!isWanted(options)) return answered(null);
    const [only, ...others] = appServices(services);
    const found = only !== undefined && others.length === 0 ? parseWebsite(only) : undefined;
    if (found !== undefined) return answered(found);
    if (dialogue.isScript) return unclear('the compose file does not show which container and port is the website');
    return dialogue.ask(`Which container and port is the website, such as ${only ?? 'web'}:3000? `, parseWebsite);
  }

  if (first.isProxy && !isWanted(options)) {
    dialogue.say(
      `${first.service} takes the ports 80 and 443. Only behind Idunn’s router are its requests replayed and watched.`,
    );
    const isBehind = await dialogue.confirm('Put its HTTP port behind the router?', true);
    return isBehind.ok ? answered(isBehind.value ? ofChoice(first) : null) : isBehind;
  }
  if (first.isProxy && options.domain !== undefined) {
    dialogue.say(
      `${first.service} takes the ports 80 and 443. With a domain, Idunn’s router takes them and gets the certificate.`,
    );
    const isBehind = await dialogue.confirm(`Send its requests to ${first.service}:${first.port} as plain HTTP?`, true);
    if (!isBehind.ok) return isBehind;
    const remedy = `To let ${first.service} keep both ports, leave --domain out.`;
    if (!isBehind.value) return declined('init-not-written', 'nothing was deployed', remedy);
  }

  if (second === undefined) return answered(ofChoice(first));
  const labels = choices.map(
    (one) => ofChoice(one).name + (one.published ? `, published on ${one.published.port}` : ''),
  );
  if (dialogue.isScript)
    dialogue.say(`Taking ${ofChoice(first).name} as the website. --website ${ofChoice(second).name} takes that one.`);
  const chosen = await dialogue.choose('Which port is the website?', isWanted(options) ? labels : [...labels, 'none']);
  if (!chosen.ok) return chosen;
  const choice = choices[chosen.value];
  return answered(choice === undefined ? null : ofChoice(choice));
}

/**
 * Chooses the route's address, by default the one at which the compose file publishes the website. For a script the
 * default is loopback, because nobody would see a warning there.
 */
export function routeOf(
  { choice }: Website,
  { port, domain, tcp }: ProjectOptions,
  isScript: boolean,
): NonNullable<ChangeProjectRequest['route']> {
  const protocol = tcp === true ? 'tcp' : 'http';
  // A domain moves the route to 443.
  if (domain !== undefined) return { protocol };
  const published = choice?.published ?? undefined;
  const host = isScript || published === undefined ? '127.0.0.1' : published.host;
  return port === undefined
    ? { protocol, host, mayMove: true, ...(published && { port: published.port }) }
    : { protocol, host, port };
}
