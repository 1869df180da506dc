// Who calls whom in a compose file, and the variables and links that follow from it.
import { SERVERS, type ServerKind } from '@idunn/kernel';
import { variable } from '../declared/documents.ts';
import type { Facts } from '../facts.ts';
import type { AskedVariable, Doubt, Proposal, ProposedLink, ProposedServer, Variable, Wishes } from '../model.ts';
import { gap } from './gaps.ts';
import { type ComposeLogin, loginAt } from './logins.ts';
import { type ComposeMember, isSecretValue, memberOf } from './member.ts';
import { mentionsOf } from './roles.ts';
import type { ComposeService } from './service.ts';

export interface ComposeServer extends Pick<ProposedServer, 'target' | 'wanted'> {
  readonly service: ComposeService;
  readonly kind: ServerKind;
}

interface Client {
  readonly member: ComposeMember;
  readonly server: ComposeServer;
  readonly login: ComposeLogin;
  /** It gets a login: a store of its own, or Redis' password. */
  readonly isAdmitted: boolean;
}

const waitsFor = ({ service, tasks }: ComposeMember, { name }: ComposeService): boolean =>
  [service, ...tasks].some(({ dependsOn }) => dependsOn.has(name));

/** Decides which servers are needed, and by whom. `own` is the app's proposal, if the repository builds it. */
export function clientsOf(
  all: readonly ComposeMember[],
  offered: readonly ComposeServer[],
  facts: Facts,
  wishes: Wishes,
  own: Proposal | undefined,
  isLaptop = false,
) {
  const [members, servers, clients, doubts] = [[...all], [] as ComposeServer[], [] as Client[], [] as Doubt[]];
  const [app] = all;
  const mentions = (member: ComposeMember, { service }: ComposeServer) => mentionsOf(service, member.environment);
  const isNamed = (server: ComposeServer): number => Number(all.some((one) => mentions(one, server).length > 0));
  for (const server of offered.toSorted((one, other) => isNamed(other) - isNamed(one))) {
    const { service, kind, target } = server;
    const { store } = SERVERS[kind];
    const hasStore = (member: ComposeMember): boolean =>
      clients.some((one) => one.member === member && one.isAdmitted && SERVERS[one.server.kind].store !== null);
    const isElsewhere = (member: ComposeMember): boolean => {
      if (member !== app || store === null) return false;
      if (store === 'postgres' && wishes.postgres === false) return true;
      if (own === undefined || own.postgres !== undefined) return own !== undefined && store !== 'postgres';
      const isUsed = !isLaptop && (mentions(member, server).length > 0 || waitsFor(member, service));
      return !isUsed && (store === 'postgres' || own.stores.some((one) => one.kind === 'sqlite'));
    };
    const callers = all.filter((one) => mentions(one, server).length > 0 || waitsFor(one, service));
    const isOwnStore = own?.postgres !== undefined && store === 'postgres';
    const isApps = callers.length === 0 || isOwnStore;
    const logins = all
      .filter((one) => (callers.includes(one) || (isApps && one === app)) && !isElsewhere(one))
      .map((member) => ({
        member,
        login: loginAt(service, kind, { ...member.service, ...member }, !hasStore(member) || !store),
      }))
      .toSorted((one, other) => Number(other.login.told.has('password')) - Number(one.login.told.has('password')));
    const isIdle = isLaptop && !isOwnStore && callers.length === 0 && !logins[0]?.login.told.size;
    if (logins.length === 0 || isIdle) continue;
    // Idunn's Redis always has a password. Its image runs as it did.
    const isMute = store === null && logins.some(({ login }) => !login.told.has('password'));
    if (isMute && !isLaptop && logins.every(({ member }) => member.isContainer)) {
      members.push(memberOf(service, [], [], facts, server.wanted.app, false));
      const what = `${service.name} stays an image, since no variable would give the password of Idunn’s own server`;
      doubts.push(
        gap(what, 'If the app takes a URL or a password, add that variable, and run idunn init --overwrite.'),
      );
      continue;
    }
    servers.push(server);
    for (const { member, login } of logins) {
      const owner = clients.find(
        (one) =>
          one.server === server &&
          one.isAdmitted &&
          (!login.database || !one.login.database || one.login.database === login.database),
      );
      const isAdmitted = store === null || (owner === undefined && !hasStore(member));
      const { name } = member.service;
      const isTold = member === app && isOwnStore;
      const lacking = (
        store ? (['host', 'user', 'password', 'database'] as const) : (['host', 'password'] as const)
      ).filter((part) => !login.told.has(part));
      const values = new Map(login.values);
      const slot = (part: string): string =>
        store ? `{state-${part}:db}` : `{dependency-${part.replace('password', 'secret')}:${service.name}}`;
      if (!isAdmitted) {
        const what = owner
          ? `${name} and ${owner.member.service.name} share ${service.name}`
          : `${name} has a second database, ${service.name}`;
        doubts.push(
          gap(
            `${what}, but a store belongs to one service, which has only one`,
            `If it needs that, make a login on ${target} yourself, and give it with idunn env set ${member.target}.`,
            login.told.has('password'),
          ),
        );
      } else if (lacking.length > 0 && !isTold) {
        const what = `${name}: no variable tells it the ${lacking.join(', ')} for ${service.name}, which Idunn chooses`;
        doubts.push(
          gap(
            what,
            `Under [environment] of its binding, give the variables that it reads ${lacking.map(slot).join(', ')}.`,
            !isLaptop,
          ),
        );
      }
      if (
        isAdmitted &&
        !isTold &&
        login.told.has('host') &&
        !login.told.has('port') &&
        (store || !member.isContainer)
      ) {
        values.set(`${login.prefix}PORT`, slot('port'));
        const what = `${name}: no variable told it the port of ${service.name}, so it gets ${login.prefix}PORT`;
        doubts.push(gap(what, `If it reads another, give that one ${slot('port')} in its binding.`));
      }
      clients.push({ member, server, login: { ...login, values }, isAdmitted });
    }
  }
  return { members, servers, clients, doubts };
}

