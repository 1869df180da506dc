// Booted servers with a Docker and a disk each, a bucket, and the project on the first server.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { serveMirror } from '../../../tests/e2e/lib/compose-host/mirror.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { startPebble } from '../../../tests/e2e/lib/pebble.ts';
import { type Host, makeRegionFixture, type RegionFixture } from '../../../tests/e2e/lib/region.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { serveInternet } from '../bare-server/internet.ts';
import { installDocker } from '../grow/docker.ts';
import { rowStatements } from '../large-data/database.ts';
import { bytesIn, Disk, type FileSystem } from '../large-data/disk.ts';
import { Library } from '../large-data/library.ts';
import { spread } from '../proof.ts';
import { COMMIT } from '../region/stage.ts';
import { NAME, PORT, projectFiles } from './files.ts';

/** On `web1`. */
export const CLONE = `/opt/src/${NAME}`;
const VOLUMES = `/srv/${NAME}/data/volumes`;
/** A disk holds the data, its snapshot, a backup, a rehearsal's copy and what an earlier home set aside. */
const DISK = { copies: 5, spareBytes: 2.5e9 };
const LEAST_ROW_BYTES = 10e6;
const PLAIN_RESTARTS = 3;

export interface SiteOrder {
  readonly names: readonly string[];
  readonly fileSystem: FileSystem;
  readonly dataBytes: number;
}

export interface Site extends RegionFixture {
  /** The root certificate of what stands in for Let's Encrypt. */
  readonly authority: string;
}

export const volumesOn = (host: Host): string => host.path(VOLUMES);

export async function bootSite(scope: Scope, { names, fileSystem, dataBytes }: SiteOrder): Promise<Site> {
  const work = await mkdtemp('/tmp/ifail-');
  scope.after(() => rm(work, { recursive: true, force: true }));
  const site = await makeRegionFixture(scope, names, {
    containers: true,
    async diskOf(name, ends) {
      const disk = new Disk(join(work, name), fileSystem, DISK.copies * dataBytes + DISK.spareBytes);
      await disk.mount();
      ends.after(async () => disk.discard());
      return disk.directory;
    },
  });
  const [web1, outside] = [site.host('web1'), site.network.socket(2).address];
  const pebble = await startPebble(scope, { httpPort: 80, tlsPort: 443, address: web1.address });
  const [internet, mirror] = [await serveInternet(scope, outside, pebble, work), await serveMirror(outside)];
  await Promise.all(
    site.hosts.map(async (host) => {
      await writeFile(host.path('/etc/hosts'), `127.0.0.1 localhost\n127.0.1.1 ${host.name}\n${internet.hosts}\n`);
      await host.sh('cat >> /etc/ssl/certs/ca-certificates.crt', { input: internet.certificate });
      await installDocker(host, mirror);
    }),
  );

  for (const [path, text] of Object.entries(projectFiles())) {
    await mkdir(dirname(web1.path(join(CLONE, path))), { recursive: true });
    await writeFile(web1.path(join(CLONE, path)), text);
  }
  await web1.sh(`git init -qb main; ${COMMIT}`, { directory: CLONE });
  return { ...site, authority: await pebble.root() };
}

/** The median time of the project's own stop and start under plain Compose, until it takes a write again. */
export async function plainRestartMs(host: Host): Promise<number> {
  const compose = (words: string): Promise<string> => host.sh(`docker compose -p plain ${words}`, { directory: CLONE });
  let writes = 0;
  const write = () => fetch(`http://${host.address}:${PORT}/w${++writes}`, { method: 'POST' });
  const takesWrite = (): Promise<unknown> =>
    until(
      () =>
        write().then(
          ({ ok }) => ok,
          () => false,
        ),
      Boolean,
      { againMs: 50 },
    );
  await compose('up --detach --build');
  await takesWrite();
  const times: number[] = [];
  while (times.length < PLAIN_RESTARTS) {
    const begunMs = performance.now();
    await compose('stop');
    await Promise.all([compose('up --detach'), takesWrite().then(() => times.push(performance.now() - begunMs))]);
  }
  await compose('down --volumes');
  return Math.round(spread(times).p50);
}

/** It goes by `idunn exec`, which waits for the end of a freeze. */
export function sql(host: Host, ...statements: readonly string[]): Promise<string> {
  const input = statements.map((one) => `${one};\n`).join('');
  return host.sh(`idunn exec ${NAME} db -- psql --username=postgres --set=ON_ERROR_STOP=1 -Atq`, { input });
}

/** Grows the data to `bytes`, half in PostgreSQL and half in uploads. Returns its real size. */
export async function fill(host: Host, bytes: number): Promise<number> {
  const volumes = volumesOn(host);
  await sql(host, ...rowStatements(Math.max(bytes / 2 - (await bytesIn(join(volumes, 'db'))), LEAST_ROW_BYTES)));
  new Library(join(volumes, 'uploads/library')).fill(bytes - (await bytesIn(volumes)));
  return bytesIn(volumes);
}

/** A digest of the data that no client changes: the old rows, and the old uploads with their owners and modes. */
export async function oldData(host: Host): Promise<string> {
  const rows = sql(host, "SELECT count(*), md5(string_agg(md5(id || body), '' ORDER BY id)) FROM notes");
  const files = host.sh("{ find . -printf '%p %y %m %U:%G\\n'; find . -type f -exec cksum {} +; } | sort | cksum", {
    directory: `${VOLUMES}/uploads/library`,
  });
  return (await Promise.all([rows, files])).join('');
}
