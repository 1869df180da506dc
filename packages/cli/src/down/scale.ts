import type { ServiceSettings } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type Context, refuse, withSuggestion } from '../context.ts';
import type { OperationOptions } from '../deploy/restart.ts';
import { followSaved } from '../domains/domain.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { run } from '../follow/submit.ts';
import type { ReplicaArgument } from '../program/arguments.ts';
import { expectOf } from '../program/preconditions.ts';
import { printJson, printLines } from '../render/print.ts';
import { inFleet, why } from '../secrets/secret.ts';

type Counts = Readonly<Record<string, number | null>>;

/** `idunn scale TARGET N` runs the live release as N replicas. With `NAME=N`, it changes a project's binding. */
export const scale = (
  environment: Environment,
  target: string,
  wanted: readonly ReplicaArgument[],
  options: OperationOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const settings = await context.client.settings(target);
    if (settings.ok && settings.value.sections.includes('replicas')) {
      const counts = countsByName(settings.value, wanted);
      if (!counts.ok) return refuse(environment, context.json, counts.refusal);
      return scaleContainers(context, settings.value, counts.value, options);
    }
    // A tenant cannot read the settings, and may still scale.
    const [only, ...others] = wanted;
    if (only?.name === null && only.count !== null && others.length === 0) {
      const operationId = options.operationId ?? environment.freshId('op');
      return run(context, { kind: 'scale', operationId, target, replicas: only.count }, options);
    }
    if (!settings.ok) return refuse(environment, context.json, withSuggestion(settings.refusal));
    const remedy = `Give one number, as in: idunn scale ${target} 2`;
    return refuse(environment, context.json, refusal('request-invalid', `${target} is scaled as a whole.`, { remedy }));
  });

/** A number without a name is that of the first website, or of the only service. */
function countsByName({ target, replicas }: ServiceSettings, wanted: readonly ReplicaArgument[]): Outcome<Counts> {
  const main = (replicas.length === 1 ? replicas[0] : replicas.find(({ isFirstWebsite }) => isFirstWebsite))?.service;
  if (main === undefined && wanted.some(({ name }) => name === null)) {
    const remedy = `Name the service, as in: idunn scale ${target} ${replicas[0]?.service ?? 'worker'}=2`;
    return refused(refusal('request-invalid', `${target} runs no website that the number could mean.`, { remedy }));
  }
  const counts = Object.fromEntries(wanted.map(({ name, count }) => [name ?? main, count]));
  if (Object.keys(counts).length === wanted.length) return ok(counts);
  return refused(
    refusal('request-invalid', 'One service has two numbers.', { remedy: 'Give each service one number.' }),
  );
}

async function scaleContainers(
  context: Context,
  { target, digest }: ServiceSettings,
  replicas: Counts,
  options: OperationOptions,
): Promise<number> {
  const { environment, client, json } = context;
  const { operationId } = options;
  const request = { digest, replicas, ...why(options), ...expectOf(options), ...(operationId && { operationId }) };
  const saved = await client.changeSettings(target, request);
  if (!saved.ok) return refuse(environment, json, saved.refusal);
  const { notes, deployment } = saved.value;
  if (json) printJson(environment, saved.value);
  else printLines(environment.out, notes);
  if (deployment === null) return EXIT.done;
  return followSaved(context, target, deployment, options);
}
