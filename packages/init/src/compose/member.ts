// One service of Idunn's from a service of a compose file and the tasks beside it, without its variables.

import { dockerfilesOf } from '../declared/dockerfile.ts';
import { isPlainCheck, pathOf } from '../declared/index.ts';
import type { Facts } from '../facts.ts';
import { ANY_ANSWER } from '../guess/health.ts';
import { declaredFact, type Proposal, type ProposedHealth, suspicion, type Wishes } from '../model.ts';
import { isWithin } from '../paths.ts';
import { volumeStores } from '../write/image.ts';
import { gap, holdsData } from './gaps.ts';
import type { ComposeValue } from './interpolate.ts';
import {
  isFront,
  isPublic,
  isUsed,
  mentionsOf,
  portsOf,
  releaseAmong,
  runsOnce,
  showsHttp,
  speaksHttp,
} from './roles.ts';
import { HIDDEN, publicValue, publicWords, wholeCommand } from './secrets.ts';
import type { ComposeService } from './service.ts';

export type ComposeMember = Readonly<ReturnType<typeof memberOf>>;

const IN_IMAGE = { artifact: '', path: null, interpreter: null };

export const idOf = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(0, 63)
    .replaceAll(/^-|-$/g, '');

export function memberOf(
  service: ComposeService,
  tasks: readonly ComposeService[],
  services: readonly ComposeService[],
  facts: Facts,
  app: string,
  isApp: boolean,
) {
  const { build, name } = service;
  const args = new Map([...(build?.args ?? [])].map(([key, value]) => [key, publicValue(key, value)]));
  const dockerfile =
    build &&
    dockerfilesOf(facts, { file: '', start: service.command?.[0]?.shown, build: { ...build, args } }).find(
      ({ path }) => path === build.dockerfile,
    );
  const callers = isApp ? [] : services.filter((one) => one !== service);
  const release = releaseAmong(tasks, services);
  // A task gets the variables of its service, so what only a task had goes there too, unless its command can carry it.
  const further = tasks
    .flatMap(({ environment }) => [...environment])
    .filter(([key, value]) => !isPlain(key, value, services));
  const port = portsOf(service, callers, isApp || isUsed(service, services))[0] ?? dockerfile?.image?.ports[0]?.value;
  return {
    service,
    tasks,
    isUsed: isApp || isUsed(service, services),
    isPortNamed: portsOf(service, services).some((one) => one === port),
    isHttp: showsHttp(service, port, services),
    /** The proxy through which alone visitors reached the app. */
    front: isApp && !isPublic(service) ? services.find(isFront) : undefined,
    release,
    workers: tasks.filter((one) => one !== release && !runsOnce(one, services)),
    target: isApp ? app : idOf(`${app}-${name}`),
    partOf: isApp ? undefined : app,
    dockerfile,
    environment: new Map([...further, ...service.environment]) as ComposeService['environment'],
    port,
    isContainer: true as boolean,
    /** `null`: it reaches all. */
    networks: 'network_mode' in service.written ? null : [service, ...tasks].flatMap(({ networks }) => networks),
  };
}

export const waitsFor = ({ service, tasks }: ComposeMember, { name }: ComposeService): boolean =>
  [service, ...tasks].some(({ dependsOn }) => dependsOn.has(name));

export const isNear = ({ networks }: ComposeMember, other: Pick<ComposeMember, 'networks'>): boolean =>
  networks?.some((one) => other.networks?.includes(one) ?? true) ?? true;

const isPlain = (name: string, value: ComposeValue, services: readonly ComposeService[]): boolean =>
  publicValue(name, value) !== null &&
  (!/DB|DATABASE|SQL|POSTGRES|REDIS/i.test(name) || /^(?:true|false|yes|no|on|off)$/i.test(value.text)) &&
  !services.some((one) => mentionsOf(one, new Map([[name, value]])).length > 0);

