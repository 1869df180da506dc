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
import { closeCheckpoint } from '../follow/checkpoint.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { reject, run } from '../follow/submit.ts';
import { plain } from '../keys/authorize.ts';
import { printLines } from '../render/print.ts';
import { inFleet, valueOf } from '../secrets/secret.ts';
import { renderNotDeployed, renderVariableChanges, renderVariables } from './render.ts';

/** A deployment may need several attempts, because any concurrent command in the fleet breaks its preconditions. */
const DEPLOY_ATTEMPTS = 8;
const SAVING_ONLY = 'To save the change all the same, without a deployment, add --no-restart.';

export interface VariableOptions extends CommonOptions, FollowOptions {
  /** `false` with `--no-restart`. */
  readonly restart?: boolean;
  /** `false` with `--no-secret`. */
  readonly secret?: boolean;
  readonly force?: boolean;
  /** The release whose values the variables get. */
  readonly from?: string;
  readonly previous?: true;
  /** Each assignment's value is the name of a shared variable. Without one, that has the same name. */
  readonly fromShared?: true;
  /** The caller has saved and shown the change already, and says itself how to undo it. */
  readonly isSaved?: true;
}

/** A `value` of `null` removes the variable. An omitted value is read from standard input. */
export type Assignments = readonly { readonly name: string; readonly value?: string | null | undefined }[];

/** `idunn env set` and `idunn env unset`: the daemon edits the binding, and an ordinary `up` applies it. */
export const changeVariables = (
  environment: Environment,
  target: string,
  assignments: Assignments,
  options: VariableOptions,
): Promise<number> => inFleet(environment, options, (context) => saveAndDeploy(context, target, assignments, options));

export async function saveAndDeploy(
  context: Context,
  target: string,
  assignments: Assignments,
  options: VariableOptions,
): Promise<number> {
  const deploys = options.restart !== false;
  const names = assignments.map(({ name }) => name);

  const { from, previous, fromShared } = options;
  const shared = fromShared && {
    shared: Object.fromEntries(assignments.map(({ name, value }) => [name, value ?? name])),
  };
  const source = shared ?? (previous ? { previous: names } : from && { from: { release: from, names } });
  const baseRequest = await requestOf(context, target, source ? [] : assignments, options);
  const request = baseRequest.ok && source ? answered({ ...baseRequest.value, ...source }) : baseRequest;
  const saved = request.ok ? await context.client.changeVariables(target, request.value) : request;
  const shownExitCode = await show(context, Promise.resolve(saved), (changes) =>
    renderVariableChanges(options.isSaved ? { ...changes, changes: [], noEffect: undefined } : changes, deploys, from),
  );

  if (!request.ok || !saved.ok || !deploys || saved.value.ref === null) return shownExitCode;
  // A script may set a variable before the commit that uses it, so only an overridden one is a failure. An unused one
  // is deployed like any other, because that also applies the changes that `--no-restart` has saved.
  if (saved.value.noEffect === 'overridden' && !options.isSaved) {
    const reason = `The containers of ${target} keep their own ${names.join(', ')}, so Idunn deployed nothing.`;
    const code = reject(context, target, { code: 'compose-invalid', reason, remedy: saved.value.notes?.at(-1) ?? '' });
    await closeCheckpoint(context, target, saved.value.checkpoint, code);
    return code;
  }
  // To ask for the previous values again would undo the change.
  const repeat = { ...request.value, ...(previous && { previous: [] }) };
  const code = await deploy(context, repeat, { ...saved.value, ref: saved.value.ref }, options);
  const isUndone = await closeCheckpoint(context, target, saved.value.checkpoint, code);
  if (code !== EXIT.done && code !== EXIT.going && !context.json && !options.isSaved) {
    printLines(context.environment.err, isUndone ? [SAVING_ONLY] : renderNotDeployed(saved.value, fromShared));
  }
  return code;
}

/**
 * Redeploys the serving commit. The daemon refuses that if it accepted another command since the change was saved,
 * because that command may bring a newer commit. This function then saves the same change again, which only returns the
 * commit that serves now, and retries with that commit.
 */
function deploy(
  context: Context,
  request: ChangeVariablesRequest,
  { target, ref, expect, checkpoint }: VariableChanges & { readonly ref: string },
  options: FollowOptions,
  attemptsLeft = DEPLOY_ATTEMPTS - 1,
): Promise<number> {
  const retry = async (why: RefusalAnswer): Promise<number> => {
    const savedAgain = attemptsLeft === 0 ? null : await context.client.changeVariables(target, request);
    if (savedAgain?.ok === true && savedAgain.value.ref !== null) {
      // The first checkpoint is the one from before the change.
      const again = { ...savedAgain.value, ref: savedAgain.value.ref, ...(checkpoint && { checkpoint }) };
      return deploy(context, request, again, options, attemptsLeft - 1);
    }
    const reason = `Another command came before the deployment of the change to ${target}.`;
    const remedy = `Run this command again when idunn status ${target} shows that the other has ended.`;
    return reject(context, target, { ...why, reason, remedy });
  };

  const operationId = context.environment.freshId('op');
  const up = {
    kind: 'up',
    operationId,
    target,
    ref,
    ...(expect && { expect }),
    ...(checkpoint && { checkpoint }),
  } as const;
  return run(context, up, options, { 'state-changed': retry });
}

export async function requestOf(
  { environment, client }: Context,
  target: string,
  assignments: Assignments,
  { restart = true, secret, force = false, reason }: VariableOptions,
): Promise<Answer<ChangeVariablesRequest>> {
  const variables: ChangeVariablesRequest['variables'] = [];
  for (const { name, value } of assignments) {
    if (value !== undefined) {
      variables.push({ name, value });
      continue;
    }
    // Check first, so that the user does not type a value for an unreachable daemon or a misspelled target.
    const listed = await client.variables(target);
    if (!listed.ok) return listed;
    const read = await typedText(environment, name);
    if (!read.ok) return read;
    variables.push({ name, value: read.value });
  }
  const why = reason === undefined ? {} : { reason };
  return { ok: true, value: { variables, ...secrecyOf(assignments, secret), force, deploys: restart, ...why } };
}

/** The request's fields for `--secret` and `--no-secret`. Without either, the daemon judges each variable. */
export const secrecyOf = (
  assignments: Assignments,
  secret: boolean | undefined,
): Pick<ChangeVariablesRequest, 'secret' | 'public'> => ({
  secret: secret === true,
  ...(secret === false && { public: assignments.map(({ name }) => name) }),
});

/** Reads a value from standard input or a hidden prompt. */
export async function typedText(environment: Environment, name: string): Promise<Answer<string>> {
  const read = await valueOf(environment, name, {});
  if (!read.ok) return { ok: false, refusal: plain(read.refusal) };
  if (isUtf8(read.value) && !read.value.includes(0)) return answered(read.value.toString());
  return { ok: false, refusal: plain(refusal('secret-not-text', `The value of ${name} is no text.`)) };
}

/** `idunn env list TARGET`. */
export const listVariables = (environment: Environment, target: string, options: CommonOptions): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.variables(target), (list) => renderVariables(list, context.style)),
  );
