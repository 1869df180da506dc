import { serverHostOf } from '@idunn/config';
import type { ProjectGrant } from '@idunn/release';
import type { ComposeModel } from '../../model.ts';

/**
 * Finds the outside servers that variables name. A staging has production's compose file and tracked env files, which
 * may name production's hosted database.
 */
export function outsideServerNeeds({ services }: ComposeModel): readonly ProjectGrant[] {
  const needs = new Map<string, ProjectGrant>();
  for (const [service, { environment = {} }] of Object.entries(services)) {
    for (const [name, value] of Object.entries(environment)) {
      const host = serverHostOf(name, value ?? '') ?? '';
      if (!host.includes('.') || /^(?:127\.|0\.0\.0\.0$|\/)/.test(host) || Object.hasOwn(services, host)) continue;
      needs.set(host, {
        grant: `outside:${host}`,
        because: `${name} of ${service} may lead to a server of production`,
      });
    }
  }
  return [...needs.values()];
}
