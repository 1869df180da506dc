// Gives a preview's containers their user, their limits and their closed network.
import { availableParallelism, totalmem } from 'node:os';
import { type LaunchContract, projectOf } from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import type { FileOwner } from '@idunn/system/files';
import type { ComposeModel, ModelService } from '../model.ts';
import { itemsOf, tableOf } from '../read/grants/findings.ts';
import { notEnforceable, unenforcedLimits } from '../run/enforcement.ts';
import type { WithEngine } from '../run/engine-api.ts';
import { limitsOf } from '../run/limits.ts';
import { countOf, deployOf, mapValues, without } from '../run/services.ts';
import { NO_WAY_OUT } from '../trial/isolate.ts';

/** The most processes and threads that a preview's containers may have together. */
const PROCESS_LIMIT = 8_192;
/** A tenth of the usual weight, as for any other preview. */
const CPU_SHARES = 100;

export interface PreviewConfinement {
  /** `null` if Docker maps ids, so that each image can keep its own users. */
  readonly user: FileOwner | null;
  /** The memory limit of all containers together. */
  readonly memoryBytes: number;
  /**
   * The CPU limit of each container. `null` if Docker cannot limit CPU, because it then refuses a container with
   * `cpus`.
   */
  readonly cores: number | null;
}

export async function previewUser(
  { engine }: WithEngine,
  { identity }: LaunchContract,
): Promise<Outcome<PreviewConfinement['user']>> {
  if (identity === undefined) throw new TypeError('a preview has its own user');
  const security = await engine.knownSecurity();
  if (!security.ok) return security;
  return ok(security.value.remap === null ? { uid: identity.users[0].uid, gid: identity.group.gid } : null);
}

export async function confinePreview(
  context: WithEngine,
  launch: LaunchContract,
  model: ComposeModel,
): Promise<Outcome<ComposeModel>> {
  const user = await previewUser(context, launch);
  if (!user.ok) return user;
  const unenforced = await unenforcedLimits(context);
  if (!unenforced.ok) return unenforced;
  // Check again, because the server may have lost a cgroup controller since the plan was made.
  const lost = unenforced.value.filter((kind) => !projectOf(launch)?.unenforcedLimits?.includes(kind));
  if (lost.length > 0) return refused(notEnforceable(lost, 'Reset the preview.'));
  const memoryBytes = launch.limits.memoryBytes ?? Math.floor(totalmem() / 2);
  const cores = Math.min(availableParallelism(), (launch.limits.cpuMillis ?? Infinity) / 1_000);
  return ok(
    confinedModel(model, { user: user.value, memoryBytes, cores: unenforced.value.includes('CPU') ? null : cores }),
  );
}

/** Applies a preview's confinement to a model that has passed `withoutGrants`. Pure. */
export function confinedModel(model: ComposeModel, { user, memoryBytes, cores }: PreviewConfinement): ComposeModel {
  const processes = Math.floor(PROCESS_LIMIT / Object.keys(model.services).length);
  const share = memoryShare(model, memoryBytes);
  const services = mapValues(model.services, (service): ModelService => {
    const written = limitsOf(service);
    const memory = memoryOf(service, share);
    return {
      ...without(service, 'cpus'),
      ...(user && asUser(service, user)),
      deploy: without(deployOf(service), 'resources'),
      mem_limit: memory,
      memswap_limit: memory,
      ...(cores !== null && { cpus: lowest(cores, service['cpus'], written['cpus']) }),
      cpu_shares: CPU_SHARES,
      pids_limit: lowest(processes, service['pids_limit'], written['pids']),
    };
  });
  const networks = mapValues(model.networks, (network) => ({ ...network, ...NO_WAY_OUT, enable_ipv6: false }));
  return { ...model, services, networks };
}

/** The containers share the memory equally. One with a lower limit of its own leaves the rest to the others. */
function memoryShare({ services }: ComposeModel, total: number): number {
  const started = Object.values(services).filter((service) => countOf(service) > 0);
  const limits = started.map((service) => memoryOf(service, total)).toSorted((one, other) => one - other);
  let left = total;
  for (const [at, limit] of limits.entries()) {
    const share = Math.max(1, Math.floor(left / (limits.length - at)));
    if (limit > share) return share;
    left -= limit;
  }
  return total;
}

const memoryOf = (service: ModelService, limit: number): number =>
  lowest(limit, service['mem_limit'], limitsOf(service)['memory']);

/** The lowest of these limits. Values that are negative or round to zero are skipped: to Docker they mean unlimited. */
const lowest = (limit: number, ...written: readonly unknown[]): number =>
  Math.min(limit, ...written.map(Number).filter((one) => one >= 0.01));

function asUser({ post_start: hooks }: ModelService, { uid, gid }: FileOwner): ModelService {
  const user = `${uid}:${gid}`;
  return {
    user,
    cap_drop: ['ALL'],
    // Without this, the kernel refuses to start a program that has it as a file capability, such as Caddy.
    cap_add: ['NET_BIND_SERVICE'],
    security_opt: ['no-new-privileges'],
    ...(hooks !== undefined && { post_start: itemsOf(hooks).map((hook) => ({ ...tableOf(hook), user })) }),
  };
}
