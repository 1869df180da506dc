// Adds the variables that a Coolify template asks for to the project's binding, as ordinary lines.

import {
  addressValue,
  type Binding,
  type BindingDocument,
  generatedFormOf,
  parseBinding,
  passwordVariableOf,
  type TemplateRequest,
  templateRequestIn,
  withVariable,
} from '@idunn/config';
import { withSetting } from '@idunn/config/toml';
import type { Outcome } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import { visitedAddressOf } from '../domains/host-variables.ts';

function withTemplateVariables(
  bound: BindingDocument,
  { generated, addresses }: TemplateRequest,
  server?: string,
): string {
  const { environment, secret } = bound.binding;
  let { text } = bound.document;
  for (const name of generated.filter((variable) => !Object.hasOwn(environment, variable))) {
    if (!Object.hasOwn(secret, name)) text = withSetting(text, 'secret', name, '{ stored = true, generate = true }');
    text = withVariable(text, name, { secret: name });
  }
  for (const [name, path] of Object.entries(addresses).filter(([variable]) => !Object.hasOwn(environment, variable)))
    text = withVariable(text, name, { text: addressValue(name, visitedAddressOf(bound, server) + path) });
  return text;
}

/**
 * Plans a project. If its binding lacks variables that the template asks for, adds them and plans again. The second
 * plan stores the generated values.
 */
export async function planWithTemplate<T>(
  { fleet }: Pick<DaemonContext, 'fleet'>,
  target: string,
  plan: () => Promise<Outcome<T>>,
  serverOf: (binding: Binding) => Promise<{ readonly address: string } | undefined>,
): Promise<Outcome<T>> {
  const planned = await plan();
  const request = planned.ok ? null : templateRequestIn(planned.refusal);
  if (request === null) return planned;
  await fleet.read();
  const bound = fleet.last.fleet.bindings.get(target);
  if (bound === undefined) return planned;
  const text = withTemplateVariables(bound, request, (await serverOf(bound.binding))?.address);
  const parsed = parseBinding(text, bound.document.file);
  const written = parsed.ok ? await rewriteBinding(bound, text) : parsed;
  return written.ok ? plan() : written;
}

/**
 * The generated secrets without which a project's data is unusable. Only Idunn knows the passwords that it generated
 * for a template or for `idunn add`.
 */
export function generatedForData(binding: Binding | undefined): readonly string[] {
  if (binding?.compose === undefined || binding.preview_of !== undefined) return [];
  const passwords = (binding.compose.servers ?? []).map(({ kind }) => passwordVariableOf(kind));
  return Object.keys(binding.secret).filter(
    (name) => binding.secret[name]?.generate && (generatedFormOf(name) !== null || passwords.includes(name)),
  );
}

/** The names of the secrets that the removal in progress must keep, because it keeps the data that needs them. */
export async function secretsOfData(
  { fleet, store }: Pick<DaemonContext, 'fleet' | 'store'>,
  target: string,
): Promise<readonly string[]> {
  const names = generatedForData(fleet.last.fleet.bindings.get(target)?.binding);
  if (names.length === 0) return [];
  const [running] = (await readRecord(store, 'target', target))?.queue ?? [];
  const request = running === undefined ? undefined : (await readRecord(store, 'transaction', running))?.request;
  if (request?.kind === 'remove' && request.deleteState) return [];
  return names;
}
