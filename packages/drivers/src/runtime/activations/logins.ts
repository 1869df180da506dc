import { join } from 'node:path';
import type { LaunchRequest } from '@idunn/authority';
import { loginVariables, type StateContract, serverStoreOf, traitsOf } from '@idunn/config';
import { digestBytes, type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import type { SecretValue } from '@idunn/system';
import { placePrivate, readOwnIfThere } from '@idunn/system/files';
import type { StartRequest } from '../supervisor/start-request.ts';
import { activationFiles } from './activation-directory.ts';
import type { WorkloadDriverOptions } from './options.ts';
import { loginSecretNames, rememberSecrets } from './secrets.ts';

// Gives programs their logins to a database server. A login is stored in Idunn's private copy of the activation's
// secrets, where log redaction and the attendant find it. The program gets no file, because a plain `exec` could read
// it.

const LOGIN = 'idunn.login';
/** Serializes the writes, because two processes of one activation may start at once and write the same file. */
const turns = new Turns();

const secretOf = (name: string, text: string): SecretValue => ({ name, bytes: Buffer.from(text) });

const storedFile = ({ roots }: WorkloadDriverOptions, activation: string, name: string): string =>
  join(activationFiles(roots.runtime, activation).keptSecrets, name);

/** The secret that keeps the password of a rehearsal or a migration out of its log. */
export const loginSecret = (url: string): SecretValue => secretOf(LOGIN, url);

/** Adds the variables of a login to a command. */
export function withLogin<Request extends Pick<StartRequest, 'state' | 'command'>>(
  request: Request,
  login: StartRequest['login'],
): Request {
  const { state, command } = request;
  const server = serverStoreOf(state);
  if (login === undefined || server === undefined) return request;
  const environment = { ...command.environment, ...loginVariables(server, login.url) };
  return { ...request, login, command: { ...command, environment } };
}

/** Gives the main process its login. The URL is read at the start, so a spare activation gets the current address. */
export async function withServiceLogin(
  request: StartRequest,
  options: WorkloadDriverOptions,
): Promise<Outcome<StartRequest>> {
  const { state } = request;
  const server = serverStoreOf(state);
  if (!state || server === undefined) return ok(request);
  const url = await loginUrl(state, 'service', request.activation.activation, options);
  if (!url.ok) return url;
  const filled = loginVariables(server, url.value);
  const values = Object.entries(loginSecretNames(state)).map(([key, name]) => secretOf(name, filled[key] ?? ''));
  const stored = await storeSecrets(request, [loginSecret(url.value), ...values], options);
  return stored.ok ? ok(withLogin(request, { url: url.value })) : stored;
}

/** Gives a companion, a job or `exec --with-lease` the login that ends with the lease (P1). */
export async function withHolderLogin(
  request: StartRequest,
  options: WorkloadDriverOptions,
): Promise<Outcome<StartRequest>> {
  const login = await holderLogin(request, options);
  return login.ok ? ok(withLogin(request, login.value)) : login;
}

/**
 * Gives a plain `exec` a read-only login. If the server is unreachable, the command runs without a login. It also gets
 * none from a server that fences by login, because opening a login there changes the privileges of every table.
 */
export async function withReaderLogin(request: StartRequest, options: WorkloadDriverOptions): Promise<StartRequest> {
  const { state } = request;
  if (!state || !traitsOf(state).hasServer || traitsOf(state).isFencedByLogin) return request;
  const url = await options.logins?.urlOf(state, { kind: 'reader' });
  return url?.ok ? withLogin(request, { url: url.value }) : request;
}

/** Returns the lease holder's login, and has the activation's logs redact it. `undefined` without a server. */
export async function holderLogin(
  request: Omit<LaunchRequest, 'start'>,
  options: WorkloadDriverOptions,
): Promise<Outcome<StartRequest['login']>> {
  const { state, requestId } = request;
  if (!state || !traitsOf(state).hasServer) return ok(undefined);
  const { activation } = request.activation;
  const url = await loginUrl(state, 'holder', activation, options);
  if (!url.ok) {
    return refused(refusal('join-closed', `${requestId} cannot start in ${activation}. ${url.refusal.reason}`));
  }
  // The secret is named by its role. An activation that gets the lease again has a new role, and its logs may show both
  // logins.
  const role = digestBytes(new URL(url.value).username).slice(-8);
  const stored = await storeSecrets(request, [secretOf(`${LOGIN}.${role}`, url.value)], options);
  return stored.ok ? ok({ url: url.value }) : stored;
}

/** Whether a new start would get another URL. A new password of Idunn's own role changes nothing for the program. */
export async function loginChanged(
  activation: string,
  state: StateContract | undefined,
  options: WorkloadDriverOptions,
): Promise<boolean> {
  if (!state || !traitsOf(state).hasServer) return false;
  const givenUrl = readOwnIfThere(storedFile(options, activation, LOGIN));
  const url = await loginUrl(state, 'service', activation, options);
  return !url.ok || (givenUrl !== null && givenUrl !== url.value);
}

function loginUrl(
  state: StateContract,
  kind: 'service' | 'holder',
  activation: string,
  { logins }: WorkloadDriverOptions,
): Promise<Outcome<string>> {
  if (logins === undefined) throw new TypeError('this driver was made without logins');
  return logins.urlOf(state, { kind, activation });
}

function storeSecrets(
  { target, activation: { activation } }: Pick<LaunchRequest, 'target' | 'activation'>,
  values: readonly SecretValue[],
  options: WorkloadDriverOptions,
): Promise<Outcome<'kept'>> {
  const fileOf = (name: string): string => storedFile(options, activation, name);
  return turns.take(activation, async () => {
    const changed = values.filter(({ name, bytes }) => readOwnIfThere(fileOf(name)) !== bytes.toString());
    const remembered = await rememberSecrets(options, target, activation, changed);
    if (remembered.ok) for (const { name, bytes } of changed) await placePrivate(fileOf(name), bytes);
    return remembered;
  });
}
