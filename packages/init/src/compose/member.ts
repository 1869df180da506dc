// Turns a compose service and its tasks into one Idunn service, called a member. variables.ts adds its variables.

import { isSetting } from '@idunn/schemas/variable-names';
import { describeService } from '../declared/compose.ts';
import { dockerfilesOf } from '../declared/dockerfile.ts';
import { IN_IMAGE, proposeContainer } from '../dockerfile/container.ts';
import { namedPort } from '../dockerfile/port.ts';
import type { Facts } from '../facts.ts';
import { isShellName } from '../guess/started.ts';
import { declaredFact, NO_WISHES, type Proposal, suspicion, type Wishes } from '../model.ts';
import { idOf, processIdOf } from '../names.ts';
import { gap, leftOut } from './gaps.ts';
import type { ComposeValue } from './interpolate.ts';
import type { ComposeProject } from './load.ts';
import {
  isPermanent,
  isPublic,
  mentionsOf,
  portsOf,
  releaseAmong,
  runsOnce,
  showsHttp,
  speaksHttp,
  usualPortOf,
} from './roles.ts';
import { publicValue, publicWords } from './secrets.ts';
import type { ComposeService } from './service.ts';

export type ComposeMember = Readonly<ReturnType<typeof memberOf>>;

export function memberOf(
  [service, ...tasks]: readonly [ComposeService, ...ComposeService[]],
  project: ComposeProject,
  facts: Facts,
  app: string,
  isApp: boolean,
) {
  const { services, files } = project;
  const described = describeService(files.at(-1) ?? '', project, [service, ...tasks], facts);
  // A service other than the app serves one port: the one that the other services call.
  const run = isApp ? described : { ...described, ports: portsOf(service, services).slice(0, 1) };
  const dockerfile = run.build && dockerfilesOf(facts, run).find(({ path }) => path === run.build?.dockerfile);
  // A task gets the variables of its service. A variable that only the task had is therefore added to the service,
  // unless it can be written into the task's command.
  const taskVariables = tasks
    .flatMap(({ environment }) => [...environment])
    .filter(([key, value]) => !canInline(key, value, services));
  const port = namedPort(run, dockerfile?.image ?? null)?.value ?? usualPortOf(service);
  return {
    service,
    tasks,
    run,
    isHttp: showsHttp(service, port, services),
    release: releaseAmong(tasks, services),
    workers: tasks.filter((one) => !runsOnce(one, services)),
    target: isApp ? app : idOf(`${app}-${service.name}`),
    partOf: isApp ? undefined : app,
    dockerfile,
    environment: new Map([...taskVariables, ...service.environment]) as ComposeService['environment'],
    port,
    isContainer: true as boolean,
    /** The networks that the member is on. `null` means that it reaches every service. */
    networks: 'network_mode' in service.written ? null : [service, ...tasks].flatMap(({ networks }) => networks),
  };
}

export const waitsFor = ({ service, tasks }: ComposeMember, { name }: ComposeService): boolean =>
  [service, ...tasks].some(({ dependsOn }) => dependsOn.has(name));

/** Whether the two services share a network. */
export const isNear = ({ networks }: ComposeMember, other: Pick<ComposeMember, 'networks'>): boolean =>
  networks?.some((one) => other.networks?.includes(one) ?? true) ?? true;

/** Whether a variable may be written into a command: it is public, and leads to no database or service. */
const canInline = (name: string, value: ComposeValue, services: readonly ComposeService[]): boolean =>
  publicValue(name, value) !== null &&
  (!/DB|DATABASE|SQL|POSTGRES|REDIS/i.test(name) ||
    (isSetting(name, value.text) && Number.isNaN(Number(value.text)))) &&
  !services.some((one) => mentionsOf(one, new Map([[name, value]])).length > 0);

