// Earlier versions of `env set` wrote passwords into the binding as text. This moves them into the stored secrets.

import { looksSecret } from '@idunn/client/words';
import { type Binding, isAlwaysGiven, isSecretReference, parseBinding, withVariable } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { IDUNN } from '../../data/backups/manager.ts';
import { takesSecrets } from '../../hosts/machines/refusals.ts';
import { sshAddressOf } from '../../hosts/machines/ssh-address.ts';
import { freeSecretName, isPublic } from './settings.ts';

/** Takes only the form that Idunn writes. A bare string is the operator's own, and may come from their repository. */
export const passwordsIn = ({ environment }: Binding): (readonly [name: string, value: string])[] =>
  Object.entries(environment).flatMap(([name, bound]) => {
    const text = typeof bound === 'object' && 'text' in bound && isAlwaysGiven(bound) ? bound.text : '';
    return text !== '' && !isPublic(bound) && looksSecret(name, text) ? [[name, text] as const] : [];
  });

/**
 * An agent without the power `secrets` would refuse the service's next deployment. One that was added by ssh has that
 * power, and so has one whose service reads a stored secret.
 */
async function isKnownToTakeSecrets(context: DaemonContext, { node, environment }: Binding): Promise<boolean> {
  if (context.machines.entry(node) === null) return true;
  if (!takesSecrets(context, node)) return false;
  return Object.values(environment).some(isSecretReference) || (await sshAddressOf(context, node)) !== null;
}

/** A running version keeps its sealed plan, and the next deployment gives it the same values. Safe to repeat. */
export async function encryptPasswords(context: DaemonContext, target: string): Promise<Outcome<unknown>> {
  const { fleet, secrets } = context;
  const bound = fleet.last.fleet.bindings.get(target);
  // A preview's binding is generated again at each deployment, and holds only stand-ins.
  if (bound === undefined || bound.binding.preview_of !== undefined) return ok(null);
  const { binding, document } = bound;
  const passwords = passwordsIn(binding);
  if (passwords.length === 0 || !(await isKnownToTakeSecrets(context, binding))) return ok(null);

  let text = document.text;
  const values = [];
  for (const [variable, value] of passwords) {
    const bytes = Buffer.from(value);
    let name = freeSecretName(binding, variable);
    // A secret that the binding no longer names may still be read by the live version, or by a rollback.
    const stored = await secrets.read(target, name);
    if (stored.ok && !stored.value.equals(bytes)) name = `env.${name}`;
    values.push({ name, bytes });
    text = withVariable(text, variable, { secret: name });
  }
  const edited = parseBinding(text, document.file);
  // Store the secrets before writing the binding, so that it never names a missing secret.
  const stored = edited.ok ? await secrets.set(target, values, { ...IDUNN, reason: 'it was stored as text' }) : edited;
  const written = stored.ok ? await rewriteBinding(bound, text) : stored;
  await fleet.read(target);
  return written;
}
