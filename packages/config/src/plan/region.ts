import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { Plan } from '../model/plan.ts';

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
  if (Object.keys(binding.roots).length > 0) {
    const message = 'region: [roots] names directories of this machine, and the service could move away from them';
    return cellFaults(refusedCell('roots', ['region']), document, ['roots'], 'service-immovable', message);
  }
  if (fleet.region !== undefined) return [];
  return [faultAt(document, ['region'], 'region-not-joined', 'region: this machine is in no region')];
}

/** Omitted without `[region]`, so the digest of such a plan is unaffected. */
export function compileRegion({ region }: Binding): Pick<Plan, 'region'> {
  if (region === undefined) return {};
  const filesEveryMs = region.files === 'continuous' ? null : region.files;
  const failover = region.failover_without_confirmation === true && ({ failsOverOnSilence: true } as const);
  return { region: { warmCopies: region.warm_copies, group: region.group ?? null, filesEveryMs, ...failover } };
}
