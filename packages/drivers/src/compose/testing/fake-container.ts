import { basename, dirname, join } from 'node:path';
import { buffer, json } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { systemClock } from '@idunn/kernel';
import { tarOf } from '@idunn/release/tar';
import type { ComposeContext } from '../context.ts';
import { LABEL } from '../names.ts';
import { type FakeAnswer, fakeEngine } from './fake-engine.ts';

type Files = Readonly<Record<string, string>>;

interface FakeContainer {
  /** What it has written, by path. */
  readonly files: Files;
  /** It mounts a volume at `/state`, whose directory is gone. */
  readonly lacksVolume?: true;
  /** The calls that Docker refuses. */
  readonly failing?: RegExp;
}

export const tarWith = (files: Files): Promise<Buffer> =>
  buffer(
    tarOf(async (add) => {
      for (const [name, text] of Object.entries(files)) await add({ name }, text);
    }),
  );

/** A Docker without an overlay, with the stopped container `c1` of the service `web`. */
export async function fakeContainer(t: TestContext, { files, lacksVolume, failing }: FakeContainer) {
  const above = (path: string): string[] => (path === '/' ? [] : [...above(dirname(path)), path]);
  const paths = [...new Set(Object.keys(files).flatMap(above))];
  const archives = new Map<string | null, Buffer>();
  for (const path of paths) {
    const inside = Object.entries(files).filter(([file]) => above(file).includes(path));
    const named = inside.map(([file, text]) => [basename(path) + file.slice(path.length), text] as const);
    archives.set(path, await tarWith(Object.fromEntries(named)));
  }
  const exported = await tarWith(
    Object.fromEntries(Object.entries(files).map(([file, text]) => [file.slice(1), text])),
  );
  const time = '2030-01-01T00:00:00Z';
  const container = {
    Id: 'c1',
    Name: '/web',
    Created: time,
    Image: 'busybox',
    State: {
      Status: 'exited',
      Running: false,
      Pid: 0,
      ExitCode: 0,
      OOMKilled: false,
      StartedAt: time,
      FinishedAt: time,
    },
    Config: { Tty: false, WorkingDir: '/app', Labels: { [LABEL.service]: 'web' }, Env: ['PATH=/bin', 'KEY=a=\nb'] },
    HostConfig: { NetworkMode: 'none' },
    Mounts: lacksVolume ? [{ Name: 'state', Destination: '/state' }] : [],
  };

  /** The paths for which Docker has mounted the container's volumes. */
  const downloads: (string | null)[] = [];
  /** The configuration that each commit has given. */
  const commits: Promise<unknown>[] = [];
  const { engine, directory } = await fakeEngine(t, (path, request): FakeAnswer => {
    const { url = '' } = request;
    if (path === '/commit') commits.push(json(request));
    if (failing?.test(path)) return [500, { message: 'broken' }];
    if (path.endsWith('/json')) return [200, container];
    if (path.endsWith('/changes')) return [200, paths.map((Path) => ({ Path, Kind: 1 }))];
    if (path === '/commit') return [201, { Id: 'sha256:1' }];
    if (path.endsWith('/export')) return [200, exported];
    if (path === '/volumes/state')
      return [200, { Driver: 'local', Mountpoint: '', Options: { o: 'bind', device: join(directory, 'gone') } }];
    const wanted = new URLSearchParams(url.split('?')[1]).get('path');
    if (path.endsWith('/archive')) downloads.push(wanted);
    const archive = archives.get(wanted);
    return archive === undefined ? [404, {}] : [200, archive];
  });
  const context = {
    engine,
    directories: { state: directory },
    clock: systemClock(),
    timers: { after: () => () => {} },
    ids: { fresh: (prefix: string) => prefix },
    warn: () => {},
  } as unknown as ComposeContext;
  return { context, directory, downloads, commits };
}
