// Shows how a service's template has changed, and deploys that change on request.

import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type Answer, answered, type DeepReadonly, declined, type ServiceTemplate } from '@idunn/client';
import { messageOf } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import { deploy } from '../deploy/up.ts';
import type { UpOptions } from '../deploy/up-options.ts';
import type { Environment } from '../edge/environment.ts';
import { openCheckpoint, underCheckpoint } from '../follow/checkpoint.ts';
import { grantForDeployment } from '../machines/grant.ts';
import { dialogueOf, stopped } from '../project/questions.ts';
import { applySettings } from '../project/settings.ts';
import { short } from '../render/format.ts';
import { printLines } from '../render/print.ts';
import { NOT_FROM_HERE } from './add.ts';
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

const withUnixLines = (text: string): string => text.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n');

const linesOf = (text: string): string[] => (text === '' ? [] : text.replace(/\n$/, '').split('\n'));

function renderChange({ target, template: { app, commit, isEdited, isListed, undeployed, update } }: Described) {
  if (update === null) {
    const same = `The fetched catalogue has no newer template of ${app} for ${target}.`;
    const notLive = [
      `The newest compose file of ${target} is not live. To deploy it: idunn up ${target}`,
      `To change it first: ${howToEdit(target, 'edit that file')}`,
    ];
    return [isListed ? same : `No fetched catalogue has ${app}.`, ...(undeployed === null ? [] : notLive)];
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
    ...(undeployed === null ? [] : [`This also deploys earlier changes of ${target}’s file that are not live now.`]),
  ];
}

const howToEdit = (target: string, step: string): string =>
  `Run idunn catalogue diff ${target} --merged > compose.yaml, ${step}, ` +
  `and run idunn catalogue update ${target} --resolved compose.yaml`;

const howToResolve = (target: string): string => howToEdit(target, 'resolve the marked lines');

/** What an update would store. If the template has not changed, that is the file that is stored already. */
async function offerOf({ client }: Context, { target, template: { update } }: Described) {
  if (update !== null) return answered({ offer: update.offer, merged: update.merged });
  const stored = await client.readProject(target);
  if (!stored.ok) return stored;
  return answered({ offer: stored.value.commit, merged: withUnixLines(stored.value.texts[0]?.text ?? '') });
}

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
    const stored = await offerOf(opened.value, described.value);
    if (!stored.ok) return refuse(environment, opened.value.json, stored.refusal);
    const { merged, offer } = stored.value;
    return show(opened.value, Promise.resolve(described), () => linesOf(withOffer(merged, offer)));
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

const hasSettings = ({ env, grant }: UpdateOptions): boolean => (env ?? grant) !== undefined;

/** `idunn catalogue update SERVICE`. */
export async function updateFromTemplate(environment: Environment, target: string, options: UpdateOptions) {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const described = await describe(context, target);
  if (!described.ok) return refuse(environment, context.json, described.refusal);
  const { update, undeployed } = described.value.template;
  const hasNewFile = update !== null || options.resolved !== undefined;
  // An update that lacked a value or a grant is stored already, and its refusal advises to repeat it with that.
  if (!hasNewFile && !hasSettings(options)) return show(context, Promise.resolve(described), renderChange);

  const ref = hasNewFile ? await storeUpdate(context, described.value, options) : answered(undeployed);
  if (!ref.ok) return refuse(environment, context.json, ref.refusal);
  return underCheckpoint(context, target, await openCheckpoint(context, target), (own, request) =>
    changeAndDeploy(own, { target, ref: ref.value }, { ...options, ...request }),
  );
}

async function changeAndDeploy(context: Context, deployment: Parameters<typeof deploy>[1], options: UpdateOptions) {
  const [{ environment }, { target }] = [context, deployment];
  const applied = hasSettings(options) ? await applySettings(context, target, options, NOT_FROM_HERE) : null;
  if (applied?.ok === false) return refuse(environment, context.json, applied.refusal);
  const granted = await grantForDeployment(context, [target], options);
  if (!granted.ok) return refuse(environment, context.json, granted.refusal);
  return (await deploy(context, deployment, NOT_FROM_HERE, options)).exit;
}

/** Shows the change, asks, and stores the new compose file. Returns the ref that deploys it. */
async function storeUpdate(context: Context, described: Described, options: UpdateOptions): Promise<Answer<string>> {
  const { environment, client, json } = context;
  const { target, template } = described;
  const { resolved, reason } = options;
  const offered = await offerOf(context, described);
  if (!offered.ok) return offered;
  const change = template.update ? renderChange(described) : [`${resolved} replaces the compose file of ${target}.`];
  if (!json) printLines(environment.err, change);

  const text = await resolvedText(environment, options);
  if (!text.ok) return text;
  if (template.update?.conflicts.length && text.value === undefined)
    return declined(
      'template-conflict',
      `your edits of ${target} conflict with the new template`,
      howToResolve(target),
    );
  const { offer, merged } = offered.value;
  const file = text.value === undefined ? null : splitOffer(text.value);
  // A command that is repeated with a value or a grant has stored this very file before.
  const isStored = template.update === null && withUnixLines(file?.text ?? '') === merged;
  if (file?.offer !== undefined && file.offer !== offer && !isStored) {
    const why = `the template or the compose file of ${target} has changed since ${resolved} was merged`;
    return declined('state-changed', why, template.update ? howToResolve(target) : howToEdit(target, 'edit that file'));
  }
  const agreed = await agree(environment, target, options);
  if (!agreed.ok) return agreed;
  const request = { offer, text: file?.text, ...(reason !== undefined && { reason }) };
  const stored = await client.updateTemplate(target, request);
  return stored.ok ? answered(stored.value.ref) : stored;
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
