import type { DoctorCheck, PostgresCheck } from '@idunn/client';
import { boundServerState, machineOfFiles, type StateContract, serverStoreOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused, SERVERS } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { refusalOfAgent } from '../../hosts/machines/refusals.ts';

type Context = Pick<DaemonContext, 'fleet' | 'secrets'>;

const POSTGRES_SETUP_URL = /^postgresql:\/\/([\w-]+):\w+@127\.0\.0\.1:(\d+)\/\1$/;
const MYSQL_SETUP_URL = /^mysql:\/\/idunn_[0-9a-f]{16}:[\w-]+@127\.0\.0\.1:(\d+)$/;

/** Checks the server that a binding names. That needs no plan, so it works before the first deployment. */
export async function checkBoundServer(
  context: Context,
  hosts: Hosts,
  target: string,
): Promise<Outcome<PostgresCheck>> {
  const reading = await context.fleet.readFor(target);
  if (!reading.ok) return reading;
  const binding = reading.value.fleet.bindings.get(target)?.binding;
  const state = binding && boundServerState(binding);
  const server = serverStoreOf(state);
  if (binding?.compose !== undefined) {
    const reason = `${target} is a Compose project, whose databases are its own.`;
    return refused(refusal('postgres-not-used', reason, { remedy: 'Set the database up in its compose file.' }));
  }
  if (!binding || !state || !server)
    return refused(refusal('postgres-not-used', `No binding gives ${target} a database server.`));
  const { secret, kind } = server;
  const stored =
    'storedFor' in secret && secret.storedFor === target ? await context.secrets.read(target, secret.name) : null;
  const isMissing = stored?.ok === false && stored.refusal.code === 'secret-not-set';
  const url = stored?.ok ? stored.value.toString() : '';
  const [, role, postgresPort] = POSTGRES_SETUP_URL.exec(url) ?? [];
  const port = role === `idunn_${state.stateId}` ? postgresPort : MYSQL_SETUP_URL.exec(url)?.[1];
  return ok({
    schema: 'idunn.postgres-check/v1',
    target,
    ...(kind !== 'postgres' && { kind }),
    machine: machineOfFiles(binding),
    database: state.stateId,
    secret: secret.name,
    url: stored === null ? 'external' : isMissing ? 'missing' : 'stored',
    ...(port !== undefined && { localPort: Number(port) }),
    checks: await runServerChecks(hosts, binding.node, target, state),
  });
}

/** The lines of `idunn doctor` for every binding with a database server. */
export async function postgresChecks({ fleet }: Context, hosts: Hosts): Promise<readonly DoctorCheck[]> {
  const checks = [...fleet.last.fleet.bindings].map(async ([target, { binding }]) => {
    const state = boundServerState(binding);
    return state === null ? [] : runServerChecks(hosts, binding.node, target, state);
  });
  return (await Promise.all(checks)).flat();
}

async function runServerChecks(
  hosts: Hosts,
  machine: string,
  target: string,
  state: StateContract,
): Promise<DoctorCheck[]> {
  const kind = serverStoreOf(state)?.kind ?? 'postgres';
  const { title, checkCall } = SERVERS[kind];
  let why = refusal('agent-too-old', `The agent of ${machine} cannot use ${title}.`);
  try {
    const checks = await hosts.on(machine).upkeep[checkCall]?.(target, state);
    if (checks !== undefined) return [...checks];
  } catch (fault) {
    const agentRefusal = refusalOfAgent(fault);
    if (agentRefusal === null) throw fault;
    why = agentRefusal;
  }
  return [{ check: `${kind} ${target}`, verdict: 'unknown', detail: why.reason, remedy: why.remedy }];
}
