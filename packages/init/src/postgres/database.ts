import { deploymentOf, isComplete, serverOf } from '../declared/index.ts';
import type { Facts } from '../facts.ts';
import { findDependency } from '../guess/dependencies.ts';
import { embedsWorkload } from '../guess/embedded.ts';
import { readVariables } from '../guess/environment.ts';
import { defaultsToSqlite } from '../guess/state.ts';
import { serverSigns, sqliteSign } from '../guess/state-signs.ts';
import {
  declaredFact,
  type Guess,
  type Proposal,
  protocolOf,
  suspicion,
  type Variable,
  type Wishes,
} from '../model.ts';
import { BUILD_URL, login, loginPartOf, loginSlot, loginsOf, POSTGRES_STORE, urlLogin } from './logins.ts';

/** The evidence that a program uses PostgreSQL, and the variables that give it a login. */
export interface FoundDatabase {
  readonly because: string;
  /** The only evidence is a driver among the dependencies. */
  readonly isSuspected?: boolean;
  readonly variables: readonly Variable[];
}

/** These drivers connect only to their vendor's hosted database, so they cannot use one that Idunn creates. */
const HOSTED_ONLY = /^(?:@neondatabase\/serverless|@vercel\/postgres|@prisma\/(?:adapter-neon|extension-accelerate))$/;
/** A SQLite file, or a host that is neither the developer's machine nor a service of the same file. */
const ELSEWHERE = /^(?:sqlite|file:)|^(?:[\w+:]+\/\/(?:[^/]*@)?)?(?!127\.0\.0\.1|host\.docker)[\w-]+\.[^@]*$/;
export const ASKED = 'you said --postgres';

/**
 * Sets `postgres: false` if the deployment files show no need for it, if Idunn cannot manage it, or if one of the
 * `given` variables already names a server. An explicit choice by the operator stays.
 */
export function decidePostgres(facts: Facts, wishes: Wishes, given: readonly string[]): Wishes {
  const { platform, files } = deploymentOf(facts);
  const isDeclared = [platform, ...files].some((file) =>
    file?.others?.some(({ image }) => serverOf(image) === 'postgres'),
  );
  const isRuledOut =
    (!isDeclared && (wishes.builder === 'dockerfile' || isComplete(facts))) ||
    wishes.asItIs === true ||
    wishes.embedded ||
    embedsWorkload(facts) !== null ||
    wishes.stores.some(({ kind }) => kind === 'sqlite') ||
    findDependency(facts, HOSTED_ONLY) !== null ||
    given.some(namesServer) ||
    platform?.variables?.some(({ name, written }) => namesServer(name) && ELSEWHERE.test(written ?? ''));
  return wishes.postgres === undefined && isRuledOut ? { ...wishes, postgres: false } : wishes;
}

export const namesServer = (variable: string): boolean =>
  variable === 'SPRING_DATASOURCE_URL' || ['url', 'host'].includes(loginPartOf(variable) ?? '');

/** The evidence for PostgreSQL: a deployment file names it, or it is the only SQL server with a driver. */
export function postgresSign(facts: Facts): Omit<FoundDatabase, 'variables'> | null {
  const [first, other] = serverSigns(facts).filter(({ name }) => name.includes('SQL'));
  return first?.name === 'PostgreSQL' && (first.isDeclared || other === undefined)
    ? { because: first.because, isSuspected: !first.isDeclared }
    : null;
}

/** The database of a program whose framework does not say where its data is. */
export function findDatabase(facts: Facts, { postgres }: Wishes): FoundDatabase | null {
  const sign = postgresSign(facts) ?? (postgres === true ? { because: ASKED } : null);
  if (postgres === false || sign === null) return null;
  const variables = loginsOf(facts);
  if (postgres === true)
    return { ...sign, variables: variables.length > 0 ? variables : [urlLogin(facts, 'DATABASE_URL', ASKED)] };
  // If the app also has a SQLite driver, SQLite wins, unless the app needs a URL that has no SQLite default.
  const urls = readVariables(facts).filter(({ purpose }) => purpose === 'state-url');
  const isDeclared = serverSigns(facts)[0]?.isDeclared === true;
  const isSqlite = !isDeclared && sqliteSign(facts) !== null && (urls.length === 0 || urls.some(defaultsToSqlite));
  return isSqlite || variables.length === 0 ? null : { ...sign, variables };
}

/**
 * The database of an ORM whose configuration at `where` reads a URL from `variables`. Login variables that the app's
 * sources read are added.
 */
export function databaseAt(
  facts: Facts,
  variables: readonly (string | undefined)[],
  where: string,
  { postgres }: Wishes,
): { readonly postgres: FoundDatabase; readonly buildVariables: Record<string, string> } | null {
  const names = [...new Set(variables)].filter((name) => name !== undefined);
  const all = [
    ...names.map((name) => login(name, 'url', `read in ${where}`)),
    ...loginsOf(facts).filter(({ name }) => !names.includes(name)),
  ];
  if (postgres === false || all.length === 0) return null;
  const urls = all.filter(({ value }) => value === loginSlot('url'));
  return {
    postgres: { because: `${where} names it`, variables: all },
    buildVariables: Object.fromEntries(urls.map(({ name }) => [name, BUILD_URL])),
  };
}

const NO_LOGIN = {
  what: 'it gets no PostgreSQL store, since its settings for production would not use Idunn’s login',
  remedy: 'Let them take one PostgreSQL database from DATABASE_URL, commit that, and run idunn init --postgres again.',
};

/** Adds the store and its variables to a proposal, and says how its deployments will go. */
export function withDatabase(proposal: Proposal, database: FoundDatabase | null, { postgres }: Wishes): Proposal {
  if (database === null) return postgres ? { ...proposal, doubts: [NO_LOGIN, ...proposal.doubts] } : proposal;
  const { stores, health, variables, guesses, doubts } = proposal;
  const names = database.variables.map(({ name }) => name);
  // A driver shows only that the app can use PostgreSQL, so it gives a suspicion and not a fact.
  const databaseGuess = (database.isSuspected ? suspicion : declaredFact)(
    `Idunn creates its PostgreSQL database, and gives each build a login${names[0] ? ` in ${names.join(', ')}` : ''}`,
    database.because,
  );
  const files = stores.map(({ path, mount }) => mount ?? path).join(' and ');
  const pause = {
    what: `it also keeps ${files}, so each deployment stops the old build first, and requests wait meanwhile`,
    remedy:
      'If two versions may write those files at once, add shared_writers = true to [state] in the binding. ' +
      'If it needs no such files, delete that store in the recipe, and add overlap = true instead.',
  };
  return {
    ...proposal,
    postgres: { id: POSTGRES_STORE, overlap: stores.length === 0 && protocolOf(health) === 'http' },
    variables: [...variables.filter(({ name }) => !names.includes(name)), ...database.variables],
    guesses: [...guesses, databaseGuess],
    doubts: [...doubts.filter(({ about }) => about?.server !== 'PostgreSQL'), ...(stores.length === 0 ? [] : [pause])],
  };
}

export const isLoginOf = (database: FoundDatabase | null, variable: string): boolean =>
  database?.variables.some(({ name }) => name === variable) ?? false;

/** Why a directory that the settings name for uploads gets no store beside PostgreSQL. */
export const noUploads = (directory: string): Guess =>
  suspicion(
    `${directory} is not kept; if you add uploads, run idunn init again`,
    'nothing shows uploads, and with files beside the database, requests wait in every deployment',
  );
