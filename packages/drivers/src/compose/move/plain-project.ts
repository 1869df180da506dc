// Reads the projects that plain Compose runs in Docker.

import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { readJson } from '../../runtime/containers/http.ts';
import { LABEL } from '../names.ts';
import type { WithEngine } from '../run/engine-api.ts';

export const PLAIN_LABEL = {
  /** This label proves that Compose made the container. The project label does not, as images pass it on. */
  hash: 'com.docker.compose.config-hash',
  directory: 'com.docker.compose.project.working_dir',
  composeFiles: 'com.docker.compose.project.config_files',
  envFiles: 'com.docker.compose.project.environment_file',
  needs: 'com.docker.compose.depends_on',
  /** `True` after `docker compose run`. */
  oneOff: 'com.docker.compose.oneoff',
} as const;

const texts = z.record(z.string(), z.string());
const ports = z.record(z.string(), z.array(z.object({ HostIp: z.string(), HostPort: z.string() })).nullable());
const mount = z.object({
  Type: z.string(),
  Name: z.string().optional(),
  Source: z.string(),
  Destination: z.string(),
  RW: z.boolean(),
});
export const restartPolicy = z.object({ Name: z.string(), MaximumRetryCount: z.int() });
const listed = z.object({
  Id: z.string(),
  Names: z.array(z.string()).nullish(),
  Image: z.string().default(''),
  Command: z.string().default(''),
  State: z.string(),
  Labels: texts.nullish(),
  Mounts: z.array(mount).nullish(),
});
const inspected = z.object({
  Id: z.string(),
  Image: z.string(),
  State: z.object({
    Status: z.string(),
    Running: z.boolean(),
    StartedAt: z.string(),
    Health: z.object({ Status: z.string() }).nullish(),
  }),
  Config: z.object({
    Image: z.string(),
    Hostname: z.string().default(''),
    Labels: texts,
    Env: z.array(z.string()).nullish(),
  }),
  HostConfig: z.object({ RestartPolicy: restartPolicy, PortBindings: ports.nullish() }),
  NetworkSettings: z.object({ Ports: ports.nullish() }),
  Mounts: z.array(mount).nullish(),
});
const volume = z.object({
  Name: z.string(),
  Driver: z.string(),
  Mountpoint: z.string(),
  Labels: texts.nullish(),
  Options: texts.nullish(),
});

/** A container that plain Compose runs. Its `environment` holds secrets. */
export interface PlainContainer {
  readonly id: string;
  readonly service: string;
  readonly hostname: string;
  readonly image: { readonly id: string; readonly name: string };
  readonly labels: Readonly<Record<string, string>>;
  readonly environment: readonly string[];
  readonly needs: readonly string[];
  readonly isOneOff: boolean;
  /** True also while the container is paused, or waits for its next restart. */
  readonly isRunning: boolean;
  readonly isWorking: boolean;
  readonly startedAt: string;
  readonly policy: z.infer<typeof restartPolicy>;
  readonly ports: readonly { port: number; protocol: string; host: string; published: number }[];
  readonly mounts: readonly z.infer<typeof mount>[];
}

export type ListedContainer = z.infer<typeof listed>;

export const nameOf = ({ Names, Id }: ListedContainer): string => Names?.[0]?.slice(1) ?? Id;

export const allContainers = (context: WithEngine): Promise<Outcome<readonly ListedContainer[]>> =>
  readJson(context.engine, { method: 'GET', path: '/containers/json', query: { all: 'true' } }, z.array(listed));

export async function allVolumes(context: WithEngine): Promise<Outcome<readonly z.infer<typeof volume>[]>> {
  const schema = z.object({ Volumes: z.array(volume).nullable() });
  const read = await readJson(context.engine, { method: 'GET', path: '/volumes' }, schema);
  return read.ok ? ok(read.value.Volumes ?? []) : read;
}

/**
 * The name of a container's Compose project. `undefined` for Idunn's containers, and those that Compose did not make.
 */
export const plainProjectOf = ({ Labels: labels }: ListedContainer): string | undefined =>
  labels?.[PLAIN_LABEL.hash] === undefined || LABEL.fleet in labels ? undefined : labels[LABEL.project];

/** The containers of a project, running or not. Refuses if it has none. */
export async function plainContainers(context: WithEngine, name: string): Promise<Outcome<readonly PlainContainer[]>> {
  const all = await allContainers(context);
  if (!all.ok) return all;
  const containers: PlainContainer[] = [];
  for (const { Id } of all.value.filter((one) => plainProjectOf(one) === name)) {
    const read = await plainContainer(context, Id);
    if (!read.ok) return read;
    containers.push(read.value);
  }
  if (containers.length > 0) return ok(containers);
  const reason = `Docker has no container of a project ${name}, so Idunn cannot tell where its data lies.`;
  const remedy =
    'Check the name with docker compose ls --all. After docker compose down, run docker compose create in its ' +
    'directory. To take nothing over, use --take-over none.';
  return refused(refusal('compose-invalid', reason, { remedy }));
}

export async function plainContainer(context: WithEngine, id: string): Promise<Outcome<PlainContainer>> {
  const read = await readJson(context.engine, { method: 'GET', path: `/containers/${id}/json` }, inspected);
  return read.ok ? ok(containerOf(read.value)) : read;
}

function containerOf(container: z.infer<typeof inspected>): PlainContainer {
  const { Id, Image, State, Config, HostConfig, NetworkSettings, Mounts } = container;
  const bindings = Object.entries({ ...HostConfig.PortBindings, ...NetworkSettings.Ports });
  return {
    id: Id,
    hostname: Config.Hostname,
    service: Config.Labels[LABEL.service] ?? '',
    image: { id: Image, name: Config.Image },
    labels: Config.Labels,
    environment: Config.Env ?? [],
    needs: Config.Labels[PLAIN_LABEL.needs]?.match(/(?<=^|,)[^:,]+/g) ?? [],
    isOneOff: Config.Labels[PLAIN_LABEL.oneOff] === 'True',
    isRunning: State.Running,
    isWorking: State.Status === 'running' && State.Health?.Status !== 'unhealthy',
    startedAt: State.StartedAt,
    policy: HostConfig.RestartPolicy,
    ports: bindings.flatMap(([inside, outside]) => {
      const [port, protocol = 'tcp'] = inside.split('/');
      return (outside ?? [])
        .map((one) => ({
          port: Number(port),
          protocol,
          host: one.HostIp || '0.0.0.0',
          published: Number(one.HostPort),
        }))
        .filter(({ published }) => published > 0);
    }),
    mounts: Mounts ?? [],
  };
}

export const directoryOf = (containers: readonly PlainContainer[]): string | null =>
  containers[0]?.labels[PLAIN_LABEL.directory] ?? null;