type Wiring = ReturnType<typeof clientsOf> & { readonly file: string };

/** A member's links, and the new value of each variable that cannot keep its sibling's name and port. */
function linksOf(member: ComposeMember, { members }: Wiring) {
  const [links, values, doubts] = [{} as Record<string, ProposedLink>, new Map<string, string>(), [] as Doubt[]];
  const { service, isContainer, environment } = member;
  for (const other of members) {
    const { name, networks } = other.service;
    const mentions = mentionsOf(other.service, environment);
    const isNeeded = other !== member && (mentions.length > 0 || waitsFor(member, other.service));
    // Its code or a file of settings may name any service of its networks.
    const isNear =
      other === member
        ? member.tasks.length + mentions.length > 0 && isContainer
        : isContainer && networks.some((one) => service.networks.includes(one));
    if (other.port === undefined) {
      if (isNeeded || (other === member && member.partOf !== undefined)) {
        const what = `${isNeeded ? service.name : 'no service'} can${isNeeded ? 'not' : ''} reach ${name}, since nothing names its port`;
        doubts.push(
          gap(
            what,
            'If it has one, add it under expose, and run idunn init --overwrite.',
            isNeeded && mentions.length > 0,
          ),
        );
      }
      continue;
    }
    const isMoved = !isContainer || (other !== member && other.port === member.port);
    if (!isNeeded && (!isNear || isMoved)) continue;
    const port = isContainer && isMoved ? (other.port % 50_000) + 10_000 : other.port;
    const wait = other !== member && waitsFor(member, other.service) && !waitsFor(other, service);
    for (const host of new Set([name, ...mentions.map((one) => one.host)]))
      links[host] = { service: other.target, port, ...(!wait && { wait }) };
    const moved = isMoved
      ? mentions.filter(({ variable: key, port: old }) => old && !isSecretValue(key, environment.get(key)!))
      : [];
    for (const { variable: key, before, after } of moved)
      values.set(key, `${before}{dependency-host:${name}}:{dependency-port:${name}}${after}`);
    if (isMoved && (moved.length === 0 || moved.length < mentions.length))
      doubts.push(
        gap(
          `${service.name} does not find ${name} at ${name}:${other.port}`,
          `If it calls it, give it {dependency-host:${name}} and {dependency-port:${name}} in its binding.`,
          mentions.length > 0,
        ),
      );
  }
  return { links, values, doubts };
}

