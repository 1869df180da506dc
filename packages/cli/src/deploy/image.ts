// What `idunn up --image` does before it deploys.
import { type Answer, answered, declined } from '@idunn/client';
import { registrySecretOf } from '@idunn/init';
import { type Context, isTenant, refuse, serverOf } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { type ImageOptions, initImage } from '../init/image.ts';
import { runOnServer } from '../remote/run-on-server.ts';
import { storeSecret } from '../secrets/secret.ts';
import { requestOf } from '../variables/env.ts';

export interface UpImageOptions extends ImageOptions {
  /** `NAME=VALUE` */
  readonly env?: readonly string[];
  /** The names of variables whose values are asked for. */
  readonly secret?: readonly string[];
}

/** The options of `up` that are passed on to `init`, which writes the binding. */
const FOR_INIT = [
  'image',
  'domain',
  'agreeToTerms',
  'port',
  'containerPort',
  'health',
  'tcp',
  'volume',
  'registryUser',
  'machine',
  'json',
] as const;

/** Runs `init --image` on the fleet's machine, and returns its exit code. */
export async function writeBinding(environment: Environment, target: string, options: UpImageOptions): Promise<number> {
  const server = serverOf(environment);
  if (server === undefined && !isTenant(environment))
    return initImage(environment, [], { ...options, target, forUp: true });
  const words = FOR_INIT.flatMap((name) => {
    const flag = `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    return [options[name] ?? []].flat().map((value) => (value === true ? flag : `${flag}=${value}`));
  });
  const argv = ['init', '--for-up', `--target=${target}`, ...words];
  const code =
    server === undefined || isTenant(environment)
      ? declined('operator-only', 'only the operator may write a binding', 'Leave --image out.')
      : await runOnServer({ ...environment, argv }, server.destination);
  return code.ok ? code.value : refuse(environment, options.json ?? false, code.refusal);
}

/** Stores the registry's token and the variables. A repeated command does not ask again for a secret that is stored. */
export async function giveValues(
  context: Context,
  target: string,
  options: Partial<Pick<UpImageOptions, 'env' | 'secret' | 'registryUser' | 'image'>>,
): Promise<Answer<unknown>> {
  const { env = [], secret = [], registryUser, image = '' } = options;
  const listed = secret.length > 0 || registryUser ? await context.client.secrets(target) : answered({ secrets: [] });
  if (!listed.ok) return listed;
  const isUnset = (name: string): boolean =>
    !listed.value.secrets.some((entry) => entry.name === name && entry.version !== null);
  const token = registrySecretOf(image);
  if (registryUser !== undefined && isUnset(token)) {
    const stored = await storeSecret(context, { target, name: token, existing: false }, {});
    if (!stored.ok) return stored;
  }

  const plain = env.map((word) => ({
    name: word.slice(0, word.indexOf('=')),
    value: word.slice(word.indexOf('=') + 1),
  }));
  for (const [typed, isSecret] of [
    [plain, false],
    [secret.filter(isUnset).map((name) => ({ name })), true],
  ] as const) {
    if (typed.length === 0) continue;
    const request = await requestOf(context, target, typed, { restart: false, ...(isSecret && { secret: true }) });
    const saved = request.ok ? await context.client.changeVariables(target, request.value) : request;
    if (!saved.ok) return saved;
  }
  return answered(null);
}
