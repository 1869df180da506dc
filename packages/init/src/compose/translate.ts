// Translates a whole compose file, or Kamal's accessories, into one proposal for the app and one for each part of it.

import { SERVERS } from '@idunn/kernel';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { developmentDoubts } from '../declared/development.ts';
import { deploymentOf } from '../declared/index.ts';
import { isComposed } from '../declared/model.ts';
import { withQuestions } from '../dockerfile/questions.ts';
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
import { idOf, nameOfImage } from '../names.ts';
import { findDatabase, withDatabase } from '../postgres/database.ts';
import { proposeAny, targetName } from '../propose.ts';
import { choiceGaps, memberGaps, unusedGap } from './account.ts';
import { accessGaps, type ComposeServer, clientsOf, type OwnApp } from './clients.ts';
import { composeEntries } from './files.ts';
import { gap, projectGaps, serverGaps } from './gaps.ts';
import { unsetMark, valueOf } from './interpolate.ts';
import type { ComposeProject } from './load.ts';
import { type ComposeMember, memberOf, proposalOf, withTasks } from './member.ts';
import { withProtection } from './protections.ts';
import { byRank, imageOf, isProxy, runsOnce, serverIn, tasksBeside } from './roles.ts';
import { type ComposeService, serviceOf } from './service.ts';
import { type ComposeWiring, withVariables } from './variables.ts';

const DETACHED = 'the repository is on no branch (a detached HEAD)';
const BRANCH = 'Run git switch -c BRANCH, and then idunn init again.';

/**
 * Proposes the app as `proposeAny` does, and adds the other services of its deployment file. A file of ready-made
 * images is translated by itself.
 */
export function proposeWithParts(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const whole = proposeWhole(facts, wishes);
  const all = whole.ok && whole.value.kind !== 'static' ? [whole.value, ...(whole.value.parts ?? [])] : null;
  const needsSource = !all?.every((one) => one.kind === 'server' || one.wiring?.ready);
  const isDetached = facts.ref === '' && facts.commit !== '';
  const answer = needsSource && isDetached ? declined('init-repository-unusable', DETACHED, BRANCH) : whole;
  if (answer.ok || facts.compose?.chosen[0] !== undefined) return answer;

  const { file } = deploymentOf(facts).platform ?? {};
  // The remedy suggests another compose file. Suggesting the file that was just used would change nothing.
  const [unused] = composeEntries(facts)
    .map(({ path }) => path)
    .filter((path) => !path.includes('/') && path !== file)
    .toSorted((one, other) => one.length - other.length);
  const { code, reason, remedy, detail } = answer.refusal;
  return unused ? declined(code, reason, `${remedy} To run ${unused}, add --compose ${unused}.`, detail) : answer;
}

function proposeWhole(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const standalone = proposeAny(facts, wishes);
  const { platform } = deploymentOf(facts);
  const { project, service } = platform ?? {};
  if (project === undefined) return standalone;

  const name = typeof project.top['name'] === 'string' ? valueOf(project.top['name']).shown : '';
  const projectTarget = wishes.target ?? targetName(name.includes('$') ? '' : name, facts);
  const wantsOwnBuild = wishes.start.length > 0 || wishes.builder === 'stack';
  const isBuilt = service?.build !== undefined;
  // The file alone is translated if there is no commit, or if no app was recognised and nothing asks for a build.
  if (facts.commit === '' || (!standalone.ok && !wantsOwnBuild && !isBuilt))
    return translated(facts, wishes, project, projectTarget, null);
  // An app that runs from a ready-made image keeps that image, unless the operator asks for a build.
  const mayPull = facts.engine?.answers === true || facts.compose?.chosen[0] !== undefined;
  if (service && !isBuilt && mayPull && !wantsOwnBuild && !wishes.builder)
    return translated(facts, wishes, project, projectTarget, null);

  if (!standalone.ok || standalone.value.kind === 'static') return standalone;
  const { target, image } = standalone.value;
  if (isBuilt && image && isComposed(platform)) return translated(facts, wishes, project, target, null);
  const app = { service: service ?? serviceOf(target, { build: {} }), proposal: standalone.value, isOutside: !service };
  return translated(facts, wishes, project, target, app);
}

