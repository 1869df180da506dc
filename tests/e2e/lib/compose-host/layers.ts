import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream, existsSync, statSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { DOCKER_TOOLS } from '../../../../scripts/lib/docker-tools.mjs';
import { librariesOf } from '../libraries.ts';

const run = promisify(execFile);

/** What a layer holds. Keys are paths in the image, and the values of `programs` and `copies` paths on this machine. */
export interface LayerSource {
  /** Each comes with the shared libraries that it needs, at the paths that they have here. */
  readonly programs?: Readonly<Record<string, string>>;
  readonly copies?: Readonly<Record<string, string>>;
  /** A text that begins with `#!` is executable. */
  readonly texts?: Readonly<Record<string, string>>;
  /** A shell script that runs last, in the layer's directory. */
  readonly script?: string;
}

export interface Layer {
  /** An uncompressed tar archive. */
  readonly file: string;
  readonly digest: string;
  readonly size: number;
}

const begun = new Map<string, Promise<Layer>>();

/** Makes a layer, or takes it from the cache if neither its source nor one of its programs has changed. */
export function makeLayer(source: LayerSource): Promise<Layer> {
  const sizes = Object.values(source.programs ?? {}).map((file) => statSync(file).size);
  const key = createHash('sha256')
    .update(JSON.stringify([source, sizes]))
    .digest('hex');
  const layer = begun.get(key) ?? cachedLayer(source, join(DOCKER_TOOLS.images, key));
  begun.set(key, layer);
  return layer;
}

async function cachedLayer(source: LayerSource, directory: string): Promise<Layer> {
  if (!existsSync(directory)) await writeLayer(source, directory);
  const file = join(directory, 'layer.tar');
  return { file, digest: await readFile(join(directory, 'digest'), 'utf8'), size: (await stat(file)).size };
}

async function writeLayer(source: LayerSource, directory: string): Promise<void> {
  await mkdir(DOCKER_TOOLS.images, { recursive: true });
  const draft = await mkdtemp(`${directory}.draft-`);
  try {
    const [root, archive] = [join(draft, 'root'), join(draft, 'layer.tar')];
    await fill(root, source);
    await run('tar', ['--create', '--file', archive, '--owner=0', '--group=0', '--mode=a+rX', '-C', root, '.']);
    await rm(root, { recursive: true });
    const hash = createHash('sha256');
    await pipeline(createReadStream(archive), hash);
    await writeFile(join(draft, 'digest'), `sha256:${hash.digest('hex')}`);
    // Another test may have made the same layer meanwhile.
    await rename(draft, directory).catch((error: unknown) => {
      if (!existsSync(directory)) throw error;
    });
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

async function fill(root: string, { programs = {}, copies = {}, texts = {}, script = '' }: LayerSource): Promise<void> {
  await mkdir(root);
  const libraries = await librariesOf(Object.values(programs));
  const files = { ...Object.fromEntries(libraries.map((file) => [file, file])), ...programs, ...copies };
  for (const [path, file] of Object.entries(files)) {
    await cp(file, join(root, path), { recursive: true, dereference: true });
  }
  for (const [path, text] of Object.entries(texts)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  }
  await run('sh', ['-ec', script], { cwd: root });
}
