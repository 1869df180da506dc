import type { ProjectContract } from '@idunn/config';
import type { ComposeModel, ModelService } from '../model.ts';
import { tableOf } from '../read/grants/findings.ts';
import { deployOf, mapValues } from './services.ts';

/** Replaces the compose file's limits with the binding's. CPUs are capped at `cores`, as Docker refuses more. Pure. */
export function withLimits(model: ComposeModel, limits: ProjectContract['limits'], cores: number): ComposeModel {
  const services = mapValues(model.services, (service, name): ModelService => {
    const { memoryBytes, cpuMillis } = limits?.[name] ?? {};
    const limited = memoryBytes ? withMemory(service, memoryBytes) : service;
    if (!cpuMillis) return limited;
    const cpus = Math.min(cores, cpuMillis / 1_000);
    return withResource({ ...limited, cpus }, 'limits', { cpus: `${cpus}` });
  });
  return { ...model, services };
}

const resourcesOf = (service: ModelService): ReturnType<typeof tableOf> =>
  tableOf(tableOf(service['deploy'])['resources']);

export const limitsOf = (service: ModelService): ReturnType<typeof tableOf> => tableOf(resourcesOf(service)['limits']);

/** Updates a table of `deploy.resources` if it exists. Compose refuses a limit whose two spellings differ. */
function withResource(service: ModelService, table: 'limits' | 'reservations', values: object): ModelService {
  const resources = resourcesOf(service);
  if (resources[table] === undefined) return service;
  const merged = { ...resources, [table]: { ...tableOf(resources[table]), ...values } };
  return { ...service, deploy: { ...deployOf(service), resources: merged } };
}

/**
 * Sets a service's memory limit, and adjusts the related limits. Docker refuses a limit below the reservation, or above
 * the limit that includes swap.
 */
function withMemory(service: ModelService, memory: number): ModelService {
  const withSwap = Number(service['memswap_limit']);
  const swap = withSwap > 0 && withSwap < memory && { memswap_limit: memory };
  const limited = withResource({ ...service, ...swap, mem_limit: memory }, 'limits', { memory: `${memory}` });
  const reserved = Number(service['mem_reservation'] ?? tableOf(resourcesOf(service)['reservations'])['memory'] ?? 0);
  if (reserved <= memory) return limited;
  return withResource({ ...limited, mem_reservation: memory }, 'reservations', { memory: `${memory}` });
}
