// Decides which of an app's remaining variables are generated, corrected for production, or asked of the operator.

import { posix } from 'node:path';
import { parseEnv } from 'node:util';
import { MARKS, startsWithMark } from '@idunn/kernel/messages';
import { selectsDevelopment } from './declared/development.ts';
import { isSetting } from './declared/documents.ts';
import { ENV_EXAMPLES, watches } from './declared/files.ts';
import { declaredOf, deploymentOf, isComplete } from './declared/index.ts';
import type { Stated } from './declared/model.ts';
import { evidence, type Facts, isTracked, placeOf, sources, textOf } from './facts.ts';
import { ownPrefix, purposeOf, type ReadVariable, readVariables } from './guess/environment.ts';
import {
  type AskedVariable,
  type Doubt,
  declaredFact,
  type Proposal,
  type Store,
  type Variable,
  type Wishes,
} from './model.ts';
import { isVariableName } from './names.ts';
import { login, loginPartOf } from './postgres/logins.ts';
import { needed } from './stacks/python/requirements.ts';

/**
 * Names of keys that only the app itself checks, so that any random value will do. A key for an outside service, such
 * as `STRIPE_SECRET_KEY`, must not match.
 */
const SIGNS = '(?:JWT|SESSION|COOKIE|CSRF|(?:NEXT_?|BETTER_)?AUTH|(?:JWT_)?(?:ACCESS|REFRESH)(?:_TOKEN)?|TOKEN)';
const LINKS = '(?:RESET_PASSWORD|PASSWORD_RESET|VERIFICATION|MAGIC_LINK)(?:_TOKEN)?';
export const SIGNING_KEY = new RegExp(
  '^(?:SECRET(?:_KEY(?:_BASE)?)?|(?:PASSWORD_|HASH_)?SALT|(?:NICEGUI_STORAGE|PAYLOAD|APP)_SECRET|' +
    `(?:${SIGNS}|${LINKS}|[A-Z]+_(?:SESSION|COOKIE|CSRF))_(?:SECRET(?:_KEY)?|SIGNING_KEY))$`,
);
const KEY_NAME = String.raw`\b(?:(?:wtf_csrf_|jwt_)?secret_key|(?:jwt|session)_?secret|secret(?=:))(?:["']\])?`;
/** A string with spaces counts as a key only in an assignment. After a colon, it is usually a label. */
const KEY_VALUE = String.raw`(?::?= *b?["'][^"'\n]{3,}|: *b?["'][^"'\s]{3,})["']`;
const FIXED_KEY = new RegExp(String.raw`^(?!.*\benv)[^#/\n]*(${KEY_NAME}) *${KEY_VALUE}[,;)\s]*$`, 'gim');
/** Flask's call, or the app's own, that lets each variable with a prefix replace a setting. */
const FROM_PREFIXED = /\.from_prefixed_env\((?:\)|(?:prefix=)?["'](\w+))|from_env\w*\(.*\bprefix=["']([A-Z]\w*)_["']/;
const OWN_ADDRESS =
  /^(?:(?:(?:SITE|BASE|PUBLIC|EXTERNAL|ROOT|NEXTAUTH|AUTH|BETTER_AUTH)_)?URL|SITE_ROOT|ORIGIN|(?:DEFAULT_)?DOMAIN)$/;
/** Names of variables whose value is the path of a URL, not a path on disk. */
const OF_A_URL =
  /(?:(?:API|URL|PATH|ROUTE)_?PREFIX|(?:BASE|STATIC|MEDIA|API)_?URL|(?:CONTEXT|SUB|URL)_?PATH|URL_ROOT)$/;
export const IS_PATH = /^(?:file:|sqlite\w*:\/*)?(?:\/\w|\.(?:\/|$))|\.(?:db|sqlite3?)$/;
const LOCAL = /^(https?:\/\/)?(?:localhost|127\.0\.0\.1|(?:\w+\.)?example\.\w+)(?::\d+)?(\/?)$/;
/** For each way to turn development on, the opposite in the same spelling. */
const OFF: Readonly<Record<string, string>> = {
  True: 'False',
  true: 'false',
  1: '0',
  on: 'off',
  yes: 'no',
  development: 'production',
  Development: 'Production',
  DEVELOPMENT: 'PRODUCTION',
  dev: 'prod',
  DEV: 'PROD',
};
const DEBUGGER = /^[^#\n]*\.run\(.*\bdebug\s*=\s*True/m;

/** A server's URL usually has a password in it. */
export const holdsSecret = (name: string): boolean =>
  purposeOf(name) === 'secret' ||
  /(?:DATABASE|DB|REDIS|MONGO\w*)_UR[LI]$|(?:STORAGE|ENCRYPTION|MASTER|APP)_KEY$/.test(name);

export const generatedSecret = (name: string, why: string): Variable => ({
  name,
  value: '',
  why,
  isSecret: true,
  isGenerated: true,
});

/** The values that the deployment files give to a server, for a build without a container. */
export const carriedVariables = (facts: Facts, stores: readonly Store[]): readonly Variable[] =>
  declaredOf(facts).variables.flatMap(({ name, value, isSecret, where }) => {
    if (value === null || isSecret || !isVariableName(name)) return [];
    // A path or a local server of the previous machine would be wrong here, so such a value is dropped.
    const isThere =
      (OF_A_URL.test(name) && value.startsWith('/')) ||
      isTracked(facts, posix.normalize(value)) ||
      stores.some(({ mount }) => mount && value.includes(mount));
    const isLocal = /\$|:\/\/[^.]*(?:\/|$)/.test(value) && !LOCAL.test(value);
    return (IS_PATH.test(value) ? !isThere : isLocal) ? [] : { name, value, why: MARKS.carried + where };
  });

/**
 * Settles the remaining variables: generates keys, turns development modes off, and asks for what only the operator
 * knows. For an image or a completely declared app, each change becomes a question instead. `preset` has the values
 * that the image sets itself, and `keys` names the variables that the framework signs with.
 */
export function withAskedVariables(
  facts: Facts,
  proposal: Proposal,
  { domains: [domain] = [] }: Wishes,
  preset: ReadonlyMap<string, Stated<string>> = new Map(),
  keys: readonly string[] = [],
): Proposal {
  const own = ownPrefix(facts);
  const variables = new Map(proposal.variables.map((one) => [one.name, one]));
  const asked = new Map(proposal.asked?.map((one) => [one.name, one]));
  const guesses = [...proposal.guesses];
  // Many programs load a committed .env by themselves.
  const committed = parseEnv(textOf(facts, '.env') ?? '');
  const declared = declaredOf(facts).variables;
  const stated = deploymentOf(facts).server?.service?.environment;
  const onlyAsks = proposal.image !== undefined || isComplete(facts);
  const questions: Doubt[] = [];
  const question = (name: string, why: string, value: string, isUnsafe: boolean): void => {
    // A Dockerfile leaves its secrets to the operator, so they are asked for here. The key of Django or Flask is the
    // exception, because a trial checks that one.
    const isTried = name.endsWith('SECRET_KEY') && needed(facts).some((one) => one === 'django' || one === 'flask');
    if (isUnsafe && value === '' && !stated && !preset.has(name) && !isTried)
      return void asked.set(name, { name, why, isSecret: true });
    const remedy = `If so, run idunn env set ${proposal.target} ${name}${value ? `=${value}` : ' --secret'}.`;
    questions.push({
      what: `does it need your own ${name}? ${why}`,
      remedy,
      about: { variable: name, field: { target: proposal.target, path: ['environment', name] } },
      ...(isUnsafe && { isUnsafe }),
    });
  };
  const fixed = fixedKeys(facts).flatMap(({ name, where }) => (name === null ? [] : { name, where }));
  const signing = [...fixed, ...keysBesideCode(facts), ...keys.map((name) => ({ name, where: 'its framework' }))];
  const read: readonly ReadVariable[] = [
    ...readVariables(facts),
    ...signing.map((one) => ({ ...one, fallback: null, purpose: 'secret' as const })),
  ];
  for (const name of new Set([...declared, ...read].map((one) => one.name).concat([...preset.keys()]))) {
    // With a master key, Rails reads SECRET_KEY_BASE from its encrypted credentials.
    if (name === 'SECRET_KEY_BASE' && !stated?.has(name) && stated?.has('RAILS_MASTER_KEY')) continue;
    if (proposal.image && (variables.has(name) || asked.has(name) || stated?.has(name))) continue;
    const [inFile, inCode] = [declared.find((one) => one.name === name), read.find((one) => one.name === name)];
    const { value: given, isSecret: isStored = false } = variables.get(name) ?? {};
    if (isStored || typeof given === 'object' || given?.includes('{') === true) continue;
    const { value, where } = [
      { value: given, where: inFile?.where ?? 'its start command' },
      preset.get(name),
      { value: committed[name], where: '.env' },
      { value: inCode?.fallback, where: inCode?.where },
    ].find((one): one is Stated<string> => typeof one?.value === 'string') ?? {
      value: '',
      where: (inFile ?? inCode)?.where,
    };
    const bare = name.replace(own, '');
    const isSecret = (inFile?.isSecret === true || purposeOf(name) === 'secret') && !isSetting(name, value);
    // If the code accepts an empty value, an address in an example file is no reason to ask for one.
    const shown = inCode?.fallback === '' && ENV_EXAMPLES.test(inFile?.where ?? '') ? null : inFile?.written;
    const local = OWN_ADDRESS.test(bare) ? LOCAL.exec(value || (shown ?? '')) : null;
    const origin = value === '' ? inFile?.where : where;
    const set = (variable: Variable, what: string): void => {
      if (onlyAsks) return question(name, variable.why, variable.isSecret ? '' : 'VALUE', variable.isGuess !== true);
      variables.set(name, variable);
      asked.delete(name);
      guesses.push({
        ...declaredFact(what, variable.why),
        variable: name,
        ...(variable.isGuess === true && { kind: 'suspected' }),
      });
    };
    const ask = (why: AskedVariable['why']): void => {
      if (onlyAsks && !stated?.has(name)) return question(name, why, isSecret ? '' : 'VALUE', isSecret && value !== '');
      variables.delete(name);
      asked.set(name, { name, why, isSecret: isSecret || holdsSecret(name) });
    };
    const part =
      proposal.postgres && !proposal.image && (inFile?.isRequired || inFile?.value) ? loginPartOf(bare) : null;
    // If the code has defaults for both NAME_SECRET and NAME_ID, its author ships a login for another service. A new
    // secret would not match that id, so none is asked for.
    const id = name.replace(/_(?:SECRET|KEY)$/, '_ID');
    const isShipped = where === inCode?.where && read.some((one) => one.name === id && id !== name && one.fallback);
    if (part !== null && part !== 'url') {
      variables.set(name, login(name, part, `named in ${inFile?.where}`));
    } else if (stated?.has(name)) {
      if (given === undefined && inFile?.isRequired === true) ask(`${inFile.where} requires it`);
    } else if (
      inFile?.isGenerated === true ||
      signing.some((one) => one.name === name) ||
      (SIGNING_KEY.test(bare) && !(bare.endsWith('SALT') && isSetting(name, value)))
    ) {
      set(generatedSecret(name, `${where} names it as a key`), `${name} gets a random value once, as a secret`);
    } else if (selectsDevelopment(bare, value) && Object.hasOwn(OFF, value)) {
      // A value that the image or a deployment file declares is kept. It gets a separate question.
      if (preset.has(name) || inFile?.value === value) continue;
      set({ name, value: OFF[value] ?? '', why: `${where} would make it ${value}` }, `${name} is set to ${OFF[value]}`);
    } else if (local !== null && domain !== undefined) {
      const address = `${local[1] === undefined ? '' : 'https://'}${domain}${local[2]}`;
      set({ name, value: address, why: `${origin} has ${local[0]}`, isGuess: true }, `${name} is ${address}`);
    } else if (local !== null) ask(`its public address; ${origin} has ${local[0]}`);
    else if (isSecret && value !== '' && loginPartOf(bare) === null && inCode?.need !== 'conditional' && !isShipped)
      ask(`its value in ${where} is public`);
    else if (
      given === undefined &&
      stated === undefined &&
      !preset.has(name) &&
      (inFile?.isRequired === true || (inCode?.need === 'required' && value === ''))
    )
      ask(`${inFile?.isRequired === true ? inFile.where : inCode?.where} requires it`);
  }
  const isSettled = ({ name }: { readonly name: string }): boolean => variables.has(name) || asked.has(name);
  const carried = [...variables.values()].filter(({ why }) => startsWithMark(why, 'carried'));
  for (const [why, same] of Map.groupBy(carried, (one) => one.why))
    guesses.push(declaredFact(`it is given ${same.map(({ name }) => name).join(', ')}`, why));
  const unset = questions.flatMap(({ isUnsafe, about }) => (isUnsafe ? about?.variable : [])).join(', ');
  return {
    ...(unset && { untried: `no deployment file sets a safe ${unset}` }),
    ...proposal,
    variables: [...variables.values()],
    asked: [...asked.values()].filter(({ name }) => !variables.has(name)),
    open: proposal.open.filter((one) => !isSettled(one)),
    guesses,
    doubts: [...unsafe(facts, proposal), ...questions, ...proposal.doubts],
  };
}

/**
 * The signing keys that an entry script or a Phoenix app reads. If such a variable is unset, the app may fall back to a
 * publicly known value.
 */
const keysBesideCode = (facts: Facts): readonly Pick<ReadVariable, 'name' | 'where'>[] =>
  [
    ...facts.texts
      .filter(({ path }) => /^(?:docker\/)?[\w-]*entrypoint[\w.-]*$/.test(path))
      .flatMap(({ path, text }) => [...text.matchAll(/\$\{(\w+):?-/g)].map(([, name = '']) => ({ name, where: path }))),
    ...facts.tracked
      .filter((path) => /^lib\/\w+_web\/endpoint\.ex$/.test(path))
      .map((where) => ({ name: 'SECRET_KEY_BASE', where })),
  ].filter(({ name }) => SIGNING_KEY.test(name));

/** The signing keys that the code holds as literals, each with the variable that replaces it, if there is one. */
function fixedKeys(facts: Facts): readonly { readonly name: string | null; readonly where: string }[] {
  const { match } = evidence(sources(facts), FROM_PREFIXED) ?? {};
  const prefix = match && (match[1] ?? match[2] ?? 'FLASK');
  // Django's settings are judged with the module that wraps them.
  const isDjango = facts.texts.some(({ text }) => /\bdjango\b|DJANGO_SETTINGS_MODULE/i.test(text));
  return sources(facts)
    .filter(({ path }) => !isDjango || !/settings.*\.py$/.test(path))
    .flatMap(({ path, text }) =>
      [...text.matchAll(FIXED_KEY)].map(({ 1: key = '', index }) => ({
        name: prefix && /^[A-Z_]+\b/.test(key) ? `${prefix}_${key.replace(/\W+$/, '')}` : null,
        where: placeOf(path, text, index),
      })),
    );
}

/** Warns of unsafe things that no variable can fix: a development server, a debugger, or a key in the code. */
function unsafe(facts: Facts, { service, args, image }: Proposal): readonly Doubt[] {
  const start = [service.module ?? service.path, ...(service.interpreterArgs ?? []), ...args]
    .filter((word) => typeof word === 'string')
    .join(' ');
  const server = !image && watches(start) ? start : null;
  const debugs = evidence(
    sources(facts).filter(({ path }) => path === service.path),
    DEBUGGER,
  );
  const key = fixedKeys(facts).find(({ name }) => name === null) ?? null;
  const serve = 'Name a server for production: idunn init -- PROGRAM ARGUMENT…';
  return [
    server === null ? null : { what: `it is started with ${server}, which is for development`, remedy: serve },
    debugs && { what: `${debugs.where} starts a debugger, which lets visitors run code`, remedy: serve },
    key && publicKey(key.where),
  ].flatMap((doubt) => (doubt === null ? [] : { ...doubt, isUnsafe: true }));
}

export const publicKey = (where: string): Doubt => ({
  what: `${where} holds a secret key, so whoever reads the repository can forge sessions`,
  remedy: 'Read it from the variable SECRET_KEY, commit that, and run idunn init again.',
  isUnsafe: true,
});
