// Which databases and Redis servers of a compose file are needed, and which service gets a login on each.

import { SERVERS } from '@idunn/kernel';
import type { Doubt, Proposal, ProposedServer, Wishes } from '../model.ts';
import { namesServer } from '../postgres/database.ts';
import { serverSlot } from '../servers/variables.ts';
import { gap, leftOut } from './gaps.ts';
import { type ComposeLogin, loginAt } from './logins.ts';
import { type ComposeMember, isNear, waitsFor } from './member.ts';
import { imageOf, mentionsOf } from './roles.ts';
import type { ComposeService } from './service.ts';

export type ComposeServer = ProposedServer['wanted'] & { readonly service: ComposeService };

/**
 * An app that was proposed separately from the compose file: its language's tools build it, Kamal runs it, or the file
 * has no service for it (`isOutside`).
 */
export type OwnApp = { readonly service: ComposeService; readonly proposal: Proposal; readonly isOutside: boolean };

export interface ComposeClient {
  readonly member: ComposeMember;
  readonly server: ComposeServer;
  readonly login: ComposeLogin;
  /** Whether the client gets its own store on the server, or Redis' password. Otherwise it gets only a link. */
  readonly isAdmitted: boolean;
  readonly doubts: readonly Doubt[];
  /** None of the client's variables names the server, but its build or a mounted file may. */
  readonly hasFiles?: boolean;
}

/**
 * `SAVES_LOGIN` matches images whose installer writes the database's login into a file. `SETTINGS` matches the
 * directories where other images may keep such a file.
 */
const SAVES_LOGIN = /(?:^|\/)(?:nextcloud|owncloud|matomo|mediawiki|drupal|joomla|prestashop|moodle)(?:[:@/]|$)/;
const SETTINGS = /^\/(?:var\/www(?:\/html)?|app|bitnami.*|etc\/.*)$|\/conf(?:ig)?$/;

const REREAD =
  'It must read the login from variables at each start. Set those to {state-user:db}, {state-password:db} and ' +
  '{state-database:db}.';
const NEXTCLOUD = ' Nextcloud reads NC_dbuser, NC_dbpassword and NC_dbname.';

const mayNeedPassword = ({ written }: ComposeService): boolean =>
  /requirepass|aclfile|\.conf\b|(?:REDIS|VALKEY)_PASSWORD/.test(JSON.stringify(written));

/** Pairs each server with the members that use it, and decides which of them get a login. */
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
  // A member gets only one database, so the servers that a variable names are assigned first.
  for (const server of servers.toSorted((one, other) => isNamed(other) - isNamed(one))) {
    const { store } = SERVERS[server.kind];
    const isOwnStore = own?.proposal.postgres !== undefined && store === 'postgres';
    const calls = (member: ComposeMember): boolean => mentions(member, server) > 0 || waitsFor(member, server.service);
    const hasStore = (member: ComposeMember): boolean =>
      clients.some((one) => one.member === member && one.isAdmitted && SERVERS[one.server.kind].store !== null);

    const neighbours = members.filter((member) => isNear(member, server.service));
    const candidates = neighbours.flatMap((member) => {
      const isApp = member.partOf === undefined;
      const login = loginAt(server.service, server.kind, member, store === null || !hasStore(member));
      // A member can be a client although none of its variables names the server. Its code may name any Redis that it
      // could access under Compose. A database that no member calls is assumed to be the app's.
      const hadAccess = member.isContainer && (login.told.has('password') || !mayNeedPassword(server.service));
      const isImplied = store === null ? hadAccess || isApp : isApp && (isOwnStore || !neighbours.some(calls));
      const isIdle = isApp && own?.isOutside && !isOwnStore && !calls(member) && login.told.size === 0;
      const namesOtherServer =
        !calls(member) && [...member.environment].some(([name, { text }]) => text && namesServer(name));
      const isElsewhere =
        isApp && store !== null && (namesOtherServer || keepsDataElsewhere(store, calls(member), wishes, own));
      return (calls(member) || isImplied) && !isIdle && !isElsewhere ? { member, login } : [];
    });

    // A database belongs to its first client, so the members that have a variable for the password go first.
    const weight = ({ login }: (typeof candidates)[number]): number => Number(login.told.has('password'));
    for (const { member, login } of candidates.toSorted((one, other) => weight(other) - weight(one))) {
      // A login that names no database is assumed to use the same database as any other login.
      const sharesDatabase = ({ databases }: ComposeLogin): boolean =>
        databases.size * login.databases.size === 0 || [...databases].some((one) => login.databases.has(one));
      const owner = clients.find((one) => one.server === server && one.isAdmitted && sharesDatabase(one.login));
      const isAdmitted = store === null || (owner === undefined && !hasStore(member));
      const client = { member, server, login, isAdmitted };
      const doubts = isAdmitted ? loginGaps(client, isOwnStore && !member.partOf, own) : [sharedGap(client, owner)];
      // If the app is outside the compose file, a second database there is for tests, so it gets no client.
      if (isAdmitted || !own?.isOutside) clients.push({ ...client, doubts });
    }

    // The other containers can still reach the server by its name. Without a login, that gives them no access.
    for (const member of store === null || candidates.length === 0 || own?.isOutside ? [] : neighbours) {
      if (!member.isContainer || candidates.some((one) => one.member === member)) continue;
      const login = loginAt(server.service, server.kind, { environment: new Map(), isContainer: true }, false);
      const hasBindMount = member.service.mounts.some(({ type }) => type === 'bind');
      const hasFiles = member.port === undefined && (member.dockerfile !== undefined || hasBindMount);
      clients.push({ member, server, login, isAdmitted: false, doubts: [], hasFiles });
    }
  }
  return clients;
}

