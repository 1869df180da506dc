// Translates a whole compose file, or Kamal's accessories, into one proposal for the app and one for each part of it.
import { posix } from 'node:path';
import { SERVERS, type ServerProduct } from '@idunn/kernel';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { deploymentOf, serverOf } from '../declared/index.ts';
import type { Facts } from '../facts.ts';
import { readVariables } from '../guess/environment.ts';
import {
  type AnyProposal,
  type Doubt,
  declaredFact,
  type Proposal,
  type ProposedServer,
  type Wishes,
} from '../model.ts';
import { isWithin } from '../paths.ts';
import { proposeAny, targetName } from '../propose.ts';
import { accounted, choiceGaps, filesRead } from './account.ts';
import { accessGaps, type ComposeServer, clientsOf, type OwnApp } from './clients.ts';
import { composeEntries } from './files.ts';
import { gap, holdsData, keyGaps, mountGaps, portGaps, projectGaps, serverGaps } from './gaps.ts';
import { unsetMark, valueOf } from './interpolate.ts';
import type { ComposeProject } from './load.ts';
import { type ComposeMember, idOf, memberOf, proposalOf, withTasks } from './member.ts';
import { imageOf, isProxy, isPublic, isReadyApp, rankOf, runsOnce, serverIn, tasksBeside, WORKER } from './roles.ts';
import { type ComposeMount, type ComposeService, serviceOf } from './service.ts';
import { withVariables } from './variables.ts';

const PUBLISH = 'For visitors, change [route] in its binding: docs/guides/routes.md.';
const DETACHED = 'the repository is on no branch (a detached HEAD)';
const BRANCH = 'Run git switch -c BRANCH, and then idunn init again.';
/** An image of a server, by the first letters of that server's title. */
const RUNS = /(?:mongo|postg|rabbi)(?!.*(?:express|admin|backup|export|rest))/;
const FPM = 'Take a variant of its image that has a web server.';

/** The proposal of `proposeAny` with the rest of its deployment, or else that of a file of ready images. */
export function proposeWithParts(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const whole = proposeWhole(facts, wishes);
  const all = whole.ok && whole.value.kind !== 'static' ? [whole.value, ...(whole.value.parts ?? [])] : null;
  const needsSource = !all?.every((one) => one.kind === 'server' || one.wiring?.ready);
  const isDetached = facts.ref === '' && facts.commit !== '';
  const answer = needsSource && isDetached ? declined('init-repository-unusable', DETACHED, BRANCH) : whole;
  if (answer.ok || facts.compose?.chosen[0] !== undefined) return answer;
  const { file, build, laptop } = deploymentOf(facts).platform ?? {};
  // To choose the file that was followed would change nothing.
  const [passed] = composeEntries(facts)
    .map(({ path }) => path)
    .filter((path) => !path.includes('/') && (path !== file || (laptop && !build)))
    .toSorted((one, other) => one.length - other.length);
  const { code, reason, remedy } = answer.refusal;
  return passed ? declined(code, reason, `${remedy} To run ${passed}, add --compose ${passed}.`) : answer;
}

function proposeWhole(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const own = proposeAny(facts, wishes);
  const { platform, dockerfiles } = deploymentOf(facts);
  const { project, service, laptop } = platform ?? {};
  if (project === undefined) return own;
  const isChosen = facts.compose?.chosen[0] !== undefined;
  const isServer = /^(?:db|database|postgres|mysql|maria|mongo|redis)/.test(service?.name ?? '');
  // A tool's Dockerfile, such as that of a profile that is off, must not replace the app's ready image.
  const taken = dockerfiles.find(({ path }) => own.ok && 'image' in own.value && path === own.value.image?.dockerfile);
  const others = [
    ...project.inactive,
    ...project.services.filter((one) => service && imageOf(one) !== imageOf(service)),
  ];
  const isOfTool = taken && (!taken.isOfApp || others.some(({ build }) => build?.dockerfile === taken.path));
  const isReady = isChosen || (isOfTool && wishes.builder === undefined && project.services.some(isReadyApp));
  const isBuilt = service?.build === undefined ? own.ok && !isReady : !isServer;
  if (facts.commit !== '' && (isBuilt || wishes.start.length > 0 || wishes.builder === 'stack')) {
    if (!own.ok || own.value.kind === 'static') return own;
    const app = service ?? serviceOf(own.value.target, { build: {} });
    return translated(facts, wishes, project, { service: app, proposal: own.value, isLaptop: laptop !== undefined });
  }
  return translated(facts, wishes, project, null);
}

