import { type StateContract, traitsOf } from '@idunn/config';
import { type ClusterContext, checkAddresses } from '@idunn/drivers/kubernetes';
import { type Refusal, refused } from '@idunn/kernel';
import type { Host, LocalHost } from '../host.ts';

/**
 * Adapts a cluster's host to services with a database. Rehearsals and psql run on the daemon's machine. A database
 * server that pods cannot reach is refused before the release is sealed.
 */
export function withDatabases<Whole extends Host>({ options }: ClusterContext, local: LocalHost, host: Whole): Whole {
  const { release, workload, upkeep, exec } = host;
  async function whyUnreachable(state: StateContract | null): Promise<Refusal | null> {
    const checked =
      state && traitsOf(state).hasServer && options.logins ? await checkAddresses(options.logins, state) : null;
    return checked?.ok === false && checked.refusal.code === 'postgres-local-only' ? checked.refusal : null;
  }
  const overrides: Partial<Host> = {
    workload: { ...workload, rehearse: (...args) => local.workload.rehearse(...args) },
    ...(exec && { exec: { start: (orders) => ((orders.psql && local.exec) || exec).start(orders) } }),
    release: {
      ...release,
      async seal(plan, ...rest) {
        const why = await whyUnreachable(plan.launch === undefined ? null : plan.state);
        return why === null ? release.seal(plan, ...rest) : refused(why);
      },
    },
    upkeep: {
      ...upkeep,
      async checkPostgres(target, state) {
        const [checks = [], why] = [await upkeep.checkPostgres?.(target, state), await whyUnreachable(state)];
        if (why === null) return checks;
        return [...checks, { check: `postgres ${target}`, verdict: 'bad', detail: why.reason, remedy: why.remedy }];
      },
    },
  };
  return { ...host, ...overrides };
}
