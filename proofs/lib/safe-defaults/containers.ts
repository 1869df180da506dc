// Finds a project's running containers, and reads what they see. It uses the engine's API and `/proc`, because a
// `docker exec` for each look would cost more than all that Idunn does.
import { createReadStream } from 'node:fs';
import { access, lstat, readdir, readFile, readlink } from 'node:fs/promises';
import { get } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { crc32 } from 'node:zlib';
import type { ContainerView, Contents } from './compare.ts';
import { SETTINGS_FILE } from './files.ts';
import { type ContainerName, containersOf } from './life.ts';
import type { Place, Project } from './project.ts';

export interface Container extends ContainerName {
  readonly id: string;
  readonly pid: number;
  readonly places: readonly Place[];
}

interface Listed {
  readonly Id: string;
  readonly Labels: Readonly<Record<string, string>>;
}

const LABEL = 'com.docker.compose';

const askEngine = <T>(path: string): Promise<T> =>
  new Promise((resolve, reject) => {
    const options = { socketPath: '/run/docker.sock', path, agent: false };
    get(options, (response) => resolve(json(response) as Promise<T>)).on('error', reject);
  });

/** In the order of `containersOf`. Returns `null` unless exactly those run. */
export async function runningContainers(project: Project, name: string): Promise<readonly Container[] | null> {
  const filters = encodeURIComponent(JSON.stringify({ label: [`${LABEL}.project=${name}`] }));
  const numberOf = ({ Labels }: Listed): number => Number(Labels[`${LABEL}.container-number`]);
  const listed = await askEngine<readonly Listed[]>(`/containers/json?filters=${filters}`);
  const wanted = containersOf(project);
  if (listed.length !== wanted.length) return null;

  const found: Container[] = [];
  for (const container of wanted) {
    const alike = listed.filter(({ Labels }) => Labels[`${LABEL}.service`] === container.service);
    const id = alike.toSorted((one, other) => numberOf(one) - numberOf(other))[container.replica]?.Id;
    if (id === undefined) return null;
    const pid = (await askEngine<{ State?: { Pid: number } }>(`/containers/${id}/json`)).State?.Pid;
    if (!pid) return null;
    found.push({ ...container, id, pid });
  }
  return found;
}

export const pathIn = ({ pid }: Container, path: string): string => `/proc/${pid}/root${path}`;

function ifMissing<T>(value: T): (error: NodeJS.ErrnoException) => T {
  return (error) => {
    // Docker mounts a directory in the place of a file that is missing.
    if (error.code === 'ENOENT' || error.code === 'EISDIR') return value;
    throw error;
  };
}

async function checksumOf(file: string): Promise<string> {
  let sum = 0;
  for await (const chunk of createReadStream(file, { highWaterMark: 1_024 ** 2 })) sum = crc32(chunk, sum);
  return sum.toString(16);
}

async function contentsOf(directory: string, prefix = ''): Promise<Contents> {
  const contents: Record<string, string> = {};
  for (const name of await readdir(directory).catch(ifMissing([]))) {
    const path = join(directory, name);
    const status = await lstat(path);
    const access = `${status.uid}:${status.gid} ${(status.mode & 0o7777).toString(8)}`;
    if (status.isSymbolicLink()) contents[prefix + name] = `a link to ${await readlink(path)}`;
    else if (status.isFile()) contents[prefix + name] = `${status.size} bytes #${await checksumOf(path)} ${access}`;
    else
      Object.assign(contents, { [prefix + name]: `a folder ${access}` }, await contentsOf(path, `${prefix}${name}/`));
  }
  return contents;
}

/** Rejects if the container ends meanwhile. */
export async function viewOf(container: Container): Promise<ContainerView> {
  const environment = await readFile(`/proc/${container.pid}/environ`, 'utf8');
  const variables = environment.split('\0').filter((entry) => entry.startsWith('APP_'));
  const settings = await readFile(pathIn(container, SETTINGS_FILE), 'utf8').catch(ifMissing(null));
  const places: Record<string, Contents> = {};
  for (const { path } of container.places) places[path] = await contentsOf(pathIn(container, path));
  // Otherwise the files of an ended container would count as missing.
  await access(pathIn(container, '/bin'));
  return {
    variables: Object.fromEntries(variables.map((entry) => entry.split('='))),
    settings: settings?.trim() ?? null,
    places,
  };
}
