import { randomBytes } from 'node:crypto';
import type { Answer, SecretChanges } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { bareLine, SECRET_LIMIT_BYTES } from '@idunn/kernel/text';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { OperationOptions } from '../deploy/restart.ts';
import type { Environment } from '../edge/environment.ts';
import type { HiddenPrompt } from '../edge/secret-input.ts';
import { run } from '../follow/submit.ts';
import { plain } from '../keys/authorize.ts';
import { plural } from '../render/format.ts';
import { nextSteps, renderChanges, renderSecrets } from './render.ts';

const GENERATED_BYTES = 32;

export interface ChangeOptions extends CommonOptions {
  readonly reason?: string;
}

interface ValueOptions extends ChangeOptions {
  readonly generate?: boolean;
  readonly raw?: boolean;
  readonly previous?: true;
}

export async function inFleet(
  environment: Environment,
  options: CommonOptions,
  act: (context: Context) => Promise<number>,
): Promise<number> {
  const opened = await openContext(environment, options);
  return opened.ok ? act(opened.value) : refuse(environment, options.json ?? false, opened.refusal);
}

export const why = ({ reason }: ChangeOptions): { reason?: string } => (reason === undefined ? {} : { reason });

export const invalid = (reason: string): Outcome<never> => refused(refusal('secret-input-invalid', reason));

export const tooLarge = (name: string): Outcome<never> =>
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

export async function storeSecret(
  { environment, client }: Context,
  { target, name, existing }: { readonly target: string; readonly name: string; readonly existing: boolean },
  options: ValueOptions,
): Promise<Answer<SecretChanges>> {
  if (options.previous) return client.setSecrets(target, { secrets: [{ name, previous: true }], ...why(options) });
  // Check first, so that the user does not type a value for an unreachable daemon or a misspelled target.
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
    show(context, storeSecret(context, { target, name, existing: false }, options), withNextSteps),
  );

/** `idunn secret rotate TARGET NAME`: stores a new value, and hands over to a process that uses it. */
export const rotateSecret = (
  environment: Environment,
  target: string,
  name: string,
  options: ValueOptions & OperationOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const stored = await storeSecret(context, { target, name, existing: true }, options);
    const restarts = stored.ok && stored.value.changes.some(({ inUse }) => inUse);
    const code = await show(context, Promise.resolve(stored), restarts ? renderChanges : withNextSteps);
    if (!restarts) return code;
    const operationId = options.operationId ?? environment.freshId('op');
    const { ref } = stored.value;
    return run(
      context,
      { operationId, target, ...(ref === undefined ? { kind: 'restart' } : { kind: 'up', ref }) },
      options,
    );
  });

/** `idunn secret rotate --key`. */
export const rotateSecretKey = (environment: Environment, options: ChangeOptions): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.rotateSecretKey(why(options)), ({ reencrypted }) => [
      `A new key encrypts ${plural(reencrypted, 'secret')}. Back up secrets.key of the state directory again.`,
    ]),
  );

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
