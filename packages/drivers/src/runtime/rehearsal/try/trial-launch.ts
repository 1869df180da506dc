import type { LaunchContract, LaunchProgram, Plan } from '@idunn/config';
import { DEFAULT_HOME } from '@idunn/kernel';
import type { TryRequest } from '@idunn/release';
import { programStepsOf } from '../migrate/tasks.ts';
import type { ExplorationOrders } from './orders.ts';

const COMMAND_MS = 60_000;
/** The release is read-only in a deployment, so Python's compiled files would only hide what matters. */
const PYTHON = { PYTHONDONTWRITEBYTECODE: { literal: '1' }, PYTHONUNBUFFERED: { literal: '1' } };

type Commands = NonNullable<TryRequest['commands']>;

/** The launch of a trial. Its companions are all the programs but the service, and `roles` tells them apart. */
export function trialLaunch(plan: Plan, commands: Commands, resolver: string) {
  const { manager, writable: _writable, companions = [], ...launch } = plan.launch;
  // Empty stores have no older schema to come from.
  const migrations = [plan.transition?.everyRelease ?? []].flat();
  const steps = programStepsOf({ plan, migrations }).map(({ name, timeoutMs, launch: { program, args } }) => {
    return { kind: 'migration', name, timeoutMs, program, args } as const;
  });
  const others = [
    ...steps,
    ...companions.map((one) => ({ ...one, kind: 'process', timeoutMs: 0 }) as const),
    ...commands.flatMap(({ name, ...command }) => {
      const { program, args } = commandOf(launch.becomes ?? launch.program, command) ?? {};
      const words = args?.map((literal) => ({ literal })) ?? [];
      return program ? ({ kind: 'command', name, timeoutMs: COMMAND_MS, program, args: words } as const) : [];
    }),
  ];
  const tried: LaunchContract = {
    ...launch,
    environment: {
      ...PYTHON,
      ...(launch.program.kind !== 'image' && { HOME: { literal: DEFAULT_HOME } }),
      ...launch.environment,
    },
    companions: others.map((one) => ({ settleMs: 0, onExit: 'restart-process', ...one, rehearsed: true })),
    // Only bubblewrap can show the release's twin, so no other manager takes part.
    ...(manager?.driver === 'container' && {
      manager: {
        ...manager,
        writable: true,
        scratch: [...manager.scratch, ...(manager.writable ? [] : ['/run', '/var/tmp'])],
        mounts: [...manager.mounts, { source: resolver, destination: '/etc/resolv.conf', writable: false }],
      },
    }),
  };
  const roles: ExplorationOrders['roles'] = others.map(({ kind, timeoutMs }) => ({ kind, timeoutMs }));
  return { launch: tried, roles };
}

/**
 * The program and arguments of a further command. Returns `null` if it needs an interpreter and the service has none.
 */
function commandOf(
  service: LaunchProgram,
  { file, args }: Omit<Commands[number], 'name'>,
): { readonly program: LaunchProgram; readonly args: readonly string[] } | null {
  if (service.kind === 'image') return { program: { ...service, entrypoint: [] }, args: [file ?? [], args].flat() };
  if (service.kind === 'artifact') return file === undefined ? null : { program: { ...service, path: file }, args };
  const { args: _own, module: _module, ...interpreter } = service;
  const [module = '', ...rest] = args;
  if (file === undefined) return { program: { ...interpreter, module }, args: rest };
  return { program: { ...interpreter, entry: { ...service.entry, path: file } }, args };
}

/** The headers with which a browser's request would come from the router. */
export function routedHeaders({ route }: Plan): ExplorationOrders['headers'] {
  const host = route?.names[0]?.replace('*', 'idunn') ?? 'localhost';
  const [proto, port] = route?.tls ? ['https', '443'] : ['http', '80'];
  const forwarded = { 'x-forwarded-host': host, 'x-forwarded-proto': proto, 'x-forwarded-port': port };
  return { host, accept: '*/*', 'user-agent': 'Mozilla/5.0 (Idunn)', 'x-forwarded-for': '127.0.0.1', ...forwarded };
}
