// Reads containers from Docker's API. The fields keep the API's own names.
import type { IncomingMessage } from 'node:http';
import { type Outcome, ok } from '@idunn/kernel';
import { z } from 'zod';
import { type Call, call, textOf } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { type ContainerOwner, isOfBuild, isOfJob, LABEL, projectName, serviceIn } from '../names.ts';

export type Engine = Pick<ComposeContext, 'engine' | 'fleet'>;

const texts = z.record(z.string(), z.string());
const bindings = z.array(z.object({ HostIp: z.string(), HostPort: z.string() })).nullable();

const inspectedSchema = z.object({
  Id: z.string(),
  Name: z.string(),
  Created: z.string(),
  Image: z.string(),
  State: z.object({
    Status: z.string(),
    Pid: z.int(),
    ExitCode: z.int(),
    OOMKilled: z.boolean(),
    StartedAt: z.string(),
    FinishedAt: z.string(),
    Health: z
      .object({
        Status: z.string(),
        FailingStreak: z.int(),
        Log: z.array(z.object({ Output: z.string() })).nullish(),
      })
      .nullish(),
  }),
  Config: z.object({ Labels: texts.nullish(), Tty: z.boolean(), WorkingDir: z.string().nullish() }),
  HostConfig: z.object({ Tmpfs: texts.nullish() }),
  Mounts: z.array(z.object({ Destination: z.string() })).nullish(),
  GraphDriver: z.object({ Data: texts.nullish() }).nullish(),
  NetworkSettings: z.object({ Ports: z.record(z.string(), bindings).nullish() }).nullish(),
});
export type InspectedContainer = z.infer<typeof inspectedSchema>;

export const serviceOf = ({ Config }: InspectedContainer): string => serviceIn(Config.Labels).service;

export const ownerOf = ({ Config }: InspectedContainer): ContainerOwner => serviceIn(Config.Labels).owner;

/** The container's number within its service. The containers of a scaled service are numbered from 1. */
export const numberOf = ({ Config }: InspectedContainer): number =>
  Number(Config.Labels?.['com.docker.compose.container-number']) || 1;

/** Calls Docker and parses its JSON answer. The value is `null` if Docker answers 404. */
export function readJson<T>({ engine }: Engine, request: Call, schema: z.ZodType<T>): Promise<Outcome<T | null>> {
  return call(engine.socket, { ...request, allow: [404] }, async (answer: IncomingMessage) => {
    const text = await textOf(answer);
    return answer.statusCode === 404 ? null : schema.parse(JSON.parse(text));
  });
}

export const inspect = (context: Engine, id: string): Promise<Outcome<InspectedContainer | null>> =>
  readJson(context, { method: 'GET', path: `/containers/${id}/json` }, inspectedSchema);

/** The containers of the live project, running or not, by service and number. */
export async function liveContainers(context: Engine, target: string): Promise<Outcome<readonly InspectedContainer[]>> {
  const labels = { [LABEL.fleet]: context.fleet, [LABEL.project]: projectName(context, target) };
  const listed = await context.engine.list(labels);
  if (!listed.ok) return listed;
  const containers: InspectedContainer[] = [];
  for (const result of await Promise.all(listed.value.map(({ Id }) => inspect(context, Id)))) {
    if (!result.ok) return result;
    const found = result.value;
    if (found !== null && !isOfBuild(found.Name) && !isOfJob(found.Config.Labels)) containers.push(found);
  }
  const keyOf = (one: InspectedContainer): string => `${ownerOf(one)} ${numberOf(one)}`;
  const byNumber = new Intl.Collator('en', { numeric: true }).compare;
  return ok(containers.toSorted((a, b) => serviceOf(a).localeCompare(serviceOf(b)) || byNumber(keyOf(a), keyOf(b))));
}