function keepsDataElsewhere(store: string, isCalled: boolean, { postgres }: Wishes, own: OwnApp | null): boolean {
  if (store === 'postgres' && postgres === false) return true;
  if (own === null || own.proposal.postgres !== undefined) return own !== null && store !== 'postgres';
  const hasSqlite = own.proposal.stores.some(({ kind }) => kind === 'sqlite');
  return !isCalled && (store === 'postgres' || hasSqlite);
}

/** Reports the members whose access to a server differs from what the compose file gave them. */
export function accessGaps(server: ComposeServer, clients: readonly ComposeClient[]): readonly Doubt[] {
  const { service, kind, target } = server;
  const isRedis = SERVERS[kind].store === null;
  const isAffected = (one: ComposeClient) =>
    isRedis ? one.member.isContainer && mayNeedPassword(service) : one.hasFiles;
  const names = clients.flatMap((one) => (one.server === server && isAffected(one) ? one.member.service.name : []));
  const [what, remedy] = isRedis
    ? [`is reached only by ${names.join(', ')}, with no password`, `See [[credential]] in ${target}.`]
    : [`has no login for ${names.join(', ')}`, `If it needs one, make it on ${target}, and use idunn env set.`];
  return names.length === 0 ? [] : [gap(`${service.name} ${what}`, remedy)];
}

type Client = Omit<ComposeClient, 'doubts'>;

function sharedGap({ member, server, login }: Client, owner: Client | undefined): Doubt {
  const [name, database] = [member.service.name, server.service.name];
  const what = owner
    ? `${name} shares ${database} with ${owner.member.service.name}, but a store belongs to one service`
    : `${name} also uses ${database}, but a service has only one database`;
  const renamed = owner ? ` The database has a new name, which idunn plan ${owner.member.target} shows.` : '';
  const remedy = `If it needs that, make a login on ${server.target}, and give it with idunn env set.${renamed}`;
  // If the owner depends on the server and this member does not, the two may merely share an env file. The missing
  // login then does not block.
  const isOther = owner && (imageOf(member.service) || name) !== imageOf(owner.member.service);
  const isBystander = isOther && waitsFor(owner.member, server.service) && !waitsFor(member, server.service);
  return leftOut(what, remedy, login.told.has('password') && !isBystander);
}

/**
 * Warns of problems with a client's login. `hasVariables` means that the app's own proposal has already found the
 * variables for the login.
 */
function loginGaps({ member, server, login }: Client, hasVariables: boolean, own: OwnApp | null): readonly Doubt[] {
  const { service, kind } = server;
  const isDatabase = SERVERS[kind].store !== null;
  const hadPassword = JSON.stringify(service.written).includes('requirepass');
  const needed = [
    // In a container, the server's name and usual port lead to it, and Redis asks for no password.
    ...(member.isContainer && !own?.isOutside ? [] : (['host'] as const)),
    ...(member.isContainer ? [] : (['port'] as const)),
    ...(isDatabase ? (['user', 'password', 'database'] as const) : []),
    ...(!isDatabase && (!member.isContainer || (hadPassword && login.told.size > 0)) ? (['password'] as const) : []),
  ];
  const missingParts = hasVariables ? [] : needed.filter((part) => !login.told.has(part));
  const slots = missingParts.map((part) => serverSlot(kind, service.name, part)).join(', ');
  const { name } = member.service;
  const what = `${name}: no variable tells it the ${missingParts.join(', ')} for ${service.name}, which Idunn chooses`;

  const several = login.databases.size > 1 ? 'databases' : login.users.size > 1 && 'logins';
  const merged = `${name} uses several ${several} of ${service.name}, and all its variables now lead to one`;

  const saves = SAVES_LOGIN.test(imageOf(member.service));
  const reread = REREAD + (imageOf(member.service).includes('nextcloud') ? NEXTCLOUD : '');
  const maySave = member.service.mounts.some(({ target, isReadOnly }) => !isReadOnly && SETTINGS.test(target));
  const saved = `${name} ${saves ? 'saves' : 'may save'} its login for ${service.name} in a file, but Idunn changes it`;

  return [
    ...(slots
      ? [leftOut(what, `Under [environment] of its binding, set the variables that it reads to ${slots}.`, true)]
      : []),
    ...(several && !own?.isOutside
      ? [leftOut(merged, 'See that one is enough, or make the other yourself.', true)]
      : []),
    ...(isDatabase && (saves || (maySave && !member.service.build))
      ? [(saves ? leftOut : gap)(saved, reread, saves)]
      : []),
  ];
}
