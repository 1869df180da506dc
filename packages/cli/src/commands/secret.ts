import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { resolve } from 'node:path';
import type { Answer, DeployKey, SecretChanges } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { bareLine, SECRET_LIMIT_BYTES } from '@idunn/kernel/text';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import { newDeployKey } from '../deploy-key.ts';
import type { Environment } from '../edge/environment.ts';
import { type HiddenPrompt, readUpTo } from '../edge/secret-input.ts';
import { parseEnvFile } from '../env-file.ts';
import { nextSteps, renderChanges, renderDeployKey, renderSecrets } from '../render/secrets.ts';
import { plural } from '../render/words.ts';
import { plain } from './authorize.ts';
import type { OperationOptions } from './restart.ts';
import { run } from './submit.ts';

const ENV_FILE_LIMIT_BYTES = 1_048_576;
const GENERATED_BYTES = 32;
const FAULTS_SHOWN = 10;
/** A line that came after the prompt had ended would go to the shell, and into its history (F30). */
const ENV_FILE_PROMPT: HiddenPrompt = {
  text: 'Paste or type the env file (hidden), then press Enter and Ctrl-D: ',
  endsWith: 'ctrl-d',
};

interface ChangeOptions extends CommonOptions {
  readonly reason?: string;
}

interface ValueOptions extends ChangeOptions {
  readonly generate?: boolean;
  readonly raw?: boolean;
}

export async function inFleet(
  environment: Environment,
  options: CommonOptions,
  act: (context: Context) => Promise<number>,
): Promise<number> {
  const opened = await openContext(environment, options);
  return opened.ok ? act(opened.value) : refuse(environment, options.json ?? false, opened.refusal);
}

const why = ({ reason }: ChangeOptions): { reason?: string } => (reason === undefined ? {} : { reason });

const invalid = (reason: string): Outcome<never> => refused(refusal('secret-input-invalid', reason));

const tooLarge = (name: string): Outcome<never> =>
  refused(refusal('secret-too-large', `The value of ${name} has more than ${SECRET_LIMIT_BYTES} bytes.`));

export async function valueOf(environment: Environment, name: string, options: ValueOptions): Promise<Outcome<Buffer>> {
  if (options.generate === true) return ok(Buffer.from(randomBytes(GENERATED_BYTES).toString('hex')));
  const prompt: HiddenPrompt = { text: `Value of ${name} (hidden): `, endsWith: 'line' };
  const input = await environment.secretInput?.(prompt, SECRET_LIMIT_BYTES + 2);
  const value = options.raw === true || !input ? input : bareLine(input);
  // The command before the pipe may have failed: an empty value must not replace a good one.
  if (!value || value.length === 0) return invalid(`No value was given for ${name}.`);
  return value.length > SECRET_LIMIT_BYTES ? tooLarge(name) : ok(value);
}

async function store(
  { environment, client }: Context,
  { target, name, existing }: { readonly target: string; readonly name: string; readonly existing: boolean },
  options: ValueOptions,
): Promise<Answer<SecretChanges>> {
  // Nobody should type a value for a daemon that is away, or for a target that is misspelt.
  const known = await client.secrets(target);
  if (!known.ok) return known;
  const value = await valueOf(environment, name, options);
  if (!value.ok) return { ok: false, refusal: plain(value.refusal) };
  return client.setSecrets(target, {
    secrets: [{ name, value: value.value.toString('base64') }],
    existing,
    ...why(options),
  });
}

const withNextSteps = (changes: SecretChanges): string[] => [...renderChanges(changes), ...nextSteps(changes)];

/** `idunn secret set TARGET NAME`. */
export const setSecret = (
  environment: Environment,
  target: string,
  name: string,
  options: ValueOptions,
): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, store(context, { target, name, existing: false }, options), withNextSteps),
  );

