import { SERVER_PASSWORD } from '@idunn/kernel';
import { type Document, faultAt } from '../configuration/document.ts';
import type { ConfigFault } from '../configuration/fault.ts';
import type { Sections } from '../configuration/sections.ts';
import { isLoopback } from '../model/graph.ts';
import type { BindingShape } from './schema.ts';

/** A server has no repository, and needs a place for its data, an address on loopback and a password. */
export function checkServer(document: Document, binding: Sections<BindingShape>): readonly ConfigFault[] {
  const { source, state, route, secret } = binding;
  if (source?.server === undefined) return [];
  const not = (path: readonly string[], why: string): ConfigFault =>
    faultAt(document, path, 'invalid-value', `${path.join('.')}: ${why}`);
  const needs = [
    [state !== undefined, 'state', 'a root for its data'],
    [route?.protocol === 'tcp' && isLoopback(route.listen.host), 'route', 'protocol = "tcp" on loopback'],
    [secret?.[SERVER_PASSWORD]?.stored === true, 'secret', `[secret.${SERVER_PASSWORD}] with stored = true`],
    [binding.replicas === 1, 'replicas', 'to run once'],
  ] as const;
  return needs.flatMap(([has, table, what]) => (has ? [] : not([table], `a server needs ${what}`)));
}
