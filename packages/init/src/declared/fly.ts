import { parse } from 'smol-toml';
import { z } from 'zod';
import { optionalText, several, shaped, table, variable } from './documents.ts';
import type { DeploymentFile } from './model.ts';

// https://fly.io/docs/reference/configuration/
const checks = several(z.object({ path: optionalText }));
const services = several(
  z.object({
    internal_port: z.coerce.number().optional(),
    processes: several(z.string()),
    checks,
    http_checks: checks,
  }),
);
const schema = z.object({
  build: z.object({ dockerfile: optionalText, 'build-target': optionalText, args: table }).prefault({}),
  deploy: z.object({ release_command: optionalText }).optional(),
  env: table,
  // Older files have an empty list here.
  processes: z.record(z.string(), z.string()).catch({}),
  mounts: several(z.object({ destination: z.string() })),
  checks: z.record(z.string(), z.object({ path: optionalText })).catch({}),
  http_service: services,
  services,
});

export function readFly(file: string, text: string): DeploymentFile {
  const { build, deploy, env, processes, mounts, ...read } = shaped(schema, parse(text));
  const [service] = [...read.http_service, ...read.services];
  const web = service?.processes[0] ?? ('web' in processes ? 'web' : 'app');
  return {
    file,
    build: { dockerfile: build.dockerfile, context: '.', stage: build['build-target'], args: build.args },
    start: processes[web],
    releaseCommand: deploy?.release_command,
    processes: Object.entries(processes).filter(([name]) => name !== web),
    ports: service?.internal_port === undefined ? [] : [service.internal_port],
    healthPath: (service?.checks[0] ?? service?.http_checks[0] ?? Object.values(read.checks)[0])?.path,
    volumes: mounts.map(({ destination }) => destination),
    variables: [...env].map(([name, value]) => variable(name, value)),
  };
}