function translated(facts: Facts, wishes: Wishes, project: ComposeProject, own: OwnApp | null): Answer<AnyProposal> {
  const [file = ''] = project.files;
  const followed = project.files.join(' --compose ');
  const name = typeof project.top['name'] === 'string' ? valueOf(project.top['name']).shown : '';
  const target = own?.proposal.target ?? wishes.target ?? targetName(name.includes('$') ? '' : name, facts);
  const { members, servers, left } = sorted(facts, project, target, own);
  if (members[0] === undefined || (facts.commit === '' && left.some(({ build }) => build !== undefined))) {
    if (facts.commit !== '')
      return declined('init-unrecognised', `${file} has no app`, 'To give an app a server, use idunn add.');
    const remedy = 'Run git init, commit the program on a branch, and run idunn init again.';
    return declined('init-repository-unusable', `${file} has no app, or builds one that is in no commit`, remedy);
  }
  const clients = clientsOf(members, servers, wishes, own);
  const used = servers.filter((server) => clients.some((one) => one.server === server));
  const [app, ...siblings] = members.map((member) => {
    const kinds = clients.filter((one) => one.member === member && one.isAdmitted).map(({ server }) => server.kind);
    const ours = member.partOf === undefined ? own : null;
    const first = ours
      ? withServers(ours, kinds, facts, wishes)
      : proposalOf(member, facts, file, member.partOf ? null : wishes);
    const hasDatabase = kinds.some((kind) => SERVERS[kind].store !== null);
    const whole = ours?.isLaptop ? first : withTasks(first, member, ours !== null, hasDatabase);
    const wired = withVariables(whole, member, { file, members, clients }, ours);
    return file === 'config/deploy.yml' ? wired : accounted(wired, member, ours, followed, facts);
  }) as [Proposal, ...Proposal[]];
  const all = [app, ...siblings];
  const running = used.map(({ service, ...wanted }): ProposedServer => {
    const callers = clients
      .filter((one) => one.server.service === service && one.isAdmitted)
      .map(({ member }) => member.target);
    return { kind: 'server', target: wanted.target, wanted: { ...wanted, clients: callers } };
  });
  const lacksEngine = facts.engine?.answers !== true && all.some((one) => one.wiring?.ready);
  const unused = [...left, ...servers.filter((one) => !used.includes(one)).map(({ service }) => service)];
  const isRun = (server?: string): boolean =>
    members.some(({ service }) => server && RUNS.exec(imageOf(service))?.[0] === server.slice(0, 5).toLowerCase());
  const doubts = [
    ...(lacksEngine
      ? [gap('no container engine answers', 'Start Podman or Docker: docs/guides/containers.md.', true)]
      : []),
    ...(own === null ? deploymentOf(facts).doubts.filter(({ isBlocking }) => isBlocking) : []),
    ...filesRead(project, facts),
    ...choiceGaps(members, own !== null),
    ...all.flatMap((one) => one.doubts).filter(({ about }) => !isRun(about?.server)),
    ...unused.map((one) => unusedGap(one, project, members[0]?.service.name, own)),
    ...used.flatMap((one) => [...serverGaps(one.service, one.target), ...accessGaps(one, clients)]),
    ...(own?.isLaptop ? [] : [...projectGaps(project), ...memberGaps(members, all, used, facts)]),
  ];
  const guesses = used.map(({ service, target: server, kind }) =>
    declaredFact(`${service.name} becomes ${server}, a new and empty ${SERVERS[kind].title} server`, `${file} has it`),
  );
  const parts = [...running, ...siblings];
  const { service, port } = members[0];
  const published = own?.isLaptop ? undefined : service.ports.find((one) => one.target === port)?.published;
  const wiring = { ...app.wiring, published };
  return answered({ ...app, wiring, guesses: [...all.flatMap((one) => one.guesses), ...guesses], doubts, parts });
}

