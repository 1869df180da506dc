// Translates a whole compose file, or Kamal's accessories, into one proposal for the app and one for each part of it.
import { posix } from 'node:path';
import { SERVERS } from '@idunn/kernel';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { deploymentOf, serverOf } from '../declared/index.ts';
import { leftOut } from '../dockerfile/find.ts';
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
import { proposeAny, targetName } from '../propose.ts';
import { gap, holdsData, keyGaps, mountGaps, portGaps, projectGaps, serverGaps } from './gaps.ts';
import { unsetMark, valueOf } from './interpolate.ts';
import type { ComposeProject } from './load.ts';
import { type ComposeMember, idOf, memberOf, proposalOf, withTasks } from './member.ts';
import { imageOf, isProxy, isPublic, portsOf, rankOf, runsOnce, serverIn, tasksBeside } from './roles.ts';
import { type ComposeService, serviceOf } from './service.ts';
import { type ComposeServer, clientsOf, withVariables } from './wiring.ts';

/** The proposal of `proposeAny` with the rest of its deployment, or else that of a file of ready images. */
export function proposeWithParts(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const own = proposeAny(facts, wishes);
  const { project, service, laptop } = deploymentOf(facts).platform ?? {};
  if (project === undefined) return own;
  const isChosen = facts.compose?.chosen[0] !== undefined;
  const isServer = /^(?:db|database|postgres|mysql|maria|mongo|redis)/.test(service?.name ?? '');
  const isBuilt = service?.build === undefined ? own.ok && !isChosen : !isServer;
  if (facts.commit !== '' && (isBuilt || wishes.start.length > 0 || wishes.builder === 'stack')) {
    if (!own.ok || own.value.kind === 'static') return own;
    const app = service ?? serviceOf(own.value.target, { build: {} });
    return translated(facts, wishes, project, { service: app, proposal: own.value, isLaptop: laptop !== undefined });
  }
  return translated(facts, wishes, project, null);
}

/** The app, if the repository builds it. */
interface OwnApp {
  readonly service: ComposeService;
  readonly proposal: Proposal;
  /** Only the servers are taken from a laptop's file. */
  readonly isLaptop: boolean;
}

function translated(facts: Facts, wishes: Wishes, project: ComposeProject, own: OwnApp | null): Answer<AnyProposal> {
  const {
    services,
    files: [file = ''],
  } = project;
  const name = typeof project.top['name'] === 'string' ? valueOf(project.top['name']).shown : '';
  const target = own?.proposal.target ?? wishes.target ?? targetName(name.includes('$') ? '' : name, facts);
  const { members, servers, left } = sorted(facts, project, target, own);
  if (members[0] === undefined || (facts.commit === '' && left.some(({ build }) => build !== undefined))) {
    if (facts.commit !== '')
      return declined('init-unrecognised', `${file} has no app`, 'To give an app a server, use idunn add.');
    const remedy = 'Run git init, commit the program on a branch, and run idunn init again.';
    return declined('init-repository-unusable', `${file} has no app, or builds one that is in no commit`, remedy);
  }
  const wiring = { file, ...clientsOf(members, servers, facts, wishes, own?.proposal, own?.isLaptop) };
  const used = wiring.clients.filter(({ member }) => member === members[0]).map(({ server }) => SERVERS[server.kind]);
  // With a store on a server, it can have a release command.
  const again = own && used.some(({ store }) => store) ? proposeAny(facts, { ...wishes, hasServer: true }) : null;
  const base = again?.ok && again.value.kind !== 'static' ? again.value : own?.proposal;
  const isSettled = (doubt: Doubt): boolean =>
    used.some(({ title, store }) =>
      doubt.what.startsWith(`it uses a ${store === 'mysql' ? 'MySQL' : store ? title : 'Redis'} server`),
    ) ||
    (own?.isLaptop === false && doubt.what.startsWith(`${file} mounts `)) ||
    leftOut(deploymentOf(facts), base?.postgres !== undefined).some(
      ({ what }) => what === doubt.what && what.includes(' also has '),
    );
  const [app, ...siblings] = wiring.members.map((member, at) => {
    const isOwn = at === 0 && base !== undefined;
    const first = isOwn
      ? { ...base, doubts: base.doubts.filter((one) => !isSettled(one)) }
      : proposalOf(member, facts, file, at === 0 ? wishes : null);
    return withVariables(
      isOwn && own?.isLaptop ? first : withTasks(first, member, isOwn),
      member,
      wiring,
      facts,
      isOwn ? own : null,
    );
  }) as [Proposal, ...Proposal[]];
  const running = wiring.servers.map((server): ProposedServer => {
    const clients = wiring.clients.filter((one) => one.server === server).map(({ member }) => member.target);
    return { kind: 'server', target: server.target, wanted: { ...server.wanted, clients } };
  });
  const proxies = own?.isLaptop ? [] : left.filter(isProxy);
  const unused = services
    .filter((one) => servers.some((server) => server.service === one) || left.includes(one))
    .filter(
      (one) => !proxies.includes(one) && [...wiring.servers, ...wiring.members].every(({ service }) => service !== one),
    );
  const lacksEngine = facts.engine?.answers !== true && [app, ...siblings].some((one) => one.wiring?.ready);
  const doubts = [
    ...(lacksEngine
      ? [gap('no container engine answers', 'Start Podman or Docker: docs/guides/containers.md.', true)]
      : []),
    ...wiring.doubts,
    ...app.doubts,
    ...siblings.flatMap((one) => one.doubts),
    ...unused.map((one) => unusedGap(one, project, own)),
    ...wiring.servers.flatMap((server) => serverGaps(server.service, server.target)),
    ...proxies.map(({ name: proxy }) =>
      gap(
        `${proxy} is replaced by Idunn’s route, without its host names and rules`,
        'Give the name with --domain. For files that it served, paths and logins, see docs/guides/routes.md.',
      ),
    ),
    ...(own?.isLaptop
      ? []
      : [...projectGaps(project, facts), ...memberGaps(wiring.members, [app, ...siblings], facts)]),
  ];
  const guesses = [
    ...app.guesses,
    ...siblings.flatMap((one) => one.guesses),
    ...wiring.servers.map(({ service, target: server, kind }) =>
      declaredFact(
        `${service.name} becomes ${server}, a new and empty ${SERVERS[kind].title} server`,
        `${file} has it`,
      ),
    ),
  ];
  return answered({ ...app, guesses, doubts, parts: [...running, ...siblings] });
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
    servers.push({
      service,
      kind,
      target: name,
      wanted: { app: target, kind, version, target: name, link: service.name },
    });
  }
  let rest = services.filter((one) => one !== own?.service && servers.every(({ service }) => service !== one));
  const mayRun = ({ build }: ComposeService): boolean =>
    build === undefined || facts.tracked.includes(build.dockerfile);
  const hasSiblings = own === null || (!own.isLaptop && facts.engine?.answers === true);
  // A web server with nothing behind it is the app.
  const fronts = own !== null || rest.some((one) => !isProxy(one));
  const leaders = rest
    .filter((one) => hasSiblings && mayRun(one) && !(fronts && isProxy(one)) && !runsOnce(one, services))
    .toSorted((one, other) => rankOf(other, services) - rankOf(one, services));
  const members: ComposeMember[] = [];
  for (const leader of own === null ? leaders : [own.service, ...leaders]) {
    if (members.length > 0 && !rest.includes(leader)) continue;
    const tasks = tasksBeside(leader, rest);
    rest = rest.filter((one) => one !== leader && !tasks.includes(one));
    const member = memberOf(leader, own?.isLaptop ? [] : tasks, services, facts, target, members.length === 0);
    members.push(own?.service === leader ? withKnown(member, own.proposal, facts) : member);
  }
  return { members, servers, left: rest };
}

