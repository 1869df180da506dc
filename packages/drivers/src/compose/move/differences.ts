// Compares the old project with the one that is to take its place.

import { projectOf } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { inspectImage } from '../images/engine.ts';
import { inspect } from '../inspected.ts';
import { type ComposeModel, type ModelService, unescaped } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import { dotEnvOf } from '../read/config.ts';
import { itemsOf } from '../read/grants/findings.ts';
import { below } from '../run/storage.ts';
import { layersOf, writtenPlaces } from '../watch/layer.ts';
import type { OldProject } from './sources.ts';

const PLACES_SHOWN = 5;

/** Coolify and Docker's client add these variables to every container. */
const INJECTED = /^(?:COOLIFY_|SERVICE_NAME_|SOURCE_COMMIT$|(?:https?|ftp|no|all)_proxy$)/i;

/** The names of the old container's variables that the new one lacks, or has with another value. Pure. */
export function changedVariables(
  old: { readonly environment: readonly string[]; readonly ofImage: readonly string[] },
  { environment = {} }: ModelService,
): readonly string[] {
  return old.environment.flatMap((line) => {
    const [name = '', before = ''] = line.split(/=(.*)/s);
    const isGiven =
      before !== '' && !old.ofImage.includes(line) && !INJECTED.test(name) && !name.startsWith('COMPOSE_');
    return isGiven && before !== unescaped(environment[name] ?? '') ? name : [];
  });
}

async function lostValues(
  { engine }: ComposeContext,
  old: OldProject,
  model: ComposeModel,
): Promise<readonly string[]> {
  const lost = new Set<string>();
  for (const { service, environment, image, isOneOff } of old.containers) {
    const next = model.services[service];
    if (isOneOff || next === undefined) continue;
    const info = await inspectImage(engine, image.id);
    // If the old image is gone, assume that each variable which the new compose file does not name came from the image.
    const unnamed = environment.filter((line) => !Object.hasOwn(next.environment ?? {}, line.replace(/=.*/s, '')));
    const ofImage = info.ok && info.value ? itemsOf(info.value.Config?.['Env']).map(String) : unnamed;
    const names = changedVariables({ environment, ofImage }, next);
    if (names.length > 0) lost.add(`the old value of ${names.join(' and ')} in ${service}`);
  }
  return [...lost];
}

/**
 * Refuses a take-over if the new project lacks a container, data or a variable of the old one. The rehearsal might not
 * notice the loss.
 */
export async function whyIncomplete(
  context: ComposeContext,
  old: OldProject,
  { target, written, launch }: RunnableProject,
): Promise<Refusal | null> {
  const known = [...Object.keys(written.services), ...(projectOf(launch)?.leftOut ?? [])];
  const ended = old.containers.filter((one) => one.isRunning && !one.isOneOff && !known.includes(one.service));
  const lacking = [
    ...new Set(ended.map(({ service }) => `the container ${service}`)),
    ...old.leftBehind,
    ...(await lostValues(context, old, written)),
  ];
  if (lacking.length === 0) return null;
  const reason = `The project ${old.name} has what ${target} would lack: ${lacking.join(', ')}.`;
  const remedy =
    'Commit the compose files that the server runs, name its profiles under [compose] in the binding, and give ' +
    'a variable with --env or --secret. ' +
    `To begin anew with other files, run idunn remove ${target}, and delete the binding that it names. ` +
    `To go on without all that, run idunn up ${target} --new-state. The old data stays where it is.`;
  return refusal('compose-drops-data', reason, { remedy });
}

/** The differences from the old project that deserve a warning, but do not stop the take-over. */
export async function differences(
  context: ComposeContext,
  { containers, pairs, unmounted, leftBehind }: OldProject,
  { target, uploads, launch }: RunnableProject,
): Promise<readonly string[]> {
  const warnings = leftBehind.length === 0 ? [] : [`Not taken over: ${leftBehind.join(', ')}.`];
  const dotEnv = dotEnvOf({ files: projectOf(launch)?.files ?? [] });
  if (!uploads.has(dotEnv) && pairs.some(({ path }) => below(path, `files/${dotEnv}`))) {
    warnings.push(`A container mounts the folder of ${dotEnv}. Unless it is an env_file, backups hold it in clear.`);
  }
  for (const { id, service } of containers.filter(({ isOneOff }) => !isOneOff)) {
    const found = await inspect(context.engine, id);
    const written = found.ok && found.value ? await writtenPlaces(context, found.value, layersOf(found.value)) : null;
    const copied = unmounted.filter(({ container }) => container === id);
    const places = (written ?? []).filter((place) => copied.every(({ from }) => below(from.path, place) === null));
    if (places.length === 0) continue;
    warnings.push(
      `${service} wrote ${places.slice(0, PLACES_SHOWN).join(', ')} outside its volumes, and ${target} starts ` +
        `without that. To get the files: docker cp ${id.slice(0, 12)}:${places[0]} .`,
    );
  }
  return warnings;
}
