import type { LaunchContract, LaunchProgram, Plan } from '@idunn/config';
import { DEFAULT_HOME } from '@idunn/kernel';
import type { TryRequest } from '@idunn/release';
import { programStepsOf } from '../migrate/tasks.ts';
import type { ExplorationOrders } from './orders.ts';

const COMMAND_MS = 60_000;
/**
 * Python writes no bytecode in a trial. It cannot do so in a deployment's read-only release, and those files would hide
 * the writes that matter.
 */
const PYTHON = { PYTHONDONTWRITEBYTECODE: { literal: '1' }, PYTHONUNBUFFERED: { literal: '1' } };

type Commands = NonNullable<TryRequest['commands']>;

/**
 * Builds the launch of a trial. Migrations, processes and commands all become companions, and `roles` tells them apart.
 */
export function trialLaunch(plan: Plan, commands: Commands, resolver: string) {
  const { manager, writable: _writable, companions = [], ...launch } = plan.launch;
  // Only the migration of every release runs, because empty stores have no older schema to migrate from.
  const migrations = [plan.transition?.everyRelease ?? []].flat();
  const steps = programStepsOf({ plan, migrations }).map(({ name, timeoutMs, launch: { program, args } }) => {
    return { kind: 'migration', name, timeoutMs, program, args } as const;
  });
  const sidePrograms = [
    ...steps,
    ...companions.map((companion) => ({ ...companion, kind: 'process', timeoutMs: 0 }) as const),
    ...commands.flatMap(({ name, ...command }) => {
      const { program, args } = commandOf(launch.becomes ?? launch.program, command) ?? {};
      const words = args?.map((literal) => ({ literal })) ?? [];
      return program ? ({ kind: 'command', name, timeoutMs: COMMAND_MS, program, args: words } as const) : [];
    }),
  ];

  const trialContract: LaunchContract = {
    ...launch,
    environment: {
      ...PYTHON,
      ...(launch.program.kind !== 'image' && { HOME: { literal: DEFAULT_HOME } }),
      ...launch.environment,
    },
    companions: sidePrograms.map((sideProgram) => ({
      settleMs: 0,
      onExit: 'restart-process',
      ...sideProgram,
      rehearsed: true,
    })),
    // Any manager but a container is dropped, because only bubblewrap can mount the writable copy of the release.
    ...(manager?.driver === 'container' && {
      manager: {
        ...manager,
        writable: true,
        scratch: [...manager.scratch, ...(manager.writable ? [] : ['/run', '/var/tmp'])],
        mounts: [...manager.mounts, { source: resolver, destination: '/etc/resolv.conf', writable: false }],
      },
    }),
  };
  const roles: ExplorationOrders['roles'] = sidePrograms.map(({ kind, timeoutMs }) => ({ kind, timeoutMs }));
  return { launch: trialContract, roles };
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
  const client = { 'x-forwarded-for': '127.0.0.1', 'x-real-ip': '127.0.0.1' };
  return { host, accept: '*/*', 'user-agent': 'Mozilla/5.0 (Idunn)', ...client, ...forwarded };
}
