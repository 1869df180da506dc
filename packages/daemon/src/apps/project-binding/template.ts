// Adds the variables that a Coolify template asks for to the project's binding, as ordinary lines.

import {
  addressValue,
  type Binding,
  type BindingDocument,
  parseBinding,
  type TemplateRequest,
  templateRequestIn,
  withVariable,
} from '@idunn/config';
import { withSetting } from '@idunn/config/toml';
import type { Outcome } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { visitedAddressOf } from '../domains/host-variables.ts';

function withTemplateVariables(
  bound: BindingDocument,
  { generated, addresses, websites = {} }: TemplateRequest,
  server?: string,
): string {
  const { environment, secret } = bound.binding;
  let { text } = bound.document;
  for (const name of generated.filter((variable) => !Object.hasOwn(environment, variable))) {
    if (!Object.hasOwn(secret, name)) text = withSetting(text, 'secret', name, '{ stored = true, generate = true }');
    text = withVariable(text, name, { secret: name });
  }
  for (const [name, path] of Object.entries(addresses).filter(([variable]) => !Object.hasOwn(environment, variable))) {
    const address = visitedAddressOf(bound, server, websites[name] ?? null);
    // A website that is a path has that path in its address already.
    text = withVariable(text, name, { text: addressValue(name, address.endsWith(path) ? address : address + path) });
  }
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
