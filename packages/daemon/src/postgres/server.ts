import type { DoctorCheck, PostgresCheck } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { boundPostgres, machineOfFiles } from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import type { Hosts } from '../machines/hosts.ts';
import { refusalOfAgent } from '../machines/refusals.ts';

type Context = Pick<DaemonContext, 'fleet' | 'secrets'>;
type State = NonNullable<ReturnType<typeof boundPostgres>>;

const SET_UP = /^postgresql:\/\/([\w-]+):\w+@127\.0\.0\.1:(\d+)\/\1$/;

/** Checks the server that a binding names. That needs no plan, so it works before the first deployment. */
export async function checkBoundServer(
  context: Context,
  hosts: Hosts,
  target: string,
): Promise<Outcome<PostgresCheck>> {
  const reading = await context.fleet.readFor(target);
  if (!reading.ok) return reading;
  const binding = reading.value.fleet.bindings.get(target)?.binding;
  const state = binding && boundPostgres(binding);
  if (!state) return refused(refusal('postgres-not-used', `No binding gives ${target} a PostgreSQL server.`));
  const { secret } = state.postgres;
  const stored =
    'storedFor' in secret && secret.storedFor === target ? await context.secrets.read(target, secret.name) : null;
  const isMissing = stored?.ok === false && stored.refusal.code === 'secret-not-set';
  const [, role, port] = (stored?.ok && SET_UP.exec(stored.value.toString())) || [];
  return ok({
    schema: 'idunn.postgres-check/v1',
    target,
    machine: machineOfFiles(binding),
    database: state.stateId,
    secret: secret.name,
    url: stored === null ? 'external' : isMissing ? 'missing' : 'stored',
    ...(role === `idunn_${state.stateId}` && { localPort: Number(port) }),
    checks: await checksOf(hosts, binding.node, target, state),
  });
}

/** The lines of `idunn doctor` for every binding with a PostgreSQL server. */
export async function postgresChecks({ fleet }: Context, hosts: Hosts): Promise<readonly DoctorCheck[]> {
  const checks = [...fleet.last.fleet.bindings].map(async ([target, { binding }]) => {
    const state = boundPostgres(binding);
    return state === null ? [] : checksOf(hosts, binding.node, target, state);
  });
  return (await Promise.all(checks)).flat();
}

async function checksOf(hosts: Hosts, machine: string, target: string, state: State): Promise<DoctorCheck[]> {
  let why = refusal('agent-too-old', `The agent of ${machine} cannot use PostgreSQL.`);
  try {
    const checks = await hosts.on(machine).upkeep.checkPostgres?.(target, state);
    if (checks !== undefined) return [...checks];
  } catch (fault) {
    const ofAgent = refusalOfAgent(fault);
    if (ofAgent === null) throw fault;
    why = ofAgent;
  }
  return [{ check: `postgres ${target}`, verdict: 'unknown', detail: why.reason, remedy: why.remedy }];
}
