// Reads `render.yaml`, the deployment file of the hosting platform Render.

import { z } from 'zod';
import { generated, notScheduled, optionalText, several, shaped, variable, yamlOf } from './documents.ts';
import type { DeploymentFile } from './model.ts';

// https://render.com/docs/blueprint-spec
const service = z.object({
  type: z.string(),
  name: z.string(),
  rootDir: z.string().default('.'),
  startCommand: optionalText,
  dockerCommand: optionalText,
  preDeployCommand: optionalText,
  dockerfilePath: optionalText,
  dockerContext: optionalText,
  healthCheckPath: optionalText,
  disk: several(z.object({ mountPath: z.string() })),
  envVars: several(z.object({ key: optionalText, value: optionalText, generateValue: z.boolean().optional() })),
});
const schema = z.object({ services: several(service), databases: several(z.object({ name: z.string() })) });

export function readRender(file: string, text: string): DeploymentFile | null {
  const { services, databases } = shaped(schema, yamlOf(text)[0]);
  const atRoot = services.filter(({ rootDir }) => /^\.?\/?$/.test(rootDir));
  const web = atRoot.find(({ type }) => type === 'web');
  if (web === undefined) return null;
  const startCommand = (one: typeof web) => one.dockerCommand ?? one.startCommand;
  const workers = atRoot.filter(
    (one) => one.type === 'worker' && startCommand(one) && one.dockerfilePath === web.dockerfilePath,
  );
  const others = services.filter((one) => one !== web && one.type !== 'cron' && !workers.includes(one));
  return {
    file,
    build: { dockerfile: web.dockerfilePath, context: web.dockerContext },
    isNative: web.dockerCommand === undefined,
    start: startCommand(web),
    releaseCommand: web.preDeployCommand,
    processes: workers.map((one) => [one.name, startCommand(one) ?? '']),
    healthPath: web.healthCheckPath,
    // Without a Dockerfile, Render keeps the repository in this directory.
    volumes: web.disk.map(({ mountPath }) => mountPath.replace('/opt/render/project/src/', '')),
    variables: web.envVars.flatMap(({ key, value = null, generateValue }) =>
      key === undefined ? [] : generateValue ? generated(key) : variable(key, value, value === null),
    ),
    others: [
      ...databases.map(({ name }) => ({ name, image: 'postgres' })),
      ...others.map(({ name, type }) => ({ name, image: type === 'keyvalue' ? 'redis' : type })),
    ],
    doubts: notScheduled(
      file,
      services.flatMap((one) => (one.type === 'cron' ? (startCommand(one) ?? one.name) : [])),
    ),
  };
}