/** `idunn secret keygen TARGET [NAME]`: the private half goes into the secrets, and is never shown. */
export const generateDeployKey = (
  environment: Environment,
  target: string,
  name: string,
  options: ChangeOptions & { readonly replace?: boolean },
): Promise<number> =>
  inFleet(environment, options, (context) => {
    async function generate(): Promise<Answer<DeployKey>> {
      const known = await context.client.secrets(target);
      if (!known.ok) return known;
      if (options.replace !== true && known.value.secrets.some((one) => one.name === name && one.version !== null)) {
        return { ok: false, refusal: plain(refusal('secret-exists', `${target} has a stored secret ${name}.`)) };
      }
      const { privateKey, publicKey } = newDeployKey(`idunn-${target}`);
      const secrets = [{ name, value: Buffer.from(privateKey).toString('base64') }];
      const stored = await context.client.setSecrets(target, { secrets, existing: false, ...why(options) });
      if (!stored.ok) return stored;
      const bound = stored.value.changes.some((change) => change.bound);
      return { ok: true, value: { schema: 'idunn.deploy-key/v1', target, name, publicKey, bound } };
    }
    return show(context, generate(), renderDeployKey);
  });

/** `idunn secret rotate TARGET NAME`: a new value, and the handover to a process that has it. */
export const rotateSecret = (
  environment: Environment,
  target: string,
  name: string,
  options: ValueOptions & OperationOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const stored = await store(context, { target, name, existing: true }, options);
    const restarts = stored.ok && stored.value.changes.some(({ inUse }) => inUse);
    const code = await show(context, Promise.resolve(stored), restarts ? renderChanges : withNextSteps);
    if (!restarts) return code;
    const operationId = options.operationId ?? environment.freshId('op');
    return run(context, { kind: 'restart', operationId, target }, options);
  });

/** `idunn secret rotate --key`. */
export const rotateSecretKey = (environment: Environment, options: ChangeOptions): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.rotateSecretKey(why(options)), ({ reencrypted }) => [
      `A new key encrypts ${plural(reencrypted, 'secret')}. Back up secrets.key of the state directory again.`,
    ]),
  );

/** `idunn secret import TARGET [FILE]`: all of an env file, or nothing. */
export const importSecrets = (
  environment: Environment,
  target: string,
  file: string,
  options: ChangeOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const secrets = await readEnvFile(environment, file);
    if (!secrets.ok) return refuse(environment, context.json, secrets.refusal);
    return show(context, context.client.setSecrets(target, { secrets: secrets.value, ...why(options) }), withNextSteps);
  });

async function readEnvFile(
  environment: Environment,
  file: string,
): Promise<Outcome<{ name: string; value: string }[]>> {
  const named = file === '-' ? 'Standard input' : file;
  const bytes =
    file === '-'
      ? await environment.secretInput?.(ENV_FILE_PROMPT, ENV_FILE_LIMIT_BYTES)
      : await readUpTo(createReadStream(resolve(environment.directory, file)), ENV_FILE_LIMIT_BYTES);
  if (bytes && bytes.length > ENV_FILE_LIMIT_BYTES)
    return invalid(`${named} has more than ${ENV_FILE_LIMIT_BYTES} bytes.`);
  const parsed = parseEnvFile(bytes ?? Buffer.alloc(0));
  if ('faults' in parsed) return invalid(`${named}, ${parsed.faults.slice(0, FAULTS_SHOWN).join('; ')}.`);
  const values = [...parsed.values];
  if (values.length === 0) return invalid(`${named} has no NAME=VALUE line.`);
  const large = values.find(([, value]) => Buffer.byteLength(value) > SECRET_LIMIT_BYTES);
  if (large !== undefined) return tooLarge(large[0]);
  return ok(values.map(([name, value]) => ({ name, value: Buffer.from(value).toString('base64') })));
}

/** `idunn secret list [TARGET]`. */
export const listSecrets = (
  environment: Environment,
  target: string | undefined,
  options: CommonOptions,
): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.secrets(target), (list) => renderSecrets(list, context.style)),
  );

/** `idunn secret remove TARGET NAME`. */
export const removeSecret = (
  environment: Environment,
  target: string,
  name: string,
  options: ChangeOptions,
): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.removeSecret(target, { name, ...why(options) }), renderChanges),
  );
