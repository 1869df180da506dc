// What Docker says about one container of a project. The fields keep the API's own names.
import type { Outcome } from '@idunn/kernel';
import { z } from 'zod';
import { type EngineSocket, findJson } from '../runtime/containers/http.ts';

export const NUMBER_LABEL = 'com.docker.compose.container-number';

const texts = z.record(z.string(), z.string());
const words = z.array(z.string()).nullish();
const bindings = z.array(z.object({ HostIp: z.string(), HostPort: z.string() })).nullable();

/** A container's place in one network. */
const endpoint = z.object({ IPAddress: z.string(), NetworkID: z.string().optional(), Links: words });
export type NetworkEndpoint = z.infer<typeof endpoint>;

const inspectedSchema = z.object({
  Id: z.string(),
  Name: z.string(),
  Created: z.string(),
  Image: z.string(),
  State: z.object({
    Status: z.string(),
    Running: z.boolean(),
    Pid: z.int(),
    ExitCode: z.int(),
    OOMKilled: z.boolean(),
    StartedAt: z.string(),
    FinishedAt: z.string(),
    Health: z
      .object({ Status: z.string(), FailingStreak: z.int(), Log: z.array(z.object({ Output: z.string() })).nullish() })
      .nullish(),
  }),
  Config: z.object({
    Labels: texts.nullish(),
    Env: words,
    Hostname: z.string().nullish(),
    Tty: z.boolean(),
    WorkingDir: z.string().nullish(),
    StopSignal: z.string().nullish(),
    StopTimeout: z.int().nullish(),
    Healthcheck: z.object({ Test: words }).nullish(),
    Shell: words,
  }),
  HostConfig: z.object({ NetworkMode: z.string(), Tmpfs: texts.nullish() }),
  Mounts: z
    .array(z.object({ Destination: z.string(), Name: z.string().optional(), Source: z.string().optional() }))
    .nullish(),
  GraphDriver: z.object({ Data: texts.nullish() }).nullish(),
  NetworkSettings: z
    .object({
      Ports: z.record(z.string(), bindings).nullish(),
      Networks: z.record(z.string(), endpoint).nullish(),
    })
    .nullish(),
});
export type InspectedContainer = z.infer<typeof inspectedSchema>;

/** The value is `null` if the container does not exist. */
export const inspect = (engine: EngineSocket, id: string): Promise<Outcome<InspectedContainer | null>> =>
  findJson(engine, { method: 'GET', path: `/containers/${id}/json` }, inspectedSchema);