function translated(
  facts: Facts,
  wishes: Wishes,
  project: ComposeProject,
  target: string,
  ownApp: OwnApp | null,
): Answer<AnyProposal> {
  const [file = ''] = project.files;
  const { members, servers, left } = classifyServices(facts, project, target, ownApp);
  if (members[0] === undefined || (facts.commit === '' && left.some(({ build }) => build !== undefined))) {
    if (facts.commit !== '')
      return declined('init-unrecognised', `${file} has no app`, 'To give an app a server, use idunn add.');
    const remedy = 'Run git init, commit the program on a branch, and run idunn init again.';
    return declined('init-repository-unusable', `${file} has no app, or builds one that is in no commit`, remedy);
  }

  const clients = clientsOf(members, servers, wishes, ownApp);
  const used = servers.filter((server) => clients.some((one) => one.server === server));
  const unused = [...left, ...servers.filter((one) => !used.includes(one)).map(({ service }) => service)];
  const [app, ...siblings] = members.map((member) => {
    const own = member.partOf ? null : ownApp;
    const proposal = proposeMember(facts, wishes, member, { file, members, clients, unused }, own);
    return own?.isOutside ? proposal : withProtection(proposal, member.service, project.services, facts);
  }) as [Proposal, ...Proposal[]];
  const all = [app, ...siblings];

  const proposedServers = used.map(({ service, ...wanted }): ProposedServer => {
    const callers = clients
      .filter((one) => one.server.service === service && one.isAdmitted)
      .map(({ member }) => member.target);
    return { kind: 'server', target: wanted.target, wanted: { ...wanted, clients: callers } };
  });

  const { platform, doubts: fileDoubts } = deploymentOf(facts);
  const lacksEngine = facts.engine?.answers !== true && ownApp === null;
  const images = members.map(({ service }) => nameOfImage(imageOf(service)));
  // Doubts about the file's other services, or about a MongoDB that is now a member, no longer apply.
  const isSettled = ({ about }: Doubt): boolean =>
    about?.servicesOf === platform?.file || (about?.server === 'MongoDB' && images.includes('mongo'));
  const doubts = [
    ...(lacksEngine
      ? [gap('no container engine answers', 'Start Podman or Docker: docs/guides/containers.md.', true)]
      : []),
    ...(ownApp === null ? fileDoubts : []),
    ...(isComposed(platform) ? choiceGaps(project, members, facts, ownApp) : []),
    ...all.flatMap((one) => one.doubts),
    ...unused.map((one) => unusedGap(one, project, members[0]?.service.name, ownApp)),
    ...used.flatMap((one) => [...serverGaps(one.service, one.target), ...accessGaps(one, clients)]),
    ...(ownApp?.isOutside ? [] : [...projectGaps(project), ...memberGaps(members, used, facts)]),
  ].filter((one) => !isSettled(one));

  const guesses = used.map(({ service, target: server, kind }) =>
    declaredFact(`${service.name} becomes ${server}, a new and empty ${SERVERS[kind].title} server`, `${file} has it`),
  );
  const parts = [...proposedServers, ...siblings];
  const { service, port } = members[0];
  const published = service.ports.find((one) => one.target === port)?.published;
  const isPartial = isComposed(platform) && !ownApp?.isOutside && doubts.some(({ about }) => about?.isLeftOut);
  const wiring = { ...app.wiring, published, ...(isPartial && { partlyTranslated: project.files }) };
  return answered({ ...app, wiring, guesses: [...all.flatMap((one) => one.guesses), ...guesses], doubts, parts });
}

