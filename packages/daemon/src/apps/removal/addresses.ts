// A removal leaves the binding, so that `idunn up` can deploy it anew. That binding must not keep a port or a domain
// from another service. Two bindings cannot name one address, so the removed service's route moves if another wants it.
import { dirname } from 'node:path';
import {
  type Binding,
  type BindingDocument,
  bindTogether,
  boundWebsites,
  isClusterBinding,
  listenAddresses,
  parseBinding,
  withWebsite,
} from '@idunn/config';
import { freePort } from '@idunn/init';
import { type Outcome, ok } from '@idunn/kernel';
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
  boundWebsites(one).some((website) => website.names.some((name) => holderOf(name, website, [other]) !== undefined));

const clash = (one: BindingDocument, other: BindingDocument): boolean =>
  sharesName(one.binding, other.binding) || bindTogether([one, other]).faults.length > 0;

/** A removed service's binding before and after it gives up an address. */
export interface AddressMove {
  readonly before: BindingDocument;
  readonly after: BindingDocument;
  readonly note: string;
}

/**
 * Finds a free port on loopback for each removed service that has an address of the binding `text`. It writes nothing,
 * because the caller may still refuse that text. Whatever it cannot move is left to the caller's own check.
 */
export async function planAddressMoves(context: Context, file: string, text: string): Promise<readonly AddressMove[]> {
  const wanted = parseBinding(text, file);
  if (!wanted.ok) return [];
  const { target } = wanted.value.binding;
  const moves: AddressMove[] = [];
  const taken = listenAddresses(wanted.value.binding).map(({ port }) => port);
  async function nextPort(): Promise<number> {
    let port = await freePort(dirname(file));
    while (taken.includes(port)) port = await freePort(dirname(file), port + 1);
    taken.push(port);
    return port;
  }
  for (const before of await removedBindings(context, target)) {
    if (isClusterBinding(before.binding) || !clash(wanted.value, before)) continue;
    const moved = await onLoopback(before, nextPort);
    if (!moved.ok || clash(wanted.value, moved.value)) continue;
    const note = `${target} got the address of ${before.binding.target}, which was removed.`;
    const after = parseBinding(`${withHostVariables(before, moved.value).text}\n# ${note}\n`, before.document.file);
    if (after.ok) moves.push({ before, after: after.value, note });
  }
  return moves;
}

/** Saves the moves, and then the binding that wants their addresses. If one write fails, it undoes the others. */
export async function saveWithMoves(
  bound: Parameters<typeof rewriteBinding>[0],
  text: string,
  moves: readonly AddressMove[],
): Promise<Outcome<unknown>> {
  const writes = [...moves.map(({ before, after }) => [before, after.document.text] as const), [bound, text] as const];
  for (const [index, write] of writes.entries()) {
    const written = await rewriteBinding(...write);
    if (written.ok) continue;
    await undoAddressMoves(moves.slice(0, index));
    return written;
  }
  return ok(null);
}

export async function undoAddressMoves(moves: readonly AddressMove[]): Promise<void> {
  for (const { before, after } of moves) await rewriteBinding(after, before.document.text);
}

/** Takes the domains from each website, and gives it a port of its own on loopback. */
async function onLoopback(bound: BindingDocument, nextPort: () => Promise<number>): Promise<Outcome<BindingDocument>> {
  let moved: Outcome<BindingDocument> = ok(bound);
  for (const { key } of boundWebsites(bound.binding)) {
    if (!moved.ok) break;
    const listen = { host: '127.0.0.1', port: await nextPort() };
    const text = withWebsite(withDomains(moved.value, new Map(), [], listen.port, { key }), key, { listen });
    moved = parseBinding(text, bound.document.file);
  }
  return moved;
}