/** The app's own proposal once it has these servers, without the doubts that the translation settles or repeats. */
function withServers({ proposal, isLaptop }: OwnApp, kinds: readonly ServerProduct[], facts: Facts, wishes: Wishes) {
  const titles = kinds.map(
    (kind) => ({ postgres: 'PostgreSQL', mysql: 'MySQL', none: 'Redis' })[SERVERS[kind].store ?? 'none'],
  );
  // With a store on a server, it can have a release command.
  const again =
    titles.some((one) => one !== 'Redis') && !proposal.postgres && proposeAny(facts, { ...wishes, hasServer: true });
  const base = again && again.ok && again.value.kind !== 'static' ? again.value : proposal;
  const { file } = deploymentOf(facts).platform ?? {};
  const doubts = base.doubts.filter(({ about: { server = '', servicesOf, mountOf } = {} }) => {
    const isOfFile = file !== undefined && (servicesOf === file || (mountOf === file && !isLaptop));
    return !isOfFile && !titles.includes(server);
  });
  // As every service of a server's compose file, it keeps its image's own users.
  const image = !isLaptop && file !== 'config/deploy.yml' && base.image;
  return { ...base, doubts, ...(image && { image: { ...image, needsRoot: true as const } }) };
}

/** Sorts the services into Idunn's services with the app first, servers, and the rest. */
function sorted(facts: Facts, { services }: ComposeProject, target: string, own: OwnApp | null) {
  const servers: ComposeServer[] = [];
  for (const service of services.filter((one) => one !== own?.service)) {
    const isOwnStore =
      own?.proposal.postgres !== undefined &&
      serverOf(imageOf(service)) === 'postgres' &&
      !/admin|backup|export|rest/.test(imageOf(service));
    const { kind, version } = serverIn(service) ?? { kind: isOwnStore ? ('postgres' as const) : undefined };
    if (kind === undefined) continue;
    const name = idOf(`${target}-${servers.some((one) => one.kind === kind) ? `${kind}-${service.name}` : kind}`);
    servers.push({ service, app: target, kind, version, target: name, link: service.name });
  }
  let rest = services.filter((one) => one !== own?.service && servers.every(({ service }) => service !== one));
  const mayRun = ({ build }: ComposeService): boolean =>
    build === undefined || facts.tracked.includes(build.dockerfile);
  const hasSiblings = own === null || (!own.isLaptop && facts.engine?.answers === true);
  // A web server with nothing behind it is the app.
  const fronts = own !== null || rest.some((one) => !isProxy(one));
  const leaders = rest
    .filter((one) => hasSiblings && mayRun(one) && !(fronts && isProxy(one)) && !runsOnce(one, services))
    .toSorted((one, other) => rankOf(other, services, target) - rankOf(one, services, target));
  const members: ComposeMember[] = [];
  for (const leader of own === null ? leaders : [own.service, ...leaders]) {
    if (members.length > 0 && !rest.includes(leader)) continue;
    const tasks = own?.isLaptop ? [] : tasksBeside(leader, rest);
    rest = rest.filter((one) => one !== leader && !tasks.includes(one));
    const member = memberOf(leader, tasks, services, facts, target, members.length === 0);
    members.push(own?.service === leader ? withKnown(member, own, facts) : member);
  }
  return { members, servers, left: rest };
}

