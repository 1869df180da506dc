import { isUtf8 } from 'node:buffer';
import type { Answer, ChangeVariablesRequest, VariableChanges } from '@idunn/client';
import { refusal } from '@idunn/kernel';
import { type CommonOptions, type Context, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { printLines } from '../render/print.ts';
import { renderNotDeployed, renderVariableChanges, renderVariables } from '../render/variables.ts';
import { plain } from './authorize.ts';
import type { FollowOptions } from './follow.ts';
import { inFleet, valueOf } from './secret.ts';
import { run } from './submit.ts';

interface ChangeOptions extends CommonOptions, FollowOptions {
  /** `false` with `--no-restart`. */
  readonly restart?: boolean;
  readonly secret?: boolean;
  readonly force?: boolean;
}

/** A `value` of `null` takes the variable out; one that is left out is read from standard input. */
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
    const saved = await save(context, target, typed, options);
    const shown = await show(context, Promise.resolve(saved), (changes) => renderVariableChanges(changes, deploys));
    if (!saved.ok || !deploys || saved.value.ref === null) return shown;
    const operationId = environment.freshId('op');
    const code = await run(context, { kind: 'up', operationId, target, ref: saved.value.ref }, options);
    if (code !== EXIT.done && code !== EXIT.going && !context.json) {
      printLines(environment.err, renderNotDeployed(saved.value));
    }
    return code;
  });

async function save(
  { environment, client }: Context,
  target: string,
  typed: Typed,
  { restart = true, secret = false, force = false, reason }: ChangeOptions,
): Promise<Answer<VariableChanges>> {
  const variables: ChangeVariablesRequest['variables'] = [];
  for (const { name, value } of typed) {
    if (value !== undefined) {
      variables.push({ name, value });
      continue;
    }
    // Nobody should type a value for a daemon that is away, or for a target that is misspelt.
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
  return client.changeVariables(target, { variables, secret, force, deploys: restart, ...why });
}

/** `idunn env list TARGET`. */
export const listVariables = (environment: Environment, target: string, options: CommonOptions): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.variables(target), (list) => renderVariables(list, context.style)),
  );
