import { createWriteStream, existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { tarEntries } from '@idunn/release/tar';
import { DRAFT, makeDirectory } from '@idunn/system/files';

const VERSION = '5.3.1';
const BUILDS: Readonly<Record<string, { readonly name: string; readonly sha256: string }>> = {
  'linux-x64': { name: 'linux_amd64', sha256: 'b3c71b122ee1947eacfe0b809b955647f6377239fe4bfc49f73b1a091ae1252a' },
  'linux-arm64': { name: 'linux_arm64', sha256: '58db563a2b97c2259516fa9910b4a9e1634a0737723d0381a65af1bf93a4b433' },
};

/**
 * Returns the path of lego's own release, which it downloads once. `download` must check the hash. The package of
 * Debian would not do, because it lacks Cloudflare and many other providers.
 */
export async function installLego(
  directory: string,
  download: (url: string, hash: string) => Promise<Buffer>,
): Promise<string> {
  const program = join(directory, `lego-${VERSION}`);
  if (existsSync(program)) return program;
  const build = BUILDS[`${process.platform}-${process.arch}`];
  if (build === undefined) throw new Error(`Idunn knows no build for ${process.platform} on ${process.arch}`);
  const archive = await download(
    `https://github.com/go-acme/lego/releases/download/v${VERSION}/lego_v${VERSION}_${build.name}.tar.gz`,
    `sha256-${Buffer.from(build.sha256, 'hex').toString('base64')}`,
  );
  await makeDirectory(directory);
  const draft = `${program}${DRAFT}`;
  for await (const entry of tarEntries(createGunzip().end(archive))) {
    if (entry.header.name !== 'lego') continue;
    await pipeline(entry as AsyncIterable<Uint8Array>, createWriteStream(draft, { mode: 0o700, flush: true }));
  }
  await rename(draft, program);
  return program;
}
