import { createWriteStream, existsSync } from 'node:fs';
import { copyFile, mkdir, mkdtemp, readFile, rename, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type Answer, answered } from '@idunn/client';
import { removeTree } from '@idunn/kernel/ownership';
import { decline } from '../system/decline.ts';
import { checksumOf } from './checksum.ts';
import { linuxNode } from './node.ts';
import { filesIn, gzippedTar } from './tar.ts';

export type Architecture = 'x64' | 'arm64';

export interface ArchiveRequest {
  /** A built package of Idunn, for any kind of machine: package.json, bin/ and dist/. */
  readonly root: string;
  readonly architecture: Architecture;
  /** A directory, which is created if it is missing. */
  readonly into: string;
}

/** Absolute paths. */
export interface ArchiveFiles {
  readonly archive: string;
  readonly checksum: string;
  readonly installer: string;
}

const ANY_NODE = /^dist\/node_modules\/node-/;

/** Writes the archive of a package for Linux on one architecture, its checksum file, and the installer. */
export async function makeArchive({ root, architecture, into }: ArchiveRequest): Promise<Answer<ArchiveFiles>> {
  if (!existsSync(join(root, 'dist/install.sh'))) {
    const remedy = 'Use an installed idunn, or run npm run archive in a clone of Idunn.';
    return decline('package-unusable', `${root} is no built package of Idunn.`, { remedy });
  }
  const { version } = JSON.parse(await readFile(join(root, 'dist/version.json'), 'utf8')) as { version: string };
  const name = `idunn-${version}-linux-${architecture}.tar.gz`;
  const archive = resolve(into, name);
  const [checksum, installer] = [`${archive}.sha256`, resolve(into, 'install.sh')];
  await mkdir(into, { recursive: true });
  const scratch = await mkdtemp(resolve(into, '.archive-'));
  try {
    const node = await linuxNode(root, `node-linux-${architecture}`, scratch);
    if (!node.ok) return node;
    const own = (await filesIn(root, ['package.json', 'LICENSE', 'bin', 'dist'])).filter((one) => !ANY_NODE.test(one));
    const files = new Map(own.map((file) => [file, join(root, file)]));
    for (const file of ['bin/node', 'package.json']) {
      files.set(`dist/node_modules/node-linux-${architecture}/${file}`, join(node.value, file));
    }
    const draft = join(scratch, name);
    await pipeline(gzippedTar(files), createWriteStream(draft));
    await writeFile(checksum, `${await checksumOf(draft, 'sha256', 'hex')}  ${name}\n`);
    await copyFile(join(root, 'dist/install.sh'), installer);
    await rename(draft, archive);
    return answered({ archive, checksum, installer });
  } finally {
    await removeTree(scratch);
  }
}