/** Adds variables, secrets and links. The app's `own` proposal keeps the variables that it has settled. */
export function withVariables(
  proposal: Proposal,
  member: ComposeMember,
  wiring: Wiring,
  facts: Facts,
  own: { readonly isLaptop: boolean } | null,
): Proposal {
  const { file, members } = wiring;
  const clients = wiring.clients.filter((one) => one.member === member);
  const { links, values, doubts } = linksOf(member, wiring);
  const variables = new Map<string, Variable>(proposal.variables.map((one) => [one.name, one]));
  const asked = new Map<string, AskedVariable>(proposal.asked?.map((one) => [one.name, one]));
  const [secrets, open, odd, committed] = [
    {} as Record<string, string>,
    [] as string[],
    [] as string[],
    [] as string[],
  ];
  const set = (name: string, value: string | null, isSecret = false): void => {
    asked.delete(name);
    if (value === null) variables.delete(name);
    else if (!/^(?!IDUNN_)[A-Za-z_]\w*$/.test(name)) odd.push(name);
    else
      variables.set(name, { name, value: isSecret ? '' : value, why: `as in ${file}`, ...(isSecret && { isSecret }) });
    if (isSecret && value !== null && variables.has(name)) secrets[name] = value;
  };
  const wired = new Map<string, string | null | undefined>(values);
  for (const { server, login, isAdmitted } of clients) {
    if (!isAdmitted) links[server.service.name] = { service: server.target, port: SERVERS[server.kind].port };
    for (const [name, value] of login.values) {
      if (isAdmitted) wired.set(name, value);
      else if (!wired.has(name) && /\{state-(?:url|user|password)/.test(value ?? '')) wired.set(name, undefined);
    }
  }
  const taken = own?.isLaptop ? [] : [...member.environment].filter(([name]) => !wired.has(name));
  for (const [name, value] of taken) {
    const { text, unset, isPrivate } = value;
    const isSecret = isSecretValue(name, value);
    const others = members.filter((one) => one !== member);
    const isShared = others.some(
      (one) =>
        mentionsOf(one.service, new Map([[name, value]]))[0] ??
        (isSecret && text && [...one.environment.values()].some((other) => other.text.includes(text))),
    );
    if (
      own !== null &&
      (unset !== undefined || !(isPrivate || isShared || (isSecret && variables.get(name)?.value === text)))
    )
      continue;
    const isExample = !isPrivate && /(?<!@)\bexample\.(?:com|org|net)\b|\byour[-_.]|change[-_]?me/i.test(text);
    if (unset === 'optional' && text === '' && !isSecret) open.push(name);
    else if (unset !== undefined || (isExample && !isShared))
      asked.set(name, {
        name,
        why: `${file} has no real value for it`,
        isSecret: isSecret || variable(name, null).isSecret,
      });
    else set(name, text, isSecret && text !== '');
    if (name in secrets && !isPrivate && facts.tracked.includes(file)) committed.push(name);
  }
  for (const [name, value] of wired) {
    const given = variables.get(name)?.value;
    if (value === undefined) asked.set(name, { name, why: 'it gets no login of Idunn’s', isSecret: true });
    else if (typeof given !== 'string' || !given.includes('{state-')) set(name, value);
  }
  const local = own
    ? []
    : taken.flatMap(([name, { text }]) => (/localhost|127\.0\.0\.1|host\.docker\./.test(text) ? name : []));
  const notes = [
    [open, 'has no value for', 'Give those that it needs with idunn env set.'],
    [odd, 'cannot be given variables with the names', 'Use the program’s other spelling, or pass them as arguments.'],
    [
      committed,
      `keeps the secrets that ${file} shows to all its readers:`,
      'Replace them with idunn env set --secret.',
    ],
    [
      local,
      'still names the old machine in',
      'Give its public address with idunn env set. In a container, localhost is the container.',
    ],
  ] as const;
  const servers = clients.filter(({ isAdmitted }) => isAdmitted).map(({ server }) => server.wanted);
  const { releaseCommand, ...rest } = proposal;
  const isStateless =
    own === null && releaseCommand && proposal.stores.length === 0 && servers.every(({ kind }) => !SERVERS[kind].store);
  if (isStateless)
    doubts.push(
      gap(
        `${member.release?.name} is not run, as ${member.target} has no store`,
        'Put its command before the start: A && B.',
        true,
      ),
    );
  return {
    ...(isStateless ? rest : proposal),
    variables: [...variables.values()],
    asked: [...asked.values()],
    open: proposal.open.filter(({ name }) => !variables.has(name)),
    wiring: { ...proposal.wiring, servers, links, secrets },
    doubts: [
      ...proposal.doubts,
      ...doubts,
      ...notes.flatMap(([names, what, remedy]) =>
        names[0] ? gap(`${member.service.name} ${what} ${names.join(', ')}`, remedy, names === odd) : [],
      ),
    ],
  };
}
