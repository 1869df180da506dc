import { isUtf8 } from 'node:buffer';
import {
  type Answer,
  answered,
  type ChangeVariablesRequest,
  type RefusalAnswer,
  type VariableChanges,
} from '@idunn/client';
import { refusal } from '@idunn/kernel';
import { type CommonOptions, type Context, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { reject, run } from '../follow/submit.ts';
import { plain } from '../keys/authorize.ts';
import { printLines } from '../render/print.ts';
import { inFleet, valueOf } from '../secrets/secret.ts';
import { offerToKeepBack } from './keep-back.ts';
import { renderNotDeployed, renderVariableChanges, renderVariables } from './render.ts';

/** A deployment may need several attempts, because any concurrent command in the fleet breaks its preconditions. */
const DEPLOY_ATTEMPTS = 8;

interface ChangeOptions extends CommonOptions, FollowOptions {
  /** `false` with `--no-restart`. */
  readonly restart?: boolean;
  readonly secret?: boolean;
  readonly force?: boolean;
  /** The release whose values the variables get. */
  readonly from?: string;
}

/** A `value` of `null` removes the variable. An omitted value is read from standard input. */
type Typed = readonly { readonly name: string; readonly value?: string | null | undefined }[];

/** `idunn env set` and `idunn env unset`: the daemon edits the binding, and an ordinary `up` applies it. */
export const changeVariables = (
  environment: Environment,
  target: string,
  typed: Typed,
  options: ChangeOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const deploys = options.restart !== false;
    const names = typed.map(({ name }) => name);
    const stopped = deploys ? await offerToKeepBack(context, target, options, names) : null;
    if (stopped !== null) return reject(context, target, stopped);
    const { from } = options;
    const given = await requestOf(context, target, from === undefined ? typed : [], options);
    const request =
      given.ok && from !== undefined ? answered({ ...given.value, from: { release: from, names } }) : given;
    const saved = request.ok ? await context.client.changeVariables(target, request.value) : request;
    const shown = await show(context, Promise.resolve(saved), (changes) =>
      renderVariableChanges(changes, deploys, from),
    );
    if (!request.ok || !saved.ok || !deploys || saved.value.ref === null) return shown;
    const code = await deploy(context, request.value, { ...saved.value, ref: saved.value.ref }, options);
    if (code !== EXIT.done && code !== EXIT.going && !context.json) {
      printLines(environment.err, renderNotDeployed(saved.value));
    }
    return code;
  });

/**
 * Redeploys the serving commit, unless another command was accepted since the change was saved. That command may bring
 * a newer commit, as polling does. In that case, repeating the same request changes nothing and returns the commit that
 * serves now.
 */
function deploy(
  context: Context,
  request: ChangeVariablesRequest,
  { target, ref, expect }: VariableChanges & { readonly ref: string },
  options: FollowOptions,
  attemptsLeft = DEPLOY_ATTEMPTS - 1,
): Promise<number> {
  const again = async (why: RefusalAnswer): Promise<number> => {
    const now = attemptsLeft === 0 ? null : await context.client.changeVariables(target, request);
    if (now?.ok === true && now.value.ref !== null) {
      return deploy(context, request, { ...now.value, ref: now.value.ref }, options, attemptsLeft - 1);
    }
    const reason = `Another command came before the deployment of the change to ${target}.`;
    const remedy = `Run this command again when idunn status ${target} shows that the other has ended.`;
    return reject(context, target, { ...why, reason, remedy });
  };
  const operationId = context.environment.freshId('op');
  const up = { kind: 'up', operationId, target, ref, ...(expect && { expect }) } as const;
  return run(context, up, options, { 'state-changed': again });
}

export async function requestOf(
  { environment, client }: Context,
  target: string,
  typed: Typed,
  { restart = true, secret = false, force = false, reason }: ChangeOptions,
): Promise<Answer<ChangeVariablesRequest>> {
  const variables: ChangeVariablesRequest['variables'] = [];
  for (const { name, value } of typed) {
    if (value !== undefined) {
      variables.push({ name, value });
      continue;
    }
    // Check first, so that the user does not type a value for an unreachable daemon or a misspelled target.
    const known = await client.variables(target);
    if (!known.ok) return known;
    const read = await valueOf(environment, name, {});
    if (!read.ok) return { ok: false, refusal: plain(read.refusal) };
    if (!isUtf8(read.value) || read.value.includes(0)) {
      return { ok: false, refusal: plain(refusal('secret-not-text', `The value of ${name} is no text.`)) };
    }
    variables.push({ name, value: read.value.toString() });
  }
  const why = reason === undefined ? {} : { reason };
  return { ok: true, value: { variables, secret, force, deploys: restart, ...why } };
}

/** `idunn env list TARGET`. */
export const listVariables = (environment: Environment, target: string, options: CommonOptions): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.variables(target), (list) => renderVariables(list, context.style)),
  );
