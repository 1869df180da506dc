// Prepares the start of a launcher: writes its orders, and builds its command line.
import { fileURLToPath } from 'node:url';
import { digestJson, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { placePrivate, readOwnIfThere } from '@idunn/system/files';
import { leaseFileOf } from '@idunn/system/user/lease-carriers';
import { type RunsAs, SETPRIV } from '@idunn/system/user/setpriv';
import { endpointSocketIn } from '../../activations/activation-directory.ts';
import type { LaunchWords } from '../../activations/launch-command.ts';
import { probeEnvironment } from '../../activations/probe-command.ts';
import type { ImagePrograms } from '../../supervisor/manager.ts';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { forwardsOf } from '../database-relay/addresses.ts';
import type { ProcessFiles } from '../process-files.ts';
import type { Ticket } from '../ticket.ts';
import type { GateOrders } from './orders.ts';

/** The launcher's file, with the same extension as this module. */
const launcherFile = import.meta.url.endsWith('.ts') ? './launcher.ts' : './launcher.js';
export const LAUNCHER = fileURLToPath(new URL(launcherFile, import.meta.url));
const relayFile = import.meta.url.endsWith('.ts') ? './port-relay.ts' : './port-relay.js';
const PORT_RELAY = fileURLToPath(new URL(relayFile, import.meta.url));
const innerFile = import.meta.url.endsWith('.ts')
  ? '../database-relay/inner-relay.ts'
  : '../database-relay/inner-relay.js';
const INNER_RELAY = fileURLToPath(new URL(innerFile, import.meta.url));
const NODE_WORDS = ['--no-warnings', '--v8-pool-size=0'] as const;
/** An argv prefix that kills a helper when its program ends. Outside a container, nothing else would. */
const WITH_PARENT = [SETPRIV, '--pdeathsig=KILL', '--'] as const;

type Inside = ImagePrograms['inside'];

/** The minimum limits that the launcher needs. It is a small Node program that runs under the program's limits. */
const MINIMUM_LIMITS = { memoryBytes: 100_663_296, processes: 10 } as const;

/** The launcher's command, and what the ticket records about it. */
export interface LauncherBirth {
  readonly words: LaunchWords;
  readonly gate: NonNullable<Ticket['gate']>;
}

/**
 * Writes a launcher's orders. `wrapper` applies the program's limits only after the gate opens, because they are sized
 * for the program. The launcher's environment holds only the activation's id and directory.
 */
export async function orderLauncher(
  request: StartRequest,
  words: LaunchWords,
  wrapper: readonly string[],
  files: ProcessFiles,
  runs: RunsAs | null,
  inside?: Inside,
  probe?: GateOrders['probe'],
): Promise<Outcome<LauncherBirth>> {
  const state = request.start === 'gated' ? request.state : null;
  if (request.start === 'gated' && state?.lease !== 'file')
    throw new TypeError('a gated start has its lease in a file');
  const [program = words.argv[0], ...args] = [...wrapper, ...words.argv];
  const { manager, isolated } = request.launch;
  const relayedPort = isolated?.relaysPort === true ? request.activation.endpoint?.port : undefined;
  const port = manager?.driver === 'container' ? (manager.port ?? relayedPort) : relayedPort;
  const orders = {
    stateId: state?.stateId ?? '',
    opened: files.opened,
    lease: state === null ? null : leaseFileOf(state),
    ...(port === undefined
      ? {}
      : { portRelay: [...nodeCommand(inside), PORT_RELAY, endpointSocketIn(files.directory), `${port}`] as const }),
    ...(probe && { probe }),
    argv: [program, ...args] as const,
  };

  const launcher = await placeOrders(request, words, files, runs, inside, orders);
  if (!launcher.ok || wrapper.length === 0) return launcher;
  return ok({ ...launcher.value, gate: { ...launcher.value.gate, passing: digestJson(orders.argv) } });
}

/** The orders for the probe server, if the activation's probe command runs inside the service. */
export function probeOrders(
  { environment, cwd }: LaunchWords,
  files: ProcessFiles,
  server: LaunchWords['argv'] | undefined,
): GateOrders['probe'] {
  const minted = readOwnIfThere(files.probe);
  if (minted === null || server === undefined) return undefined;
  // Only now are the secrets and the image's settings known.
  const lateSettings = { environment: probeEnvironment(environment), cwd };
  return { ...(JSON.parse(minted) as object), ...lateSettings, server: [...server, files.orders] };
}

/** Writes the orders of a task in a container, or with a relay to its database. Its launcher waits for no grant. */
export function orderTask(
  request: StartRequest,
  words: LaunchWords,
  files: ProcessFiles,
  runs: RunsAs | null,
  inside?: Inside,
  streams?: Inside['streams'],
): Promise<Outcome<LauncherBirth>> {
  const orders = { stateId: '', lease: null, argv: words.argv, ...(streams && { streams }) };
  return placeOrders(request, words, files, runs, inside, orders);
}

async function placeOrders(
  request: StartRequest,
  words: LaunchWords,
  files: ProcessFiles,
  runs: RunsAs | null,
  inside: Inside | undefined,
  { portRelay, ...baseOrders }: Omit<GateOrders, 'schema' | 'activation' | 'socket' | 'environment'>,
): Promise<Outcome<LauncherBirth>> {
  const { activation } = request.activation;
  const { memoryBytes, processes } = request.launch.limits;
  if ((memoryBytes ?? MINIMUM_LIMITS.memoryBytes) < MINIMUM_LIMITS.memoryBytes)
    return refuseLowLimit('memoryBytes', MINIMUM_LIMITS.memoryBytes);
  if ((processes ?? MINIMUM_LIMITS.processes) < MINIMUM_LIMITS.processes)
    return refuseLowLimit('processes', MINIMUM_LIMITS.processes);

  const forwards = forwardsOf(request);
  const isNative = request.launch.isolated !== undefined && inside === undefined && baseOrders.opened !== undefined;
  const orders: GateOrders = {
    schema: 'idunn.gate-orders/v1',
    activation,
    socket: files.gate,
    ...(inside === undefined ? {} : { log: inside.log }),
    ...baseOrders,
    ...(isNative
      ? nativeHelpers(portRelay, forwards, baseOrders.probe, files)
      : relayOrders(portRelay, forwards, files, inside)),
    environment: words.environment,
  };
  await placePrivate(files.orders, `${JSON.stringify(orders)}\n`, runs ?? undefined);

  const argv = [...nodeCommand(inside), LAUNCHER, files.orders] as const;
  const environment = { IDUNN_ACTIVATION: activation, IDUNN_ACTIVATION_DIRECTORY: files.directory };
  return ok({
    words: { argv, environment, entry: LAUNCHER, cwd: words.cwd },
    gate: { launcher: { argv: digestJson(argv), entry: LAUNCHER }, passing: null },
  });
}

/** A port relay also does the inner relay's work. That saves a process, and the attendant notices its death. */
function relayOrders(
  portRelay: GateOrders['portRelay'],
  forwards: NonNullable<GateOrders['forwards']>,
  files: ProcessFiles,
  inside: Inside | undefined,
): Pick<GateOrders, 'portRelay' | 'databaseRelay' | 'forwards'> {
  if (forwards.length === 0) return portRelay === undefined ? {} : { portRelay };
  const program: LaunchWords['argv'] = portRelay ?? [...nodeCommand(inside), '--max-semi-space-size=1', INNER_RELAY];
  return { databaseRelay: [...program, files.orders], forwards };
}

/** The helpers of an isolated service outside a container. Its relay outlasts SIGTERM, for the last requests. */
function nativeHelpers(
  portRelay: GateOrders['portRelay'],
  forwards: NonNullable<GateOrders['forwards']>,
  probe: GateOrders['probe'],
  { orders }: ProcessFiles,
): Pick<GateOrders, 'databaseRelay' | 'forwards' | 'probe'> {
  const relay = portRelay ? [...portRelay, orders] : [...nodeCommand(undefined), INNER_RELAY, orders, 'outlast'];
  return {
    ...((portRelay !== undefined || forwards.length > 0) && { databaseRelay: [...WITH_PARENT, ...relay], forwards }),
    ...(probe && { probe: { ...probe, server: [...WITH_PARENT, ...probe.server] } }),
  };
}

/** The command of a task in a sandbox. If the task needs a relay, this is a launcher that starts relay and task. */
export async function behindRelay(
  request: StartRequest,
  words: LaunchWords,
  files: ProcessFiles,
  runs: RunsAs | null,
): Promise<Outcome<LaunchWords>> {
  if (forwardsOf(request).length === 0) return ok(words);
  const launcher = await orderTask(request, words, files, runs);
  return launcher.ok ? ok(launcher.value.words) : launcher;
}

const nodeCommand = (inside: Inside | undefined) =>
  [...(inside?.node ?? ([process.execPath] as const)), ...NODE_WORDS] as const;

const refuseLowLimit = (limit: keyof typeof MINIMUM_LIMITS, least: number): Outcome<never> =>
  refused(
    refusal('limit-not-enforceable', `The limit ${limit} is below ${least}: the launcher of a gated start needs it.`, {
      remedy: 'Raise it under [limits] in the binding, or take it out.',
    }),
  );
