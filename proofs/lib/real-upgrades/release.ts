import type { Image } from '../../../tests/e2e/lib/compose-host/images.ts';
import { makeLayer } from '../../../tests/e2e/lib/compose-host/layers.ts';
import { addImage } from '../../../tests/e2e/lib/compose-host/mirror.ts';
import type { App } from './app.ts';
import { type BrokenUpgrade, soundVersionOf } from './broken-upgrade.ts';

/** One version of an app, as its owner would commit it. */
export interface Release {
  /** By `NAME:TAG`. */
  readonly images: Readonly<Record<string, Image>>;
  readonly files: Readonly<Record<string, string>>;
}

export function soundRelease(app: App, version: string): Release {
  const reference = `${app.name}:${version}`;
  return { images: { [reference]: app.image(version) }, files: app.files(reference) };
}

export function brokenRelease(upgrade: BrokenUpgrade): Release {
  const { app, name, layer, config, edits = {} } = upgrade;
  const version = upgrade.to ?? soundVersionOf(upgrade);
  const real = app.image(version);
  const Env = [...(real.config as { Env: string[] }).Env, ...(config?.Env ?? [])];
  const image = { layers: [...real.layers, ...(layer ? [layer] : [])], config: { ...real.config, ...config, Env } };
  const reference = `${app.name}:${layer || config ? name : version}`;
  const files = { ...app.files(reference) };
  for (const [path, edit] of Object.entries(edits)) {
    const before = files[path] ?? '';
    files[path] = edit(before);
    if (files[path] === before) throw new Error(`${name} leaves ${path} as it is`);
  }
  return { images: { [reference]: image }, files };
}

/** Makes the layers that are not cached. Call it before the Docker host starts, which has no way out. */
export async function buildImages(images: readonly Image[]): Promise<void> {
  for (const layer of images.flatMap(({ layers }) => layers)) await makeLayer(layer);
}

/** Lets the Docker host pull these images, each by `NAME:TAG`. */
export async function publish(images: Release['images']): Promise<void> {
  for (const [reference, image] of Object.entries(images)) {
    const [name = '', tag = ''] = reference.split(':');
    await addImage(name, tag, image);
  }
}
