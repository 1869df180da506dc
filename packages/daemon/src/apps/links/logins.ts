// Lets a linked service use a Redis or Valkey that Idunn runs. The link's relay then logs in for it.
import type { Requester } from '@idunn/authority';
import { type Binding } from '@idunn/config';
import { listOf, quoted } from '@idunn/init';
import { type Outcome, ok, SERVER_PASSWORD } from '@idunn/kernel';
import { backupOfServer } from '../../core/fleet/apps.ts';
import { applyEdit } from '../domains/apply.ts';
import { type DomainDeps, readBound } from '../domains/list.ts';
import type { BoundLink } from './text.ts';

/** Adds a `[[credential]]` to each such server's binding (I11). Returns the notes for the operator. */
export async function grantLogins(
  deps: DomainDeps,
  { target, node }: Binding,
  links: readonly (readonly [name: string, link: BoundLink])[],
  by: Requester,
): Promise<Outcome<readonly string[]>> {
  const notes: string[] = [];
  for (const [name, { service, port }] of links) {
    const bound = await readBound(deps, service);
    if (!bound.ok) return bound;
    const { binding, document } = bound.value;
    const isGranted = binding.credential?.some((one) => one.capability === name && one.targets.includes(target));
    if (port === undefined || backupOfServer(binding) !== 'snapshot' || binding.node !== node || isGranted) continue;
    const lines = [
      `capability = ${quoted(name)}`,
      `secret = ${quoted(SERVER_PASSWORD)}`,
      `targets = ${listOf([target])}`,
    ];
    const text = `${document.text.trimEnd()}\n\n[[credential]]\n${lines.join('\n')}\n`;
    const history = [{ kind: 'settings.changed', body: { name: `${target} may use the password` } }];
    const applied = await applyEdit(deps, bound.value, { text, history, deploys: false, by });
    if (!applied.ok) return applied;
    notes.push(`${target} may now use the password of ${service}. A container needs none: Idunn logs in for it.`);
  }
  return ok(notes);
}
