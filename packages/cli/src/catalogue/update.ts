// Shows how a service's template has changed, and deploys that change on request.

import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type Answer, answered, type DeepReadonly, declined, type ServiceTemplate } from '@idunn/client';
import { messageOf } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import { deploy } from '../deploy/up.ts';
import type { UpOptions } from '../deploy/up-options.ts';
import type { Environment } from '../edge/environment.ts';
import { dialogueOf, stopped } from '../project/questions.ts';
import { short } from '../render/format.ts';
import { printLines } from '../render/print.ts';
import { splitOffer, withOffer } from './merged-file.ts';
import { warnOfFailures } from './search.ts';

type Described = DeepReadonly<ServiceTemplate & { template: NonNullable<ServiceTemplate['template']> }>;

/** Fetches the catalogues first, so that "unchanged" is no guess. */
async function describe(context: Context, target: string): Promise<Answer<Described>> {
  const { client } = context;
  const before = await client.getTemplate(target);
  const refreshed = before.ok && before.value.template !== null ? await client.refreshApps() : null;
  if (refreshed?.ok === false) return refreshed;
  const read = refreshed === null ? before : await client.getTemplate(target);
  if (!read.ok) return read;
  const { template } = read.value;
  if (template === null) {
    const remedy = 'Name a service that was added with idunn up NAME --app APP.';
    return declined('request-invalid', `${target} was not made from a catalogue’s template`, remedy);
  }
  warnOfFailures(context, refreshed?.value.catalogues.filter(({ name }) => template.app.startsWith(`${name}/`)) ?? []);
  return answered({ ...read.value, template });
}

const linesOf = (text: string): string[] => (text === '' ? [] : text.replace(/\n$/, '').split('\n'));

function renderChange({ target, template: { app, commit, isEdited, isListed, undeployed, update } }: Described) {
  if (update === null) {
    return [
      isListed ? `${target} has the newest template of ${app}.` : `No fetched catalogue has ${app} any more.`,
      ...(undeployed === null ? [] : [`That version is not live. To deploy it: idunn up ${target}`]),
    ];
  }
  const conflicts = update.conflicts.flatMap(({ line, yours, theirs }) => [
    `Conflict at line ${line}. You have:`,
    ...linesOf(yours).map((one) => `  ${one}`),
    'The template now has:',
    ...linesOf(theirs).map((one) => `  ${one}`),
  ]);
  return [
    `The template ${app} has changed from ${short(commit)} to ${short(update.commit)}:`,
    ...linesOf(update.difference),
    ...(isEdited && conflicts.length === 0 ? ['Your own edits stay.'] : conflicts),
  ];
}

const howToResolve = (target: string): string =>
  `Run idunn catalogue diff ${target} --merged > compose.yaml, resolve the marked lines, ` +
  `and run idunn catalogue update ${target} --resolved compose.yaml`;

/** `idunn catalogue diff SERVICE`. */
export async function showDifference(
  environment: Environment,
  target: string,
  options: CommonOptions & { readonly merged?: true },
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const described = await describe(opened.value, target);
  if (options.merged && described.ok && described.value.template.update === null) {
    const reason = `the template of ${target} has no change to merge`;
    return refuse(environment, opened.value.json, { code: 'request-invalid', reason, remedy: 'Leave out --merged.' });
  }
  return show(opened.value, Promise.resolve(described), (value) => {
    const { update } = value.template;
    if (update === null) return renderChange(value);
    if (options.merged) return linesOf(withOffer(update.merged, update.offer));
    const next = update.conflicts.length > 0 ? howToResolve(target) : `To deploy it: idunn catalogue update ${target}`;
    return [...renderChange(value), next];
  });
}

type UpdateOptions = UpOptions & { readonly resolved?: string };

/** `idunn catalogue update SERVICE`. */
export async function updateFromTemplate(environment: Environment, target: string, options: UpdateOptions) {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const described = await describe(context, target);
  const update = described.ok ? described.value.template.update : null;
  if (!described.ok || update === null) return show(context, Promise.resolve(described), renderChange);

  if (!context.json) printLines(environment.err, renderChange(described.value));
  const text = await resolvedText(environment, options);
  if (!text.ok) return refuse(environment, context.json, text.refusal);
  if (update.conflicts.length > 0 && text.value === undefined) {
    const reason = `your edits of ${target} conflict with the new template`;
    return refuse(environment, context.json, { code: 'template-conflict', reason, remedy: howToResolve(target) });
  }
  const resolved = text.value === undefined ? {} : splitOffer(text.value);
  if ('offer' in resolved && resolved.offer !== update.offer) {
    const reason = `the template or the compose file of ${target} has changed since ${options.resolved} was merged`;
    return refuse(environment, context.json, { code: 'state-changed', reason, remedy: howToResolve(target) });
  }
  const agreed = await agree(environment, target, options);
  const request = {
    offer: update.offer,
    ...resolved,
    ...(options.reason !== undefined && { reason: options.reason }),
  };
  const stored = agreed.ok ? await context.client.updateTemplate(target, request) : agreed;
  if (!stored.ok) return refuse(environment, context.json, stored.refusal);
  return (await deploy(context, { target, ref: stored.value.ref }, { kind: 'other' }, options)).exit;
}

async function resolvedText(
  { directory }: Environment,
  { resolved }: UpdateOptions,
): Promise<Answer<string | undefined>> {
  if (resolved === undefined) return answered(undefined);
  return readFile(resolve(directory, resolved), 'utf8').then(answered, (error: unknown) =>
    declined('request-invalid', `${resolved} cannot be read: ${messageOf(error)}`, 'Check the path after --resolved.'),
  );
}

async function agree(environment: Environment, target: string, options: UpdateOptions): Promise<Answer<unknown>> {
  const dialogue = dialogueOf(environment, options);
  if (dialogue === null)
    return declined('request-invalid', 'nobody has agreed to this change', 'Use a terminal, or add --yes.');
  const agreed = await dialogue.confirm(`Rehearse that on a copy of ${target}, and deploy it?`, true);
  return !agreed.ok || agreed.value ? agreed : stopped();
}
