import type { Requester } from '@idunn/authority';
import type { RouteChange } from '@idunn/client';
import { type BindingDocument, isClusterBinding } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { applyEdit, parseEdited } from './apply.ts';
import { serverAddressOf } from './dns.ts';
import { withListen } from './edit.ts';
import { withHostVariables } from './host-variables.ts';
import type { DomainDeps } from './list.ts';

/**
 * Opens the port of a service without a domain to other machines, or closes it. The route listens on every address,
 * so that the binding still works after a move or a restore on another server.
 */
export async function setOpenPort(
  deps: DomainDeps,
  bound: BindingDocument,
  { openPort, deploys }: Readonly<Record<'openPort' | 'deploys', boolean>>,
  by: Requester,
): Promise<Outcome<RouteChange>> {
  const { target, route } = bound.binding;
  if (route === undefined || route.names.length > 0 || isClusterBinding(bound.binding)) {
    const remedy = 'Reach it by a domain.';
    return refused(refusal('request-invalid', `${target} has no port of its own on a server.`, { remedy }));
  }
  const { port } = route.listen;
  const listen = { host: openPort ? '0.0.0.0' : '127.0.0.1', port };
  const edited = parseEdited(deps, bound, withListen(bound, null, listen));
  if (!edited.ok) return edited;
  const server = await serverAddressOf(deps.hosts, bound.binding);
  const { text, notes } = withHostVariables(bound, edited.value, server?.address);
  const entry = { kind: openPort ? 'port.opened' : 'port.closed', body: { port: String(port) } };
  const history = text === bound.document.text ? [] : [entry];
  const applied = await applyEdit(deps, bound, { text, history, deploys, by });
  if (!applied.ok) return applied;
  notes.unshift(`${openPort ? 'Opened' : 'Closed'} port ${port} to other computers.`);
  return ok({ schema: 'idunn.route-change/v1', target, notes, dns: [], deployment: applied.value });
}
