import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { boundWebsites, websiteTable } from '../binding/websites.ts';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { Plan } from '../model/plan.ts';
import { serverStoreOf } from '../traits.ts';

/** Reports what prevents a binding from joining a region. These checks do not need the source (F1). */
export function checkRegion(fleet: Fleet, { binding, document }: BindingDocument): readonly ConfigFault[] {
  if (binding.region === undefined) return [];
  if (binding.target === 'observer') {
    return [faultAt(document, ['region'], 'service-immovable', 'region: every machine has an observer of its own')];
  }
  const cell = binding.signer === undefined ? null : refusedCell('signer', ['region']);
  if (cell !== null) {
    const message = 'region: [signer] names a key of this machine, and every machine has a signer of its own';
    return cellFaults(cell, document, ['region'], 'service-immovable', message, document.place(['signer']));
  }
  if (binding.previews !== undefined) {
    const message = 'region: previews run on one machine, and the service could move away from them';
    return cellFaults(refusedCell('previews', ['region']), document, ['previews'], 'service-immovable', message);
  }
  const guarded = boundWebsites(binding).find(({ login }) => login !== undefined);
  if (guarded !== undefined) {
    const message = 'region: a login admits the people of one machine’s dashboard, and the service could move away';
    const at = [...websiteTable(guarded.key), 'login'];
    return cellFaults(refusedCell('login', ['region']), document, at, 'service-immovable', message);
  }
  if (Object.keys(binding.roots).length > 0) {
    const message = 'region: [roots] names directories of this machine, and the service could move away from them';
    return cellFaults(refusedCell('roots', ['region']), document, ['roots'], 'service-immovable', message);
  }
  const [server] = serversUsed(fleet, binding);
  if (server !== undefined && binding.region.failover_without_confirmation === true) {
    const message = `region.failover_without_confirmation: nothing would stop ${server} on a silent machine`;
    const remedy = 'Take it out of the binding. With [region.end] in fleet.toml, a failover needs no person either.';
    return [{ ...faultAt(document, ['region', 'failover_without_confirmation'], 'invalid-value', message), remedy }];
  }
  const local = serversUsed(fleet, binding).find((name) => fleet.bindings.get(name)?.binding.region === undefined);
  if (local !== undefined) {
    const message = `region: ${local} is not in the region, and ${binding.target} could move away from it`;
    const remedy = `Add [region] to the binding of ${local} too, and run idunn up ${local}.`;
    return [{ ...faultAt(document, ['region'], 'service-immovable', message), remedy }];
  }
  if (fleet.region !== undefined) return [];
  return [faultAt(document, ['region'], 'region-not-joined', 'region: this machine is in no region')];
}

/** The servers of the fleet to which a service links, or logs in. */
function serversUsed({ bindings }: Fleet, { target, link = {}, secret }: Binding): readonly string[] {
  const named = [
    ...Object.values(link).map(({ service }) => service),
    ...Object.values(secret).flatMap(({ server }) => server ?? []),
  ];
  const isServer = (name: string): boolean => bindings.get(name)?.binding.source.server !== undefined;
  return [...new Set(named)].filter((name) => name !== target && isServer(name)).sort();
}

/** Omitted without `[region]`, so the digest of such a plan is unaffected. */
export function compileRegion(fleet: Fleet, binding: Binding): Pick<Plan, 'region'> {
  const { region, source, secret, state } = binding;
  if (region === undefined) return {};
  const filesEveryMs = region.files === 'continuous' ? null : region.files;
  const failover = region.failover_without_confirmation === true && ({ failsOverOnSilence: true } as const);
  const [beside, storeIn] = [serversUsed(fleet, binding), secret[serverStoreOf(state)?.secret ?? '']?.server];
  const servers = {
    ...(beside.length > 0 && { beside }),
    ...(storeIn !== undefined && { storeIn }),
    ...(source.server !== undefined && ({ isServer: true } as const)),
  };
  return {
    region: { warmCopies: region.warm_copies, group: region.group ?? null, filesEveryMs, ...failover, ...servers },
  };
}
