import type { ProjectContract } from '@idunn/release';
import type { ComposeModel, ModelService } from '../model.ts';
import { tableOf } from '../read/grants/findings.ts';
import { deployOf, mapValues } from './services.ts';

/** Puts the binding's limits in the place of the file's. Docker refuses more CPUs than the machine's `cores`. Pure. */
export function withLimits(model: ComposeModel, limits: ProjectContract['limits'], cores: number): ComposeModel {
  const services = mapValues(model.services, (service, name): ModelService => {
    const { memoryBytes: memory, cpuMillis } = limits?.[name] ?? {};
    if (!memory && !cpuMillis) return service;
    const cpus = cpuMillis ? Math.min(cores, cpuMillis / 1_000) : null;
    const limited = { ...service, ...(memory ? { mem_limit: memory } : {}), ...(cpus ? { cpus } : {}) };
    const resources = tableOf(tableOf(service['deploy'])['resources']);
    if (resources['limits'] === undefined) return limited;
    // Compose refuses a service in which the two spellings of a limit differ.
    const same = { ...(memory ? { memory: `${memory}` } : {}), ...(cpus ? { cpus: `${cpus}` } : {}) };
    const merged = { ...resources, limits: { ...tableOf(resources['limits']), ...same } };
    return { ...limited, deploy: { ...deployOf(service), resources: merged } };
  });
  return { ...model, services };
}
