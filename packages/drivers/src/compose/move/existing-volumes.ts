// Asks about the volumes that a compose file names, and that Docker already has with data. Compose would mount them.
import { consentTo, type Question } from '@idunn/kernel';
import type { ProjectOrder } from '@idunn/release';
import { namesIn } from '@idunn/system/files';
import { type NamedResource, namedIn } from '../links/named.ts';
import type { ComposeModel } from '../model.ts';
import type { WithEngine } from '../run/engine-api.ts';
import { allContainers, allVolumes, plainProjectOf } from './plain-project.ts';

/** A volume with a device has its files there, whatever it is called. */
function ownVolumeNames(model: ComposeModel): readonly string[] {
  const mounted = Object.values(model.services).flatMap(({ volumes = [] }) => volumes.map(({ source }) => source));
  const volumes = Object.entries(model.volumes ?? {}).filter(
    ([key, { driver_opts: options }]) => mounted.includes(key) && options?.['device'] === undefined,
  );
  return namedIn({ ...model, networks: {}, volumes: Object.fromEntries(volumes) }).flatMap(
    ({ name, isExternal, isDefault }) => (isExternal || isDefault ? [] : name),
  );
}

/**
 * `namedBefore` gives what the project's last release named. The project has its own data under those names, and a
 * take-over brings that of the old project. Without Docker there is no question, because nothing would start.
 */
export async function existingVolumeQuestions(
  context: WithEngine,
  { target, takeOver }: Pick<ProjectOrder, 'target' | 'takeOver'>,
  model: ComposeModel,
  namedBefore: () => Promise<readonly NamedResource[]>,
): Promise<readonly Question[]> {
  const names = ownVolumeNames(model);
  if (names.length === 0) return [];
  const [volumes, containers] = await Promise.all([allVolumes(context), allContainers(context)]);
  if (!volumes.ok || !containers.ok) return [];
  const old = containers.value.filter((one) => takeOver !== undefined && plainProjectOf(one) === takeOver);
  const settled = [
    ...old.flatMap(({ Mounts }) => Mounts ?? []).map(({ Name }) => Name),
    ...(await namedBefore()).flatMap(({ kind, name, isExternal }) => (kind === 'volume' && !isExternal ? name : [])),
  ];

  const questions: Question[] = [];
  for (const { Name: name, Driver, Mountpoint, Options } of volumes.value) {
    if (!names.includes(name) || settled.includes(name)) continue;
    // Only a plain volume shows its files while no container uses it.
    const isPlain = Driver === 'local' && Options?.['device'] === undefined;
    if (isPlain && (await namesIn(Mountpoint)).length === 0) continue;
    questions.push({
      consent: consentTo('ignore', `volume:${name}`),
      danger:
        `Docker has data in the volume ${name}, which Compose would mount. ${target} keeps a volume of its own, ` +
        'and would not see that data. To use it, and have it backed up, add "external: true" beside that name.',
    });
  }
  return questions;
}
