// Which databases and Redis servers of a compose file are needed, and which service gets a login on each.
import { SERVERS } from '@idunn/kernel';
import type { Doubt, Proposal, ProposedServer, Wishes } from '../model.ts';
import { gap } from './gaps.ts';
import { type ComposeLogin, loginAt, slotOf } from './logins.ts';
import { type ComposeMember, waitsFor } from './member.ts';
import { mentionsOf } from './roles.ts';
import type { ComposeService } from './service.ts';

export type ComposeServer = ProposedServer['wanted'] & { readonly service: ComposeService };

/** The app, if the repository builds it. Of a laptop's file only the servers are taken. */
export type OwnApp = { readonly service: ComposeService; readonly proposal: Proposal; readonly isLaptop: boolean };

export interface ComposeClient {
  readonly member: ComposeMember;
  readonly server: ComposeServer;
  readonly login: ComposeLogin;
  /** It gets a store of its own, or Redis' password. Otherwise it gets only a link. */
  readonly isAdmitted: boolean;
  readonly doubts: readonly Doubt[];
}

export function clientsOf(
  members: readonly ComposeMember[],
  servers: readonly ComposeServer[],
  wishes: Wishes,
  own: OwnApp | null,
) {
  const clients: ComposeClient[] = [];
  const mentions = (member: ComposeMember, { service }: ComposeServer) =>
    mentionsOf(service, member.environment).length;
  const isNamed = (server: ComposeServer): number => Number(members.some((one) => mentions(one, server)));
  for (const server of servers.toSorted((one, other) => isNamed(other) - isNamed(one))) {
    const { store } = SERVERS[server.kind];
    const isOwnStore = own?.proposal.postgres !== undefined && store === 'postgres';
    const calls = (member: ComposeMember): boolean => mentions(member, server) > 0 || waitsFor(member, server.service);
    const hasStore = (member: ComposeMember): boolean =>
      clients.some((one) => one.member === member && one.isAdmitted && SERVERS[one.server.kind].store !== null);
    const candidates = members.flatMap((member) => {
      const isApp = member.partOf === undefined;
      // Its code may name Redis, and a database that nobody names is the app's.
      const isImplied = store === null ? member.isContainer || isApp : isApp && (isOwnStore || !members.some(calls));
      const login = loginAt(server.service, server.kind, member, store === null || !hasStore(member));
      const isIdle = isApp && own?.isLaptop && !isOwnStore && !calls(member) && login.told.size === 0;
      const isElsewhere = isApp && store !== null && keepsDataElsewhere(store, calls(member), wishes, own);
      return (calls(member) || isImplied) && !isIdle && !isElsewhere ? { member, login } : [];
    });
    const weight = ({ login }: (typeof candidates)[number]): number => Number(login.told.has('password'));
    for (const { member, login } of candidates.toSorted((one, other) => weight(other) - weight(one))) {
      const isSame = ({ databases }: ComposeLogin): boolean =>
        databases.size * login.databases.size === 0 || [...databases].some((one) => login.databases.has(one));
      const owner = clients.find((one) => one.server === server && one.isAdmitted && isSame(one.login));
      const isAdmitted = store === null || (owner === undefined && !hasStore(member));
      const client = { member, server, login, isAdmitted };
      const doubts = isAdmitted ? loginGaps(client, isOwnStore && !member.partOf, own) : [sharedGap(client, owner)];
      // A laptop's second database is for its tests.
      if (isAdmitted || !own?.isLaptop) clients.push({ ...client, doubts });
    }
  }
  return clients;
}

function keepsDataElsewhere(store: string, isCalled: boolean, { postgres }: Wishes, own: OwnApp | null): boolean {
  if (store === 'postgres' && postgres === false) return true;
  if (own === null || own.proposal.postgres !== undefined) return own !== null && store !== 'postgres';
  const hasSqlite = own.proposal.stores.some(({ kind }) => kind === 'sqlite');
  return (own.isLaptop || !isCalled) && (store === 'postgres' || hasSqlite);
}

type Client = Omit<ComposeClient, 'doubts'>;

function sharedGap({ member, server, login }: Client, owner: Client | undefined): Doubt {
  const [name, database] = [member.service.name, server.service.name];
  const what = owner
    ? `${name} shares ${database} with ${owner.member.service.name}, but a store belongs to one service`
    : `${name} also uses ${database}, but a service has only one database`;
  const remedy = `If it needs that, make a login on ${server.target} yourself, and give it with idunn env set.`;
  return gap(what, remedy, login.told.has('password'));
}

/** `isTold`: the app's own proposal has found its variables. */
function loginGaps({ member, server, login }: Client, isTold: boolean, own: OwnApp | null): readonly Doubt[] {
  const { service, kind } = server;
  const isDatabase = SERVERS[kind].store !== null;
  const hadPassword = JSON.stringify(service.written).includes('requirepass');
  const needed = [
    // In a container, the server's name and usual port lead to it, and Redis asks for no password.
    ...(member.isContainer && !own?.isLaptop ? [] : (['host'] as const)),
    ...(member.isContainer ? [] : (['port'] as const)),
    ...(isDatabase ? (['user', 'password', 'database'] as const) : []),
    ...(!isDatabase && (!member.isContainer || (hadPassword && login.told.size > 0)) ? (['password'] as const) : []),
  ];
  const lacking = isTold ? [] : needed.filter((part) => !login.told.has(part));
  const slots = lacking.map((part) => slotOf(part, kind, service.name)).join(', ');
  const { name } = member.service;
  const what = `${name}: no variable tells it the ${lacking.join(', ')} for ${service.name}, which Idunn chooses`;
  const several = `${name} uses several databases of ${service.name}, and all its variables now lead to one`;
  return [
    ...(slots
      ? [gap(what, `Under [environment] of its binding, set the variables that it reads to ${slots}.`, true)]
      : []),
    ...(login.databases.size > 1 && !own?.isLaptop
      ? [gap(several, 'See that it can keep all its tables in one.', true)]
      : []),
  ];
}
