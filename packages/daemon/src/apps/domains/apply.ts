// Saves an edited binding, and deploys the live commit with it.

import { askedEntry, keyOf, type Requester } from '@idunn/authority';
import type { ChangeSettingsRequest, RouteChange } from '@idunn/client';
import { type BindingDocument, bindTogether, parseBinding, pinnedRef, placedIn, refusedFaults } from '@idunn/config';
import { digestBytes, type Outcome, ok, refusal, refused, risingId, StoreFault } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import { checkCommand } from '../../access/api/ending-routes.ts';
import { readRedeployment } from '../redeployment.ts';
import { type AddressMove, saveWithMoves, undoAddressMoves } from '../removal/addresses.ts';
import type { DomainDeps } from './list.ts';

/** How often a deployment is submitted. A command for any service of the fleet can invalidate an attempt. */
const DEPLOY_ATTEMPTS = 8;

/** The operator's own id and preconditions for the deployment. */
export type EditOperation = Pick<ChangeSettingsRequest, 'operationId' | 'expect'>;

export interface RouteEdit {
  readonly text: string;
  readonly history: readonly { readonly kind: string; readonly body: Readonly<Record<string, string>> }[];
  readonly deploys: boolean;
  readonly by: Requester;
  /** The removed services that give up an address for this edit. */
  readonly moves?: readonly AddressMove[];
  readonly operation?: EditOperation;
}

/** A binding's file as it was read. Its text need not be valid. */
export interface SavedBinding {
  readonly binding: { readonly target: string };
  readonly document: { readonly file: string; readonly text: string };
}

export const othersThan = ({ context }: Pick<DomainDeps, 'context'>, target: string): readonly BindingDocument[] =>
  [...context.fleet.last.fleet.bindings.values()].filter(({ binding }) => binding.target !== target);

/** Parses a new text of a binding. A conflict in a saved file could invalidate another service's binding instead. */
export function parseEdited(
  deps: Pick<DomainDeps, 'context'>,
  bound: SavedBinding,
  text: string,
  moves: readonly AddressMove[] = [],
): Outcome<BindingDocument> {
  const parsed = parseBinding(text, bound.document.file);
  if (!parsed.ok) return parsed;
  const edited = placedIn(deps.context.fleet.last.fleet.clusters, parsed.value);
  const others = othersThan(deps, bound.binding.target).map(
    (other) => moves.find(({ before }) => before.binding.target === other.binding.target)?.after ?? other,
  );
  const { faults } = bindTogether([...others, edited]);
  return faults.length === 0 ? ok(edited) : refusedFaults(faults);
}

export const refuseBusy = (target: string): Outcome<never> =>
  refused(refusal('deployment-under-way', `Another change of ${target} is still running.`));

/**
 * Saves the edit, and deploys the live commit with it. If that deployment cannot begin, as when port 443 is taken, or
 * if it fails, the old text returns. The new one would block every later deployment.
 */
export async function applyEdit(
  deps: DomainDeps,
  bound: SavedBinding,
  { text, history, deploys, by, moves = [], operation }: RouteEdit,
): Promise<Outcome<RouteChange['deployment']>> {
  const { store, machine, fleet } = deps.context;
  const { target } = bound.binding;
  const edited = parseEdited(deps, bound, text, moves);
  if (!edited.ok) return edited;
  // Read this before the queue. A command accepted in between then shows in the queue or changes the generation.
  const generation = (await store.get(keyOf('desired', target)))?.generation ?? 0;
  const { plan, blocker } = await readRedeployment(store, deps.parts.engine, target);
  if (deploys && blocker !== undefined) return refuseBusy(target);
  const atMs = machine.clock.wallMs();
  const checkpoint = deploys ? await deps.parts.checkpoints?.open(target, by) : null;
  const written = await saveWithMoves(bound, text, moves);
  if (!written.ok) return written;
  // Some faults, such as an unknown tenant, show only when the whole fleet is read.
  const reading = await fleet.readFor(target);
  const up = deploys && plan && { target, ref: pinnedRef(plan), ...by };
  const deployed = !reading.ok ? reading : up ? await deploy(deps, up, generation, operation, checkpoint) : ok(null);
  const isUndone = !deployed.ok && (await rewriteBinding(edited.value, bound.document.text)).ok;
  if (isUndone) await undoAddressMoves(moves);
  if (!deployed.ok && checkpoint) await deps.parts.checkpoints?.close(target, checkpoint, true);
  await fleet.read(target);
  if (isUndone)
    return refused({ ...deployed.refusal, reason: `The settings stay as they were. ${deployed.refusal.reason}` });
  // By these digests the page knows that nobody else has edited a service that it has added.
  const digests = plan === undefined && { before: digestBytes(bound.document.text), digest: digestBytes(text) };
  const entries = history.map(({ kind, body }, at) =>
    askedEntry(by, { kind, body: { ...body, ...(at === 0 && digests) }, subject: target, atMs }),
  );
  const result = entries.length === 0 ? null : await store.commit({ mutations: [], history: entries });
  if (result !== null && result.kind !== 'committed') throw new StoreFault('store-write-failed', result.kind);
  return deployed;
}

/** Submits an `up`, unless another command for the service was accepted after `generation` was read. */
export async function deploy(
  { parts, context: { store, machine }, signal }: DomainDeps,
  request: Requester & { readonly target: string; readonly ref: string },
  generation: number,
  operation: EditOperation = {},
  checkpoint?: string | null,
): Promise<Outcome<RouteChange['deployment']>> {
  const planned = await parts.plan(request.target, request.ref, signal);
  if (!planned.ok) return planned;
  for (let attempt = 1; ; attempt++) {
    const operationId = operation.operationId ?? risingId(machine.ids, machine.clock, 'op');
    const up = {
      ...request,
      kind: 'up',
      operationId,
      expect: operation.expect ?? { generation, stateVersion: await store.stateVersion() },
    } as const;
    const checked = await checkCommand(parts, up, ok('known'));
    if (checkpoint) await parts.checkpoints?.tie(request.target, checkpoint, { operation: operationId, isLeft: true });
    const receipt = checked.ok ? await parts.engine.submit(up) : checked;
    const { ref } = request;
    if (receipt.ok)
      return ok({ transaction: receipt.value.transaction, operationId, ref, ...(checkpoint && { checkpoint }) });
    if (receipt.refusal.code !== 'state-changed' || operation.expect || attempt === DEPLOY_ATTEMPTS) return receipt;
  }
}