function proposeMember(facts: Facts, wishes: Wishes, member: ComposeMember, wiring: ComposeWiring, own: OwnApp | null) {
  const clients = wiring.clients.filter((one) => one.member === member && one.isAdmitted);
  const stores = clients.map(({ server }) => SERVERS[server.kind].store);
  const hasServer = stores.some((store) => store !== null);
  if (own !== null) {
    // An app with a store on a database server can have a release command, so it is proposed again with that fact.
    const again = hasServer && !own.proposal.postgres ? proposeAny(facts, { ...wishes, hasServer }) : null;
    const base = again?.ok && again.value.kind !== 'static' ? again.value : own.proposal;
    const titles: readonly string[] = stores.map((store) => SERVERS[store ?? 'redis'].title);
    const served = { ...base, doubts: base.doubts.filter(({ about }) => !titles.includes(about?.server ?? '')) };
    if (base.image) return withVariables(served, member, wiring, own);
    // The file's values replace some of the stack's, such as NODE_ENV, so the check for development runs again.
    const wired = withVariables(withTasks(served, member, true), member, wiring, own);
    const others = wired.doubts.filter(({ about }) => !about?.isOfDevelopment);
    return { ...wired, doubts: [...developmentDoubts(wired), ...others] };
  }

  const { image = null } = member.dockerfile ?? {};
  const isProgram = image !== null && member.service === deploymentOf(facts).server?.service;
  let proposal = withVariables(proposalOf(member, facts, wishes), member, wiring, null);
  if (isProgram && stores.includes('postgres')) {
    const variables = proposal.variables.filter(({ value }) => JSON.stringify(value).includes('{state-'));
    proposal = withDatabase(proposal, { because: `${wiring.file} names it`, variables }, wishes);
  } else if (isProgram && !hasServer && wishes.postgres)
    proposal = withDatabase(proposal, findDatabase(facts, wishes), wishes);
  proposal = withTasks(proposal, member, hasServer || 'postgres' in proposal || proposal.stores.length > 0);
  proposal = { ...proposal, doubts: [...developmentDoubts(proposal, image), ...proposal.doubts] };
  return isProgram ? withQuestions(facts, proposal, { ...wishes, hasServer }, image) : proposal;
}

/** Sorts the services into Idunn's services with the app first, servers, and the rest. */
function classifyServices(facts: Facts, project: ComposeProject, target: string, own: OwnApp | null) {
  const { services } = project;
  const servers: ComposeServer[] = [];
  for (const service of services.filter((one) => one !== own?.service)) {
    const { kind, version } = serverIn(service) ?? {};
    if (kind === undefined) continue;
    const name = idOf(`${target}-${servers.some((one) => one.kind === kind) ? `${kind}-${service.name}` : kind}`);
    servers.push({ service, app: target, kind, version, target: name, link: service.name });
  }

  let rest = services.filter((one) => one !== own?.service && servers.every(({ service }) => service !== one));
  const mayRun = ({ build }: ComposeService): boolean =>
    build === undefined || facts.tracked.includes(build.dockerfile);
  const hasSiblings = own === null || (!own.isOutside && facts.engine?.answers === true);
  // Proxies are left out only if there is another service behind them. A web server that stands alone is the app.
  const hasApp = own !== null || rest.some((one) => !isProxy(one));
  const leaders = byRank(services).filter(
    (one) => rest.includes(one) && hasSiblings && mayRun(one) && !(hasApp && isProxy(one)) && !runsOnce(one, services),
  );

  const members: ComposeMember[] = [];
  for (const leader of own === null ? leaders : [own.service, ...leaders]) {
    if (members.length > 0 && !rest.includes(leader)) continue;
    const tasks = own?.isOutside ? [] : tasksBeside(leader, rest);
    rest = rest.filter((one) => one !== leader && !tasks.includes(one));
    const member = memberOf([leader, ...tasks], project, facts, target, members.length === 0);
    members.push(own?.service === leader ? withKnownVariables(member, own, facts) : member);
  }
  return { members, servers, left: rest };
}

/**
 * Adds the variables that only the app's code or an example file names. An app that runs outside the compose file's
 * network needs those to lead to its servers too.
 */
function withKnownVariables(member: ComposeMember, { proposal, isOutside }: OwnApp, facts: Facts): ComposeMember {
  const { image, asked = [], open } = proposal;
  const known = [...asked, ...open, ...readVariables(facts), ...deploymentOf(facts).declared.variables];
  const environment = new Map([
    ...(image && !isOutside ? [] : known).map(({ name }) => [name, valueOf(unsetMark(name))] as const),
    ...member.environment,
  ]);
  const networks = isOutside ? null : member.networks;
  return { ...member, environment, networks, port: image?.port ?? member.port, isContainer: image !== undefined };
}