/** Proposes a member's service. `wishes` apply only to the app, not to its parts. */
export function proposalOf(member: ComposeMember, facts: Facts, wishes: Wishes): Proposal {
  const { service, target, run, dockerfile, port, partOf, isHttp } = member;
  const given = partOf === undefined ? wishes : NO_WISHES;
  const isServed = partOf === undefined || (isHttp && isPublic(service));
  const route = isServed && speaksHttp(port) && !given.tcp ? 'http' : isServed || port !== undefined ? 'tcp' : null;
  const container = proposeContainer(facts, { ...given, tcp: route !== 'http' }, target, run, dockerfile);
  const { image, health, guesses, doubts } = container;

  const place = port === undefined ? 'its image’s port' : `port ${port}`;
  const served = route === null ? 'without a port' : `with ${route.toUpperCase()} on ${place}`;
  const uncertainty = [
    route !== null && !run.ports?.length && `${run.file} names no port for it`,
    route === 'http' && !isHttp && !given.health && 'nothing shows that it speaks HTTP; if not, use --tcp',
    route === null && !isPermanent(service) && MAY_END,
  ].find(Boolean);
  const what = `${service.name} becomes ${target}, from ${dockerfile?.path ?? service.image?.shown}, ${served}`;
  const faults = dockerfile?.obstacle
    ? [gap(`${service.name}: ${dockerfile.obstacle}`, 'Correct that first.', true)]
    : [];

  return {
    ...container,
    ...(image && dockerfile === undefined && { image: { ...image, port: port ?? 0 } }),
    health: route === null && health.kind === 'tcp' ? { kind: 'process' } : health,
    wiring: {
      partOf,
      route,
      ...(!dockerfile && { ready: service.image, checksItself: !given.health && service.healthcheck === undefined }),
      ...(dockerfile && partOf && { recipe: idOf(`part-${service.name}`) }),
    },
    guesses: [uncertainty ? suspicion(what, uncertainty) : declaredFact(what, `${run.file} has it`), ...guesses],
    doubts: [...faults, ...(partOf === undefined ? doubts : [])],
  };
}

const SHARED = 'A service, its workers and its release command share their variables. See that this does no harm.';
const MAY_END = 'it has no restart policy; if it is a tool that exits, make it a [release_command] or a [[job]]';

/** Adds a container's workers and release command, each with the command and variables that Compose gives it. */
export function withTasks(proposal: Proposal, member: ComposeMember, hasState: boolean): Proposal {
  const { service, tasks, workers, release, environment, isContainer } = member;
  const doubts = [...proposal.doubts];
  const shared = [...environment.keys()].filter((name) => [service, ...tasks].some((one) => one.environment.has(name)));

  const translateTask = (task: ComposeService) => {
    const differing = [...task.environment].filter(([name, value]) => environment.get(name)?.text !== value.text);
    const words = [...publicWords(task.entrypoint), ...publicWords(task.command)];
    // The task's variables are passed by a leading `env`, which cannot go before the image's own entrypoint.
    const usesEntrypoint = task.entrypoint === undefined;
    const [first = ''] = words;
    const isProgram =
      !usesEntrypoint || member.dockerfile?.image?.entrypoint === null || isShellName(first) || first.includes('/');
    const inlined =
      isContainer && isProgram ? differing.filter(([name, value]) => canInline(name, value, [service])) : [];

    const lost = differing.filter((one) => !inlined.includes(one)).map(([name]) => name);
    const what = `${task.name} gets the variables of ${service.name}, and not its own ${lost.join(', ')}`;
    if (lost.length > 0) doubts.push(leftOut(what, 'Set them in its command in the recipe.', true));
    const gained = shared.filter((name) => !task.environment.has(name));
    if (gained.length > 0)
      doubts.push(leftOut(`${task.name} also gets ${gained.join(', ')}, which its file does not give it`, SHARED));
    if (usesEntrypoint && service.entrypoint)
      doubts.push(
        leftOut(`${task.name} gets the entrypoint of ${service.name}`, 'Correct its command in the recipe.', true),
      );

    const envPrefix = inlined.length === 0 ? [] : ['env', ...inlined.map(([name, { text }]) => `${name}=${text}`)];
    return { program: IN_IMAGE, args: [...envPrefix, ...words], usesEntrypoint };
  };

  const processes = workers.map((task) => ({ id: processIdOf(task.name), ...translateTask(task) }));
  // A release command is rehearsed on a copy of the state, so a service without a state gets none.
  const releaseCommand = release && hasState ? translateTask(release) : undefined;

  const onlyOfTasks = [...new Set(tasks.flatMap((task) => [...task.environment.keys()]))].filter(
    (name) => !service.environment.has(name) && environment.get(name)?.text,
  );
  const what = `${service.name} also gets ${onlyOfTasks.join(', ')}, which only its workers had`;
  if (onlyOfTasks.length > 0) doubts.push(leftOut(what, SHARED));

  const guesses = [...proposal.guesses];
  const because = `it has the image of ${service.name}`;
  for (const task of tasks) {
    const worker = `${task.name} becomes a worker of ${member.target}`;
    const remedy = 'Put it into [release_command] or before the start, or use idunn exec.';
    if (workers.includes(task))
      guesses.push(isPermanent(task) ? declaredFact(worker, because) : suspicion(worker, MAY_END));
    else if (task !== release || !hasState)
      doubts.push(leftOut(`${task.name} runs once, and is not translated`, remedy, true));
    else guesses.push(declaredFact(`${task.name} becomes the release command of ${member.target}`, because));
  }

  // Without a container, the stack's proposal already has the commands of the tasks.
  if (!isContainer) return { ...proposal, doubts };
  return { ...proposal, processes, ...(releaseCommand && { releaseCommand }), doubts, guesses };
}
