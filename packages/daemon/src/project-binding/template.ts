// Gives a template of Coolify's the variables that it asks for, as ordinary lines of its binding.
import type { Outcome } from '@idunn/kernel';
import {
  addressValue,
  type BindingDocument,
  generatedFormOf,
  parseBinding,
  rewriteBinding,
  type TemplateRequest,
  templateRequestIn,
  withSetting,
  withVariable,
} from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import { addressOf } from '../domains/host-variables.ts';
import { readRecord } from '../records.ts';

function withTemplateVariables(bound: BindingDocument, { generated, addresses }: TemplateRequest): string {
  const { environment, secret } = bound.binding;
  let { text } = bound.document;
  for (const name of generated.filter((one) => !Object.hasOwn(environment, one))) {
    if (!Object.hasOwn(secret, name)) text = withSetting(text, 'secret', name, '{ stored = true, generate = true }');
    text = withVariable(text, name, { secret: name });
  }
  for (const [name, path] of Object.entries(addresses).filter(([one]) => !Object.hasOwn(environment, one)))
    text = withVariable(text, name, { text: addressValue(name, addressOf(bound) + path) });
  return text;
}

/** Plans once more if the binding lacked such variables. The second plan then stores the generated values. */
export async function planWithTemplate<T>(
  { fleet }: Pick<DaemonContext, 'fleet'>,
  target: string,
  plan: () => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const planned = await plan();
  const request = planned.ok ? null : templateRequestIn(planned.refusal);
  if (request === null) return planned;
  await fleet.read();
  const bound = fleet.last.fleet.bindings.get(target);
  if (bound === undefined) return planned;
  const text = withTemplateVariables(bound, request);
  const parsed = parseBinding(text, bound.document.file);
  const written = parsed.ok ? await rewriteBinding(bound, text) : parsed;
  return written.ok ? plan() : written;
}

/** The secrets that a removal keeps with the data. Nobody else knows a template's passwords and keys. */
export async function secretsOfData(
  { fleet, store }: Pick<DaemonContext, 'fleet' | 'store'>,
  target: string,
): Promise<readonly string[]> {
  const binding = fleet.last.fleet.bindings.get(target)?.binding;
  if (binding?.compose === undefined || binding.preview_of !== undefined) return [];
  const [running] = (await readRecord(store, 'target', target))?.queue ?? [];
  const request = running === undefined ? undefined : (await readRecord(store, 'transaction', running))?.request;
  if (request?.kind === 'remove' && request.deleteState) return [];
  return Object.keys(binding.secret).filter((name) => binding.secret[name]?.generate && generatedFormOf(name) !== null);
}