/** The variables that only the code or an example names may lead to a server too. */
function withKnown(member: ComposeMember, { image, asked = [], open }: Proposal, facts: Facts): ComposeMember {
  const known = [...asked, ...open, ...readVariables(facts), ...deploymentOf(facts).declared.variables];
  const environment = new Map([
    ...known.map(({ name }) => [name, valueOf(unsetMark(name))] as const),
    ...member.environment,
  ]);
  return { ...member, environment, port: image?.port ?? member.port, isContainer: image !== undefined };
}

function unusedGap(service: ComposeService, { services, files }: ComposeProject, own: OwnApp | null): Doubt {
  const what = `${service.name} (${service.image?.shown ?? `built from ${service.build?.context}`}) is not translated`;
  const isNeeded = services.some(({ dependsOn }) => dependsOn.has(service.name));
  if (own?.isLaptop) return gap(what, `If the server runs ${files[0]} as it is, add --compose ${files[0]}.`);
  if (serverIn(service) !== null)
    return gap(`${what}: the app keeps its data elsewhere`, 'If it needs one, use idunn add.');
  if (runsOnce(service, services))
    return gap(`${what}: it runs once`, 'Put what it does into [release_command], or do it by hand.', isNeeded);
  const remedy =
    'It needs a container engine, and a build needs its Dockerfile in Git. Then run idunn init --overwrite.';
  return gap(what, remedy, isNeeded);
}

function memberGaps(members: readonly ComposeMember[], proposals: readonly Proposal[], facts: Facts): readonly Doubt[] {
  const all = members.flatMap(({ service, tasks }) => [service, ...tasks]);
  const data = members.flatMap((member) =>
    [member.service, ...member.tasks].flatMap(({ mounts }) =>
      mounts.filter(({ source }) => source.shown).map((mount) => ({ member, mount })),
    ),
  );
  const shared = [...Map.groupBy(data, ({ mount }) => posix.join(mount.source.shown, '.'))].flatMap(
    ([source, same]) => {
      const names = [...new Set(same.map(({ member }) => member.service.name))];
      if (names.length < 2 || !same.some(({ mount }) => holdsData(mount, facts))) return [];
      const remedy =
        'If they exchange files, give each a writable [[workload.mount]] of one directory in place of its store.';
      return gap(`${names.join(' and ')} share ${source}, but each gets a store of its own`, remedy, true);
    },
  );
  return [
    ...shared,
    ...members.flatMap(({ service, tasks, port, target, isContainer }, at) => {
      const { stores = [], service: { scratch = [] } = {} } = proposals[at] ?? {};
      const places = [...scratch, ...stores.map(({ mount = '' }) => mount)];
      return [service, ...tasks].flatMap((one) => [
        ...keyGaps(one).filter(({ what }) => isContainer || !what.includes('working_dir')),
        ...mountGaps(one, (mount) =>
          isContainer ? places.some((place) => `${mount.target}/`.startsWith(`${place}/`)) : holdsData(mount, facts),
        ),
        ...(one === service
          ? portGaps(one, portsOf({ ...one, ports: [], labels: new Map(), image: undefined }, all), port)
          : portGaps(one, [])),
        ...(at > 0 && one === service && isPublic(one)
          ? [
              gap(
                `${one.name} was public, and ${target} listens only on loopback`,
                'For visitors, change [route] in its binding: docs/guides/routes.md.',
              ),
            ]
          : []),
        ...(/[-:]fpm/.test(imageOf(one)) && at === 0
          ? [gap(`${one.name} speaks FastCGI, not HTTP`, 'Take a variant of its image with a web server.', true)]
          : []),
      ]);
    }),
  ];
}
