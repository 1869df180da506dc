import { z } from 'zod';
import { generated, notScheduled, optionalText, scalar, several, shaped, variable } from './documents.ts';
import { migrates } from './files.ts';
import type { DeploymentFile } from './model.ts';

// Heroku's app.json schema, and the keys that Dokku adds to it.
const setting = z.object({ value: optionalText, required: z.boolean().default(true), generator: optionalText });
const script = z.union([z.object({ command: z.string() }).transform(({ command }) => command), optionalText]);
const hooks = z.object({ predeploy: script.optional(), postdeploy: script.optional() });
const schema = z.object({
  env: z.record(z.string(), z.union([scalar.transform((value) => setting.parse({ value })), setting])).default({}),
  addons: several(z.union([z.string(), z.object({ plan: z.string() }).transform(({ plan }) => plan)])),
  scripts: hooks.extend({ dokku: hooks.optional() }).optional(),
  healthchecks: z.object({ web: several(z.object({ path: optionalText })) }).optional(),
  cron: several(z.object({ command: z.string() })),
});

export function readAppJson(file: string, text: string): DeploymentFile {
  const { env, addons, scripts, healthchecks, cron } = shaped(schema, JSON.parse(text));
  const predeploy = scripts?.dokku?.predeploy ?? scripts?.predeploy;
  // Heroku runs postdeploy only once, so only a migration in it may be repeated.
  const postdeployCommands = [scripts?.postdeploy, scripts?.dokku?.postdeploy].flatMap(
    (line) => line?.split(/ *(?:&&|;) */) ?? [],
  );
  const releaseCommand =
    predeploy ?? postdeployCommands.find((command) => migrates(command) && !/seed|load|setup/.test(command));
  const dropped = postdeployCommands.filter((command) => command !== '' && command !== releaseCommand).join('; ');
  const remedy = 'If the app needs that, run it with idunn exec after the first deployment.';
  return {
    file,
    releaseCommand,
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
    ).concat(
      dropped === '' ? [] : { what: `${file} runs ${dropped} as postdeploy, which is not carried over`, remedy },
    ),
  };
}