/** The variables that only the code or an example names may lead to a server too. */
function withKnown(member: ComposeMember, { proposal, isLaptop }: OwnApp, facts: Facts): ComposeMember {
  const { image, asked = [], open } = proposal;
  const known = [...asked, ...open, ...readVariables(facts), ...deploymentOf(facts).declared.variables];
  const environment = new Map([
    ...known.map(({ name }) => [name, valueOf(unsetMark(name))] as const),
    ...member.environment,
  ]);
  const networks = isLaptop ? null : member.networks;
  return { ...member, environment, networks, port: image?.port ?? member.port, isContainer: image !== undefined };
}

function unusedGap(
  service: ComposeService,
  { services, files }: ComposeProject,
  app: string | undefined,
  own: OwnApp | null,
): Doubt {
  if (isProxy(service)) {
    const what = `${service.name} is replaced by Idunn’s route, which leads only to ${app}`;
    return gap(what, 'Run idunn domain add NAME. For its other hosts, paths, files and logins: docs/guides/routes.md.');
  }
  const what = `${service.name} (${service.image?.shown ?? `built from ${service.build?.context}`}) is not translated`;
  const isNeeded = services.some(({ dependsOn }) => dependsOn.has(service.name));
  if (own?.isLaptop) {
    const remedy = `If the server runs the file as it is, add --compose ${files.join(' --compose ')}.`;
    return gap(what, remedy, WORKER.test(service.name) || own.service.dependsOn.has(service.name));
  }
  if (serverIn(service) !== null)
    return gap(`${what}: the app keeps its data elsewhere`, 'If it needs one, use idunn add.');
  if (runsOnce(service, services))
    return gap(`${what}: it runs once`, 'Put what it does into [release_command], or do it by hand.', isNeeded);
  const remedy =
    'It needs a container engine, and a build needs its Dockerfile in Git. Then run idunn init --overwrite.';
  return gap(what, remedy, isNeeded);
}

function memberGaps(
  members: readonly ComposeMember[],
  proposals: readonly Proposal[],
  servers: readonly ComposeServer[],
  facts: Facts,
): readonly Doubt[] {
  const groups = members.map(({ service, tasks }) => [service, ...tasks]);
  const mounts = [...groups, ...servers.map(({ service }) => [service])].flatMap((group) =>
    group.flatMap((one) => one.mounts).map((mount) => ({ name: group[0]?.name ?? '', mount })),
  );
  const shared = mounts.flatMap(({ name, mount }) => {
    const within = ({ source }: ComposeMount): boolean =>
      source.text !== '.' && isWithin(posix.join(mount.source.shown, '.'), posix.join(source.shown, '.'));
    const names = new Set([name, ...mounts.filter((one) => within(one.mount)).map((one) => one.name)].toSorted());
    const isData = mount.source.shown !== '' && (mount.type === 'volume' || holdsData(mount, facts));
    return isData && names.size > 1
      ? `${[...names].join(' and ')} share ${mount.source.shown}, but a store belongs to one`
      : [];
  });
  const remedy =
    'If they exchange files, give each a writable [[workload.mount]] of one directory in place of its store.';
  return [
    ...[...new Set(shared)].map((what) => gap(what, remedy, true)),
    ...members.flatMap(({ service, tasks, port, isContainer, partOf }, at) => {
      const places = proposals[at]?.stores.map(({ mount }) => mount) ?? [];
      const isKept = (mount: ComposeMount): boolean =>
        places.includes(mount.target) ||
        (holdsData(mount, facts) && (!isContainer || places.some((place) => isWithin(mount.target, place))));
      return [service, ...tasks].flatMap((one) => [
        ...keyGaps(one),
        ...mountGaps(one, isKept),
        ...portGaps(one, groups.flat(), one === service ? port : undefined),
        ...(partOf && one === service && isPublic(one)
          ? [gap(`${one.name} was published, and now has another port, on loopback`, PUBLISH)]
          : []),
        ...(!partOf && /[-:]fpm/.test(imageOf(one)) ? [gap(`${one.name} speaks FastCGI, not HTTP`, FPM, true)] : []),
      ]);
    }),
  ];
}
