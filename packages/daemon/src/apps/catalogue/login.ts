// Shows an admin the users and passwords that Idunn has generated for a template.
import type { Requester } from '@idunn/authority';
import { boundWebsites } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { TemplateLogin } from '@idunn/schemas';
import { addressOf } from '../domains/host-variables.ts';
import { recordGrant } from '../new-service/add.ts';
import type { ProjectDeps } from '../project-binding/change.ts';
import { storedValue } from '../project-binding/stored-value.ts';
import { readSetupLogin } from './setup-password.ts';
import { readStoredTemplate, refuseWithoutTemplate } from './update.ts';

const USER_OR_PASSWORD = /^SERVICE_(?:(?:LOWERCASE)?USER|PASSWORD(?:WITHSYMBOLS)?)_/;
const OF_SERVER = /POSTGRES|MYSQL|MARIA|MONGO|REDIS|VALKEY|CLICKHOUSE|RABBIT|DATABASE|(?:^|_)(?:DB|PG)|DB(?:_|$)/i;
const OF_LOGIN = /USER|PASS|PWD|LOGIN|ADMIN|EMAIL/i;
const OF_KEY = /SECRET|KEY|SALT|JWT|ENCRYPT/i;

/** Finds the containers' variables that get a generated value, and judges by the names whether a person types it. */
export function useOf(name: string, composeText: string): { usedAs: string[]; isLogin: boolean } {
  const reference = new RegExp(`\\$\\{?${name}\\b`);
  const lines = composeText.split('\n').filter((line) => reference.test(line));
  const usedAs = [...new Set(lines.flatMap((line) => /^[ \t-]*["']?([A-Za-z_][\w.]*)["']?[:=]/.exec(line)?.[1] ?? []))];
  const label = name.replace(USER_OR_PASSWORD, '');
  const isTyped = (variable: string): boolean => OF_LOGIN.test(variable) && !OF_KEY.test(variable);
  const isOfServer = [label, ...usedAs].some((one) => OF_SERVER.test(one));
  return { usedAs, isLogin: !isOfServer && [...usedAs, label].some(isTyped) };
}

export async function revealLogin(
  deps: ProjectDeps,
  target: string,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<TemplateLogin>> {
  const { context } = deps;
  const stored = await readStoredTemplate(deps, target, signal);
  if (!stored.ok) return stored;
  const bound = context.fleet.last.fleet.bindings.get(target);
  if (stored.value === null || bound === undefined) return refuseWithoutTemplate(target);
  const { binding } = bound;

  // A staging stores a value of its own for each that production has generated.
  const production = context.fleet.last.fleet.bindings.get(binding.staging_of ?? target)?.binding;
  const values: TemplateLogin['values'] = [];
  for (const [name, { generate }] of Object.entries(binding.secret)) {
    const isGenerated = generate === true || production?.secret[name]?.generate === true;
    const value = isGenerated && USER_OR_PASSWORD.test(name) ? await storedValue(context, binding, name) : null;
    if (value !== null) values.push({ name, value: value.toString(), ...useOf(name, stored.value.text) });
  }
  const setup = await readSetupLogin(context, binding);
  if (values.length > 0 || setup !== undefined)
    await recordGrant(context, by, { kind: 'template.revealed', subject: target, body: {} });
  const addresses = boundWebsites(binding).map(({ key }) => addressOf(bound, undefined, key));
  return ok({ schema: 'idunn.template-login/v1', target, addresses, ...(setup && { setup }), values });
}
