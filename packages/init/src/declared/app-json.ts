import { z } from 'zod';
import { generated, notScheduled, optionalText, scalar, several, shaped, variable } from './documents.ts';
import type { DeploymentFile } from './model.ts';

// Heroku's app.json schema, and the keys that Dokku adds to it.
const setting = z.object({ value: optionalText, required: z.boolean().default(true), generator: optionalText });
const schema = z.object({
  env: z.record(z.string(), z.union([scalar.transform((value) => setting.parse({ value })), setting])).default({}),
  addons: several(z.union([z.string(), z.object({ plan: z.string() }).transform(({ plan }) => plan)])),
  scripts: z.object({ dokku: z.object({ predeploy: optionalText }).optional() }).optional(),
  healthchecks: z.object({ web: several(z.object({ path: optionalText })) }).optional(),
  cron: several(z.object({ command: z.string() })),
});

export function readAppJson(file: string, text: string): DeploymentFile {
  const { env, addons, scripts, healthchecks, cron } = shaped(schema, JSON.parse(text));
  return {
    file,
    releaseCommand: scripts?.dokku?.predeploy,
    healthPath: healthchecks?.web.find(({ path }) => path)?.path,
    variables: Object.entries(env).map(([name, { value = null, required, generator }]) =>
      generator === 'secret'
        ? generated(name)
        : { ...variable(name, value, !value), ...(!required && { isRequired: false }) },
    ),
    others: addons.map((image) => ({ name: 'an add-on', image })),
    doubts: notScheduled(
      file,
      cron.map(({ command }) => command),
    ),
  };
}
