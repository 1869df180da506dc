// Decides whether `idunn up` with an unknown name starts a new Compose project, and explains the refusal if not.
import { join } from 'node:path';
import { type Answer, answered, declined, FLEET_FILE } from '@idunn/client';
import { placeInFleet } from '@idunn/install/setup';
import { makeOwnDirectory, writeOnce } from '@idunn/install/system';
import { type Context, isTenant, serverOf } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { hasProjectFiles } from './files.ts';
import { firstUp } from './first.ts';
import { filesHere, type NameMeaning } from './name-meaning.ts';
import type { ProjectOptions } from './options.ts';
import { dialogueOf } from './questions.ts';

/** Sets up a new project, and returns the commit to deploy. */
export async function beginProject(
  context: Context,
  target: string,
  { clone, why }: Extract<NameMeaning, { kind: 'new' }>,
  options: ProjectOptions,
): Promise<Answer<string>> {
  const refuseUnknown = (betterRemedy: string): Answer<never> => ({
    ok: false,
    refusal: { ...why, remedy: betterRemedy || why.remedy },
  });
  if (context.isTenant) return refuseUnknown('');
  if (options.compose === undefined && !(await hasProjectFiles(clone))) {
    return refuseUnknown(
      'This repository has no compose file or Dockerfile. Run idunn init first. idunn status lists the services.',
    );
  }
  const dialogue = dialogueOf(context.environment, options);
  if (dialogue === null)
    return refuseUnknown(
      `To add this ${clone.isFolder ? 'project' : 'repository'} as that service, use a terminal, or add --yes. ` +
        'idunn status lists the services.',
    );
  return firstUp({ context, target, clone, dialogue }, options);
}

/** Makes the fleet that `--fleet` names, as `init` does, if a project would begin in it. Returns whether it did. */
export async function makeFleet(environment: Environment, options: ProjectOptions): Promise<Answer<boolean>> {
  const dialogue = dialogueOf(environment, options);
  if (dialogue === null || serverOf(environment) !== undefined || isTenant(environment)) return answered(false);
  const here = await filesHere(environment, options);
  if (here === null || here.hasRecipe || !(options.compose ?? (await hasProjectFiles(here.clone))))
    return answered(false);

  const placed = await placeInFleet(environment, { ...options, port: 0 }, 'any');
  if (!placed.ok) {
    const { code, reason, remedy } = placed.refusal;
    return declined(code, reason, remedy.replace('idunn init --fleet', 'sudo idunn up --fleet'));
  }
  const { directory, text } = placed.value;
  if (text === null) return answered(false);
  if (!environment.root) {
    const remedy = 'Run the command with sudo, or on a server that idunn setup has set up.';
    return declined('driver-unavailable', 'a Compose project needs a daemon that runs as root', remedy);
  }

  await writeOnce(join(directory, FLEET_FILE), text);
  await makeOwnDirectory(join(directory, 'bindings'), 0o755);
  dialogue.say(`Wrote ${join(directory, FLEET_FILE)}.`);
  return answered(true);
}