/** `wishes` are given for the app. */
export function proposalOf(member: ComposeMember, facts: Facts, file: string, wishes: Wishes | null): Proposal {
  const { service, tasks, target, dockerfile, port = wishes && dockerfile ? 8_080 : undefined } = member;
  const isServed = wishes !== null || (member.isHttp && isPublic(service));
  const route = isServed && speaksHttp(port) && !wishes?.tcp ? 'http' : isServed || port !== undefined ? 'tcp' : null;
  const mounted = [service, ...tasks].flatMap(({ mounts }) =>
    mounts.filter((one) => holdsData(one, facts)).map((one) => one.target),
  );
  const all = [...new Set([...mounted, ...(dockerfile?.image?.volumes ?? []).map(({ value }) => value)])];
  const volumes = all.filter((one) => !all.some((outer) => outer !== one && isWithin(one, outer)));
  const [entrypoint, args] = [publicWords(service.entrypoint), publicWords(service.command)];
  const check = service.healthcheck ?? [];
  const [whole, line] = [wholeCommand(check), publicWords(check).join(' ')];
  const argv = whole[0] || service.healthcheck === null ? whole : dockerfile?.image?.healthcheck?.argv;
  const isPath = !line.includes(HIDDEN) && isPlainCheck(line);
  const path = route === 'http' ? (wishes?.health ?? pathOf(isPath ? line : '')) : undefined;
  const usual: ProposedHealth =
    route === 'http' ? { kind: 'http', path: '/', status: ANY_ANSWER } : { kind: route ?? 'process' };
  const own: ProposedHealth | undefined =
    argv?.[0] && !wishes?.health
      ? { kind: 'command', argv, protocol: route ?? 'tcp' }
      : path
        ? { kind: 'http', path }
        : undefined;
  const source = dockerfile?.path ?? service.image?.shown;
  const place = port === undefined ? 'its image’s port' : `port ${port}`;
  const name = `${service.name} becomes ${target}`;
  const unsure = [
    route !== null && !member.isPortNamed && `${file} names no port for it`,
    route === 'http' && !member.isHttp && !wishes?.health && 'nothing shows that it speaks HTTP; if not, use --tcp',
    member.front && `${member.front.name} stood before it`,
  ].find(Boolean);
  return {
    kind: 'dockerfile',
    name: target,
    target,
    steps: [],
    artifacts: [],
    several: null,
    brought: null,
    processes: [],
    schema: `${target}/1`,
    capabilities: [],
    variables: [],
    open: [],
    singleProcess: false,
    service: IN_IMAGE,
    image: {
      dockerfile: dockerfile?.path ?? '',
      context: dockerfile?.context ?? '',
      ...(dockerfile?.stage && { stage: dockerfile.stage }),
      args: Object.fromEntries(dockerfile?.args ?? []),
      // An empty entrypoint takes the image's away.
      ...(service.entrypoint &&
        entrypoint.length + args.length > 0 && { entrypoint: entrypoint[0] ? entrypoint : args }),
      port: port ?? 0,
      needsRoot: true,
      registries: dockerfile?.registries ?? [],
    },
    args: service.entrypoint && !entrypoint[0] ? [] : args,
    health: own ?? usual,
    stores: volumeStores(volumes),
    wiring: {
      partOf: member.partOf,
      route,
      ...(dockerfile === undefined && {
        ready: service.image,
        checksItself: own === undefined && service.healthcheck === undefined,
      }),
      ...(dockerfile && member.partOf && { recipe: idOf(`part-${service.name}`) }),
    },
    guesses: [
      (unsure ? suspicion : declaredFact)(
        `${name}, from ${source}, ${route === null ? 'without a port' : `with ${route.toUpperCase()} on ${place}`}`,
        unsure || `${file} has it`,
      ),
      ...volumes.map((mount) => declaredFact(`all that ${target} writes to ${mount} is kept`, `${file} names it`)),
    ],
    doubts: dockerfile?.obstacle ? [gap(`${service.name}: ${dockerfile.obstacle}`, 'Correct that first.', true)] : [],
  };
}

/** Gives a container's workers and release command their words and their own variables, as Compose would. */
export function withTasks(proposal: Proposal, member: ComposeMember, isOwn: boolean, hasDatabase: boolean): Proposal {
  const { service, tasks, workers, release, environment, isContainer } = member;
  const doubts = [...proposal.doubts];
  const taskOf = (task: ComposeService) => {
    const differing = [...task.environment].filter(([name, value]) => environment.get(name)?.text !== value.text);
    const words = [...publicWords(task.entrypoint), ...publicWords(task.command)];
    // Nothing can stand before an entrypoint that only the image knows.
    const usesEntrypoint = task.entrypoint === undefined;
    const isProgram =
      !usesEntrypoint || member.dockerfile?.image?.entrypoint === null || /^(?:(?:ba)?sh|\/|\.\/)/.test(words[0] ?? '');
    const given = isContainer && isProgram ? differing.filter(([name, value]) => isPlain(name, value, [service])) : [];
    const lost = differing.filter((one) => !given.includes(one)).map(([name]) => name);
    const what = `${task.name} gets the variables of ${service.name}, and not its own ${lost.join(', ')}`;
    if (lost.length > 0) doubts.push(gap(what, 'Set them in its command in the recipe.', true));
    const lead = given.length === 0 ? [] : ['env', ...given.map(([name, { text }]) => `${name}=${text}`)];
    return { program: IN_IMAGE, args: [...lead, ...words], usesEntrypoint };
  };
  const processes = workers.map((task) => ({ id: idOf(task.name).replace(/^main$/, 'main-process'), ...taskOf(task) }));
  // A release command is tried on a copy of the state, so it needs one.
  const isReleased = isOwn || hasDatabase || proposal.stores.length > 0;
  const releaseCommand = release && isReleased ? taskOf(release) : undefined;
  const lent = [...new Set(tasks.flatMap((task) => [...task.environment.keys()]))].filter(
    (name) => !service.environment.has(name) && environment.get(name)?.text,
  );
  const what = `${service.name} also gets ${lent.join(', ')}, which only its workers had`;
  if (lent.length > 0) doubts.push(gap(what, 'They share their variables. See that this does no harm.'));
  if (isOwn) {
    // The app's own proposal has decided which of them can run.
    const same = (id: string) => (isContainer ? processes.find((one) => one.id === id) : undefined);
    const released = isContainer && proposal.releaseCommand && releaseCommand;
    return {
      ...proposal,
      doubts,
      processes: proposal.processes.map((one) => same(one.id) ?? one),
      ...(released && { releaseCommand: released }),
    };
  }
  for (const { name } of tasks.filter((one) => (one !== release || !isReleased) && !workers.includes(one)))
    doubts.push(
      gap(
        `${name} runs once, and is not translated`,
        'Put it into [release_command] or before the start, or use idunn exec.',
        true,
      ),
    );
  const guesses = [...workers, (isReleased && release) || []]
    .flat()
    .map((task) =>
      declaredFact(
        `${task.name} becomes ${task === release ? 'the release command' : 'a worker'} of ${member.target}`,
        `it has the image of ${service.name}`,
      ),
    );
  return {
    ...proposal,
    processes,
    ...(releaseCommand && { releaseCommand }),
    doubts,
    guesses: [...proposal.guesses, ...guesses],
  };
}
