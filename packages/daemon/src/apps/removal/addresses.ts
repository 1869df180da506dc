// A removal leaves the binding, so that `idunn up` can deploy it anew. That binding must not keep a port or a domain
// from another service. Two bindings cannot name one address, so the removed service's route moves if another wants it.
import { dirname } from 'node:path';
import { type Binding, type BindingDocument, bindTogether, isClusterBinding, parseBinding } from '@idunn/config';
import { tomlOf, withSetting } from '@idunn/config/toml';
import { freePort } from '@idunn/init';
import { rewriteBinding } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { holderOf, withDomains } from '../domains/edit.ts';
import { withHostVariables } from '../domains/host-variables.ts';
import { isRemoved } from './records.ts';

type Context = Pick<DaemonContext, 'fleet' | 'store'>;

/** The bindings that removals have left, other than that of `except`. */
export async function removedBindings({ fleet, store }: Context, except: string): Promise<readonly BindingDocument[]> {
  const others = [...fleet.last.fleet.bindings.values()].filter(({ binding }) => binding.target !== except);
  const areRemoved = await Promise.all(others.map(({ binding }) => isRemoved(store, binding.target)));
  return others.filter((_, index) => areRemoved[index]);
}

const sharesName = (one: Binding, other: Binding): boolean =>
  one.route?.names.some((name) => holderOf(name, one, [other]) !== undefined) === true;

const clash = (one: BindingDocument, other: BindingDocument): boolean =>
  sharesName(one.binding, other.binding) || bindTogether([one, other]).faults.length > 0;

/**
 * Moves each removed service that has an address of the binding `text` to a free port on loopback. Returns a note for
 * each. Whatever it cannot move is left to the caller's own check of that text.
 */
export async function freeAddressesOfRemoved(context: Context, file: string, text: string): Promise<readonly string[]> {
  const wanted = parseBinding(text, file);
  if (!wanted.ok) return [];
  const { target, route } = wanted.value.binding;
  const notes: string[] = [];
  for (const removed of await removedBindings(context, target)) {
    if (isClusterBinding(removed.binding) || !clash(wanted.value, removed)) continue;
    let port = await freePort(dirname(file));
    if (port === route?.listen.port) port = await freePort(dirname(file), port + 1);
    const moved = parseBinding(onLoopback(removed, port), removed.document.file);
    if (!moved.ok || clash(wanted.value, moved.value)) continue;
    const note = `${target} got the address of ${removed.binding.target}, which was removed.`;
    const written = await rewriteBinding(removed, `${withHostVariables(removed, moved.value).text}\n# ${note}\n`);
    if (written.ok) notes.push(note);
  }
  if (notes.length > 0) await context.fleet.read();
  return notes;
}

const onLoopback = (bound: BindingDocument, port: number): string =>
  withSetting(withDomains(bound, new Map(), [], port), 'route', 'listen', tomlOf({ host: '127.0.0.1', port }));
