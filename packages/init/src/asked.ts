// Decides which of an app's remaining variables are generated, corrected for production, or asked of the operator.

import { posix } from 'node:path';
import { parseEnv } from 'node:util';
import { MARKS, startsWithMark } from '@idunn/kernel/messages';
import { isSetting } from '@idunn/schemas/variable-names';
import { selectsDevelopment } from './declared/development.ts';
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
const SIGNED_TOKENS =
  '(?:JWT|SESSION|COOKIE|CSRF|(?:NEXT_?|BETTER_)?AUTH|(?:JWT_)?(?:ACCESS|REFRESH)(?:_TOKEN)?|TOKEN)';
const SIGNED_LINKS = '(?:RESET_PASSWORD|PASSWORD_RESET|VERIFICATION|MAGIC_LINK)(?:_TOKEN)?';
export const SIGNING_KEY = new RegExp(
  '^(?:SECRET(?:_KEY(?:_BASE)?)?|(?:PASSWORD_|HASH_)?SALT|(?:NICEGUI_STORAGE|PAYLOAD|APP)_SECRET|' +
    `(?:${SIGNED_TOKENS}|${SIGNED_LINKS}|[A-Z]+_(?:SESSION|COOKIE|CSRF))_(?:SECRET(?:_KEY)?|SIGNING_KEY))$`,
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
const URL_PATH_NAME =
  /(?:(?:API|URL|PATH|ROUTE)_?PREFIX|(?:BASE|STATIC|MEDIA|API)_?URL|(?:CONTEXT|SUB|URL)_?PATH|URL_ROOT)$/;
export const IS_PATH = /^(?:file:|sqlite\w*:\/*)?(?:\/\w|\.(?:\/|$))|\.(?:db|sqlite3?)$/;
const LOCAL = /^(https?:\/\/)?(?:localhost|127\.0\.0\.1|(?:\w+\.)?example\.\w+)(?::\d+)?(\/?)$/;
/** For each way to turn development on, the opposite in the same spelling. */
const PRODUCTION_VALUES: Readonly<Record<string, string>> = {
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

/** Whether a variable holds a secret. That includes a server's URL, which usually has a password in it. */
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
    const pathStillWorks =
      (URL_PATH_NAME.test(name) && value.startsWith('/')) ||
      isTracked(facts, posix.normalize(value)) ||
      stores.some(({ mount }) => mount && value.includes(mount));
    const isLocal = /\$|:\/\/[^.]*(?:\/|$)/.test(value) && !LOCAL.test(value);
    return (IS_PATH.test(value) ? !pathStillWorks : isLocal) ? [] : { name, value, why: MARKS.carried + where };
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
  const appPrefix = ownPrefix(facts);
  const variables = new Map(proposal.variables.map((variable) => [variable.name, variable]));
  const asked = new Map(proposal.asked?.map((variable) => [variable.name, variable]));
  const guesses = [...proposal.guesses];
  // Many programs load a committed .env by themselves.
  const committed = parseEnv(textOf(facts, '.env') ?? '');
  const declared = declaredOf(facts).variables;
  const serviceEnvironment = deploymentOf(facts).server?.service?.environment;
  const onlyAsks = proposal.image !== undefined || isComplete(facts);
  const questions: Doubt[] = [];

  const addQuestion = (name: string, why: string, value: string, isUnsafe: boolean): void => {
    // A Dockerfile leaves its secrets to the operator, so they are asked for here. The key of Django or Flask is the
    // exception, because a trial checks that one.
    const isCheckedByTrial =
      name.endsWith('SECRET_KEY') &&
      needed(facts).some((dependency) => dependency === 'django' || dependency === 'flask');
    if (isUnsafe && value === '' && !serviceEnvironment && !preset.has(name) && !isCheckedByTrial)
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
  const signingKeys = [...fixed, ...keysBesideCode(facts), ...keys.map((name) => ({ name, where: 'its framework' }))];
  const readInCode: readonly ReadVariable[] = [
    ...readVariables(facts),
    ...signingKeys.map((key) => ({ ...key, fallback: null, purpose: 'secret' as const })),
  ];

  for (const name of new Set(
    [...declared, ...readInCode].map((variable) => variable.name).concat([...preset.keys()]),
  )) {
    // With a master key, Rails reads SECRET_KEY_BASE from its encrypted credentials.
    if (name === 'SECRET_KEY_BASE' && !serviceEnvironment?.has(name) && serviceEnvironment?.has('RAILS_MASTER_KEY'))
      continue;
    if (proposal.image && (variables.has(name) || asked.has(name) || serviceEnvironment?.has(name))) continue;
    const [inFile, inCode] = [
      declared.find((variable) => variable.name === name),
      readInCode.find((variable) => variable.name === name),
    ];
    const { value: proposedValue, isSecret: isStored = false } = variables.get(name) ?? {};
    // A stored secret, or a value with a placeholder, is settled already.
    if (isStored || typeof proposedValue === 'object' || proposedValue?.includes('{') === true) continue;
    // Find the value that the app would get. The first source that has one wins.
    const { value, where } = [
      { value: proposedValue, where: inFile?.where ?? 'its start command' },
      preset.get(name),
      { value: committed[name], where: '.env' },
      { value: inCode?.fallback, where: inCode?.where },
    ].find((source): source is Stated<string> => typeof source?.value === 'string') ?? {
      value: '',
      where: (inFile ?? inCode)?.where,
    };

    const unprefixed = name.replace(appPrefix, '');
    const isSecret = (inFile?.isSecret === true || purposeOf(name) === 'secret') && !isSetting(name, value);
    // If the code accepts an empty value, an address in an example file is no reason to ask for one.
    const writtenValue = inCode?.fallback === '' && ENV_EXAMPLES.test(inFile?.where ?? '') ? null : inFile?.written;
    const localAddress = OWN_ADDRESS.test(unprefixed) ? LOCAL.exec(value || (writtenValue ?? '')) : null;
    const origin = value === '' ? inFile?.where : where;

    const assign = (variable: Variable, what: string): void => {
      if (onlyAsks) return addQuestion(name, variable.why, variable.isSecret ? '' : 'VALUE', variable.isGuess !== true);
      variables.set(name, variable);
      asked.delete(name);
      guesses.push({
        ...declaredFact(what, variable.why),
        variable: name,
        ...(variable.isGuess === true && { kind: 'suspected' }),
      });
    };
    const askOperator = (why: AskedVariable['why']): void => {
      if (onlyAsks && !serviceEnvironment?.has(name))
        return addQuestion(name, why, isSecret ? '' : 'VALUE', isSecret && value !== '');
      variables.delete(name);
      asked.set(name, { name, why, isSecret: isSecret || holdsSecret(name) });
    };

    const loginPart =
      proposal.postgres && !proposal.image && (inFile?.isRequired || inFile?.value) ? loginPartOf(unprefixed) : null;
    // If the code has defaults for both NAME_SECRET and NAME_ID, its author ships a login for another service. A new
    // secret would not match that id, so none is asked for.
    const idName = name.replace(/_(?:SECRET|KEY)$/, '_ID');
    const isShipped =
      where === inCode?.where &&
      readInCode.some((variable) => variable.name === idName && idName !== name && variable.fallback);
    if (loginPart !== null && loginPart !== 'url') {
      variables.set(name, login(name, loginPart, `named in ${inFile?.where}`));
    } else if (serviceEnvironment?.has(name)) {
      if (proposedValue === undefined && inFile?.isRequired === true) askOperator(`${inFile.where} requires it`);
    } else if (
      inFile?.isGenerated === true ||
      signingKeys.some((key) => key.name === name) ||
      (SIGNING_KEY.test(unprefixed) && !(unprefixed.endsWith('SALT') && isSetting(name, value)))
    ) {
      assign(generatedSecret(name, `${where} names it as a key`), `${name} gets a random value once, as a secret`);
    } else if (selectsDevelopment(unprefixed, value) && Object.hasOwn(PRODUCTION_VALUES, value)) {
      // A value that the image or a deployment file declares is kept. It gets a separate question.
      if (preset.has(name) || inFile?.value === value) continue;
      assign(
        { name, value: PRODUCTION_VALUES[value] ?? '', why: `${where} would make it ${value}` },
        `${name} is set to ${PRODUCTION_VALUES[value]}`,
      );
    } else if (localAddress !== null && domain !== undefined) {
      const address = `${localAddress[1] === undefined ? '' : 'https://'}${domain}${localAddress[2]}`;
      assign({ name, value: address, why: `${origin} has ${localAddress[0]}`, isGuess: true }, `${name} is ${address}`);
    } else if (localAddress !== null) askOperator(`its public address; ${origin} has ${localAddress[0]}`);
    else if (
      isSecret &&
      value !== '' &&
      loginPartOf(unprefixed) === null &&
      inCode?.need !== 'conditional' &&
      !isShipped
    )
      askOperator(`its value in ${where} is public`);
    else if (
      proposedValue === undefined &&
      serviceEnvironment === undefined &&
      !preset.has(name) &&
      (inFile?.isRequired === true || (inCode?.need === 'required' && value === ''))
    )
      askOperator(`${inFile?.isRequired === true ? inFile.where : inCode?.where} requires it`);
  }

  const isSettled = ({ name }: { readonly name: string }): boolean => variables.has(name) || asked.has(name);
  const carried = [...variables.values()].filter(({ why }) => startsWithMark(why, 'carried'));
  for (const [why, group] of Map.groupBy(carried, (variable) => variable.why))
    guesses.push(declaredFact(`it is given ${group.map(({ name }) => name).join(', ')}`, why));
  const unsafeNames = questions.flatMap(({ isUnsafe, about }) => (isUnsafe ? about?.variable : [])).join(', ');
  return {
    ...(unsafeNames && { untried: `no deployment file sets a safe ${unsafeNames}` }),
    ...proposal,
    variables: [...variables.values()],
    asked: [...asked.values()].filter(({ name }) => !variables.has(name)),
    open: proposal.open.filter((variable) => !isSettled(variable)),
    guesses,
    doubts: [...unsafeDoubts(facts, proposal), ...questions, ...proposal.doubts],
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
  // Django's settings files are skipped here, because they are judged with the module that wraps them.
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
function unsafeDoubts(facts: Facts, { service, args, image }: Proposal): readonly Doubt[] {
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
