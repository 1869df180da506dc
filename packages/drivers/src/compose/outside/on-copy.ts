// Points a copy's mounts at its own copies of the outside places (C2).
import { join } from 'node:path';
import { isWithin } from '@idunn/kernel';
import { OUTSIDE, placeOfEntry } from '@idunn/stores/exact';
import { namesIn } from '@idunn/system/files';
import { type ComposeModel, escaped, type ModelMount, unescaped } from '../model.ts';
import type { ProjectPlacement } from '../names.ts';
import { walk } from '../run/pinned.ts';
import { mapValues } from '../run/services.ts';
import { bound, deviceOf, type Resource } from '../run/storage.ts';

/** The name of the place that a volume stands for, if it is no volume of the project's own. */
const placeOfVolume = (volume: Resource, key: string): string | null =>
  volume.external ? unescaped(volume.name ?? key) : deviceOf(volume);

/** A place that the copy lacks stays in the model as it is, and gets a stand-in. */
export async function withCopiedPlaces(model: ComposeModel, { data }: ProjectPlacement): Promise<ComposeModel> {
  const entries = (await namesIn(join(data, OUTSIDE))).toSorted().toReversed();
  if (entries.length === 0) return model;
  const mounts = Object.values(model.services).flatMap(({ volumes = [] }) => volumes);
  const names = [
    ...mounts.flatMap(({ type, source = '' }) => (type === 'bind' ? unescaped(source) : [])),
    ...Object.entries(model.volumes ?? {}).flatMap(([key, volume]) => placeOfVolume(volume, key) ?? []),
  ];
  const copies = new Map<string | null, string>();
  for (const name of new Set(names)) {
    const entry = entries.find((one) => isWithin(name, placeOfEntry(one)));
    if (entry === undefined) continue;
    const path = join(OUTSIDE, entry, name.slice(placeOfEntry(entry).length));
    // A link in the copy would lead Docker to the live files.
    await using walked = await walk(data, path);
    const status = walked.isWhole ? walked.found?.status : undefined;
    if (status?.isDirectory() === true || status?.isFile() === true) copies.set(name, escaped(join(data, path)));
  }

  const onCopy = (mount: ModelMount): ModelMount => {
    const source = mount.type === 'bind' ? copies.get(unescaped(mount.source ?? '')) : undefined;
    return source === undefined ? mount : { ...mount, source };
  };
  return {
    ...model,
    services: mapValues(model.services, (one) => (one.volumes ? { ...one, volumes: one.volumes.map(onCopy) } : one)),
    volumes: mapValues(model.volumes, (volume, key) => {
      const copy = copies.get(placeOfVolume(volume, key));
      return copy === undefined ? volume : bound(copy);
    }),
  };
}
