// Which servers an app declares, and the variables by which it finds one.

import { SERVERS, type ServerProduct } from '@idunn/kernel';
import { declaredOf } from '../declared/index.ts';
import type { Facts } from '../facts.ts';
import { dependenciesOf } from '../guess/dependencies.ts';
import { readVariables } from '../guess/environment.ts';
import { serverSigns } from '../guess/state-signs.ts';
import type { Proposal } from '../model.ts';
import { LOGIN_AND_PLACE, type LoginPart, loginPartOf, loginSlot, loginsOf, partNamed } from '../postgres/logins.ts';

type Variables = Readonly<Record<string, string>>;

/** By package: the variable in which a queue's own worker command looks for Redis. No source of the app names it. */
const WORKER_VARIABLES: ReadonlyMap<string, string> = new Map([
  ['rq', 'RQ_REDIS_URL'],
  ['sidekiq', 'REDIS_URL'],
  ['resque', 'REDIS_URL'],
]);

/** The placeholder text that stands for one part of a server's login. */
export function serverSlot(kind: ServerProduct, link: string, part: LoginPart): string {
  if (SERVERS[kind].store !== null) return loginSlot(part);
  const [host, port, password] = ['host', 'port', 'secret'].map((field) => `{dependency-${field}:${link}}`);
  const url = `redis://:${password}@${host}:${port}`;
  return { url, host, port, password, user: 'default', database: '0' }[part] ?? url;
}

/** The value of a variable, by the end of its name: a part of the login, or else the URL in the form of `example`. */
export function serverValue(kind: ServerProduct, link: string, name: string, example: string | null = null): string {
  const part = partNamed(name.toUpperCase().split('_').at(-1) ?? '') ?? 'url';
  const slot = serverSlot(kind, link, part);
  if (part !== 'url' || example === null) return slot;
  if (SERVERS[kind].store === null) return slot + (/\/\d+$/.exec(example)?.[0] ?? '');
  const scheme = /^mysql(?:2|\+\w+)(?=:)/.exec(example)?.[0];
  return scheme ? `${scheme}://${LOGIN_AND_PLACE}` : slot;
}

/** The variables from which the sources or the deployment files take the address of such a server. */
export function serverVariables(facts: Facts, kind: ServerProduct, link: string): Variables {
  const { store, variablePrefixes } = SERVERS[kind];
  if (store === 'postgres')
    return Object.fromEntries(
      loginsOf(facts).flatMap(({ name, value }) => (typeof value === 'string' ? [[name, value]] : [])),
    );

  const declared = declaredOf(facts).variables.map(({ name, written }) => ({ name, fallback: written }));
  const ownPrefix = new RegExp(`^(?:${variablePrefixes})_`);
  const matching = [...readVariables(facts), ...declared].filter(({ name, fallback }) => {
    if (name.includes('TEST')) return false;
    const scheme = /^(\w+)[\w+]*:\/\//.exec(fallback ?? '')?.[1];
    if (scheme !== undefined) return scheme.startsWith(store ?? 'redis');
    if (store === null) return /(?:REDIS|VALKEY)_(?:UR[LI]|HOST|PORT|PASSWORD)$|^CELERY_BROKER_URL$/.test(name);
    return !/^(?:PG|POSTGRES)/.test(name) && loginPartOf(name.replace(ownPrefix, 'DB_')) !== null;
  });

  const workers = store === null ? dependenciesOf(facts).flatMap(({ name }) => WORKER_VARIABLES.get(name) ?? []) : [];
  // The worker must use the database number that the app does.
  const appVariable = matching.find(({ name }) => name === 'REDIS_URL') ??
    matching[0] ?? { name: 'REDIS_URL', fallback: null };
  const variables = [...workers.flatMap((name) => [appVariable, { ...appVariable, name }]), ...matching];
  return Object.fromEntries(variables.map(({ name, fallback }) => [name, serverValue(kind, link, name, fallback)]));
}

/** The MySQL and Redis servers for which an app has both a driver and variables. postgres/ handles PostgreSQL. */
export function declaredServers(facts: Facts, { stores, postgres }: Pick<Proposal, 'stores' | 'postgres'>) {
  const hasDatabase = postgres !== undefined || stores.some(({ kind }) => kind === 'sqlite');
  const signs = serverSigns(facts).map(({ name }) => name);
  const isOnlySql = !hasDatabase && signs.filter((name) => name.includes('SQL')).length === 1;
  return (isOnlySql ? (['mysql', 'redis'] as const) : (['redis'] as const))
    .filter((kind) => signs.includes(SERVERS[kind].title))
    .map((kind) => ({ kind, variables: Object.keys(serverVariables(facts, kind, kind)) }))
    .filter(({ variables }) => variables.length > 0);
}
