// A removal keeps a service's data and secrets under its name. Only the operator may hand them to another tenant.
import type { Binding } from '@idunn/config';
import { asking, consentTo, type RecordStore, type Refusal, unanswered } from '@idunn/kernel';
import { entriesAfter } from './removals.ts';

/** The history's entry in which a removal names the service's tenant. */
export const TENANT_LEFT = 'tenant.left';

type History = Pick<RecordStore, 'history'>;

interface EntryBody {
  readonly transaction?: string;
  readonly phase?: string;
  readonly request?: { readonly deleteState?: boolean; readonly keepSecrets?: boolean };
  readonly name?: string;
}

/** Whose data or secrets the last removal has kept; `null` if it kept none. If it names no tenant, the operator's. */
async function ownerOfLeftData(store: History, target: string): Promise<string | null> {
  const deleting = new Set<unknown>();
  let last: { readonly transaction: unknown; owner: string } | undefined;
  for await (const { kind, body } of entriesAfter(store, target, 0)) {
    const { transaction, phase, request, name = 'local' } = { ...(body as EntryBody) };
    if (request?.deleteState && !request.keepSecrets) deleting.add(transaction);
    if (phase === 'removing' && transaction !== last?.transaction) last = { transaction, owner: 'local' };
    if (kind === TENANT_LEFT && last) last.owner = name;
  }
  return last === undefined || deleting.has(last.transaction) ? null : last.owner;
}

/** For a service that has not served yet. The tenant may read the refusal, so that does not name the other one. */
export async function whyNotHandedOver(
  store: History,
  { target, tenant, state, accept }: Binding,
): Promise<Refusal | null> {
  if (tenant === undefined || state === undefined) return null;
  const owner = await ownerOfLeftData(store, target);
  if (owner === null || owner === tenant) return null;
  const danger =
    `An earlier service called ${target} was removed, ` +
    `and the tenant ${tenant} would get the data and secrets that it has left.`;
  const open = unanswered([{ consent: consentTo('hand-over', tenant), danger }], accept);
  const otherwise = 'Only the operator can decide this. To start empty, give the service another name and state.root.';
  return open.length === 0 ? null : asking('not-admitted', open, { otherwise });
}
