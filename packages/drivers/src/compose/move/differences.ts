// Compares the old project with the one that is to take its place.
import { type Refusal, refusal } from '@idunn/kernel';
import { projectOf } from '@idunn/release';
import type { ComposeContext } from '../context.ts';
import { type ComposeModel, unescaped } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import { dotEnvOf } from '../read/config.ts';
import { below } from '../run/storage.ts';
import { inspect } from '../watch/engine.ts';
import { layersOf, writtenPlaces } from '../watch/layer.ts';
import { allContainers, type PlainContainer, plainProjectOf } from './plain-project.ts';
import type { OldProject } from './sources.ts';

const PLACES_SHOWN = 5;

/** The variables that an old container had with another value. Pure. */
export function changedVariables(
  containers: readonly Pick<PlainContainer, 'service' | 'environment' | 'isOneOff'>[],
  { services }: ComposeModel,
): { readonly emptied: readonly string[]; readonly changed: readonly string[] } {
  const [emptied, changed] = [new Set<string>(), new Set<string>()];
  for (const { service, environment } of containers.filter(({ isOneOff }) => !isOneOff)) {
    for (const [name, value] of Object.entries(services[service]?.environment ?? {})) {
      const before = environment.find((line) => line.startsWith(`${name}=`))?.slice(name.length + 1);
      if (before && before !== unescaped(value ?? '')) (value ? changed : emptied).add(`${name} of ${service}`);
    }
  }
  return { emptied: [...emptied], changed: [...changed] };
}

/** A project without a part of its data, or without its key, may well pass the trial. */
export function whyIncomplete(old: OldProject, { target, written }: RunnableProject): Refusal | null {
  const ended = old.containers.filter((one) => one.isRunning && !one.isOneOff && !(one.service in written.services));
  const lacking = [
    ...new Set(ended.map(({ service }) => `the container ${service}`)),
    ...old.leftBehind,
    ...changedVariables(old.containers, written).emptied.map((name) => `a value for ${name}`),
  ];
  if (lacking.length === 0) return null;
  const reason = `The project ${old.name} has what ${target} would lack: ${lacking.join(', ')}.`;
  const remedy =
    'Commit the compose files that the server runs, name its profiles under [compose] in the binding, and give ' +
    'a variable with --env or --secret. ' +
    `To go on without all that, run idunn up ${target} --new-state. The old data stays where it is.`;
  return refusal('compose-drops-data', reason, { remedy });
}

/** What the operator should know, and no reason to stop. */
export async function differences(
  context: ComposeContext,
  { name, containers, pairs, leftBehind }: OldProject,
  { target, written, uploads, launch }: RunnableProject,
): Promise<readonly string[]> {
  const warnings = leftBehind.length === 0 ? [] : [`Not taken over: ${leftBehind.join(', ')}.`];
  const { changed } = changedVariables(containers, written);
  if (changed.length > 0) warnings.push(`These variables had other values in ${name}: ${changed.join(', ')}.`);
  const dotEnv = dotEnvOf({ files: projectOf(launch)?.files ?? [] });
  if (!uploads.has(dotEnv) && pairs.some(({ path }) => below(path, `files/${dotEnv}`))) {
    warnings.push(`A container mounts the folder of ${dotEnv}. Unless it is an env_file, backups hold it in clear.`);
  }
  for (const { id, service } of containers.filter(({ isOneOff }) => !isOneOff)) {
    const found = await inspect(context, id);
    const places = found.ok && found.value ? await writtenPlaces(context, found.value, layersOf(found.value)) : null;
    if (places === null || places.length === 0) continue;
    warnings.push(
      `${service} wrote ${places.slice(0, PLACES_SHOWN).join(', ')} outside its volumes, and ${target} starts ` +
        `without that. To get the files: docker cp ${id.slice(0, 12)}:${places[0]} .`,
    );
  }
  const all = await allContainers(context);
  for (const other of all.ok ? all.value : []) {
    const used = other.Mounts?.find(({ Source }) => pairs.some(({ source }) => below(source, Source) !== null));
    if (used === undefined || other.State !== 'running' || plainProjectOf(other) === name) continue;
    const container = other.Names?.[0]?.slice(1) ?? other.Id;
    warnings.push(`The container ${container} also mounts ${used.Name ?? used.Source}, and stays on the old data.`);
  }
  return warnings;
}
