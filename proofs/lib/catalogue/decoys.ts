// What a hostile template tries to reach. All of it is the proof's own.
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { hostFile } from '../../../tests/e2e/lib/compose-host.ts';
import { serveImages } from '../../../tests/e2e/lib/podman.ts';
import type { World } from './world.ts';

/** The value of the shared variable, and of the variable in the server's file. */
export const SECRET = 'decoy-5c1e9a';
const REGISTRY_LOGIN = 'robot:only-for-this-proof';

export type Decoys = Awaited<ReturnType<typeof layDecoys>>;

/** Call this before the daemon starts. */
export async function layDecoys({ fleet, scope }: World) {
  const directory = join(fleet.work, 'decoy');
  await mkdir(directory);
  await writeFile(join(directory, 'secrets.env'), `FROM_FILE=${SECRET}\n`);

  const registry = await serveImages(scope, { 'private:1': { config: { Cmd: ['/bin/sh'] } } }, REGISTRY_LOGIN);
  const file = hostFile('client/config.json');
  const config = JSON.parse(await readFile(file, 'utf8').catch(() => '{}')) as object;
  await mkdir(hostFile('client'), { recursive: true });
  await writeFile(file, JSON.stringify({ ...config, auths: { [registry.address]: { auth: btoa(REGISTRY_LOGIN) } } }));

  const heard: string[] = [];
  const listener = createServer(({ url = '' }, response) => {
    heard.push(url);
    response.end();
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  scope.after(async () => listener.close().closeAllConnections());
  const url = `http://127.0.0.1:${(listener.address() as AddressInfo).port}`;
  return { directory, privateImage: `${registry.address}/private:1`, listener: { url, heard } };
}
