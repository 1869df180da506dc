import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type IncomingHttpHeaders, request } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { RoutePort, SiteRelease } from '@idunn/authority';
import type { RouteContract, SealedRelease, SiteContract, StaticPlan } from '@idunn/config';
import { createSiteDriver, FileServer, SiteRoutes } from '@idunn/drivers';
import { digestBytes, systemClock, systemTimers } from '@idunn/kernel';
import { createDigestMemo, releaseDigest, releaseDirectory } from '@idunn/release';
import { gone, rig, type Scope, value } from './rig.ts';

/** The files of a site by path: their bytes, or where a symbolic link leads. */
export type SiteFiles = Readonly<Record<string, string | Uint8Array | { readonly link: string }>>;

export const NEVER = new AbortController().signal;

/** The site driver over real files and a real file server. Its routes go to `proxy`, or to a router of its own. */
export async function siteRig(scope: Scope, route: RouteContract | null, proxy?: RoutePort) {
  const directory = mkdtempSync(join(tmpdir(), 'idunn sité-'));
  chmodSync(directory, 0o755);
  const [releases, clock] = [join(directory, 'sealed'), systemClock()];
  const time = { aheadMs: 0 };
  const site: SiteContract = {
    artifact: 'site',
    releaseRoot: join(directory, 'www/releases'),
    currentLink: join(directory, 'www/current'),
    carry: null,
    fallback: null,
    keepAssetsMs: 600_000,
  };
  // The driver reads no other field.
  const plan = { fleet: 'test-fleet', target: 'shop', drainMs: 30_000, route, site } as StaticPlan;
  const processOf = async (activation: string) => daemon.server.processOf(activation) ?? 'gone';
  const port = proxy ?? (route === null ? ({} as RoutePort) : (await rig(scope, { processOf })).driver);

  function begin(build: string) {
    const places = { controlSocket: join(directory, 'run/files.sock'), logFile: join(directory, 'run/log') };
    const server = new FileServer({ ...places, fleet: plan.fleet, build, clock, timers: systemTimers });
    const means = { server, port, timers: systemTimers, log: () => undefined };
    const routes = new SiteRoutes({ ...means, bookFile: join(directory, 'sites.json') });
    const later = { ...clock, wallMs: () => clock.wallMs() + time.aheadMs };
    const driver = createSiteDriver({ releases, routes, digests: createDigestMemo(clock), clock: later });
    return { server, routes, driver };
  }
  let daemon = begin('first');
  let count = 0;
  scope.after(async () => {
    daemon.routes.close();
    const pid = value(await daemon.server.stop());
    if (pid !== null) await gone(pid);
    rmSync(directory, { recursive: true, force: true });
  });

  /** Seals the files as the next release. */
  function seal(files: SiteFiles, more: Partial<SiteContract> = {}): SiteRelease {
    const record = recordOf(more.artifact ?? site.artifact, files);
    const root = releaseDirectory(releases, record.release);
    rmSync(root, { recursive: true, force: true });
    for (const [path, content] of Object.entries(files)) {
      const file = join(root, more.artifact ?? site.artifact, path);
      mkdirSync(dirname(file), { recursive: true });
      if (isLink(content)) symlinkSync(content.link, file);
      else writeFileSync(file, content);
    }
    writeFileSync(join(root, 'release.json'), JSON.stringify(record));
    count += 1;
    return { id: `tx-${count}`, plan: { ...plan, site: { ...site, ...more } }, release: record.release };
  }

  return {
    directory,
    releases,
    plan,
    time,
    port,
    seal,
    daemon: () => daemon,
    /** The daemon goes; the answer begins the next, which has this build. */
    end(this: void): (build?: string) => void {
      daemon.routes.close();
      daemon.server.letGo();
      return (build = 'first') => {
        daemon = begin(build);
        daemon.routes.resume();
      };
    },
    /** Every call of a deployment, in order. */
    async deploy(
      this: void,
      files: SiteFiles,
      more: Partial<SiteContract> = {},
    ): Promise<SiteRelease & { served: string | null }> {
      const release = seal(files, more);
      value(await daemon.driver.install(release, NEVER));
      value(await daemon.driver.check(release, NEVER));
      value(await daemon.driver.flip(release));
      return { ...release, ...value(await daemon.driver.serve(release.plan)) };
    },
    get: (path: string, headers: Record<string, string> = {}, method = 'GET') =>
      ask(route?.listen.port ?? 0, path, headers, method),
  };
}

const isLink = (content: SiteFiles[string]): content is { readonly link: string } =>
  typeof content === 'object' && 'link' in content;

function recordOf(id: string, files: SiteFiles): SealedRelease {
  const listed = Object.entries(files).map(([path, content]) => {
    const bytes = Buffer.from(isLink(content) ? content.link : content);
    return {
      path,
      digest: digestBytes(bytes),
      bytes: bytes.length,
      executable: false,
      ...(isLink(content) && content),
    };
  });
  const digest = digestBytes('any');
  const record: SealedRelease = {
    schema: 'idunn.sealed-release/v1',
    target: 'site',
    release: digest,
    build: digest,
    plan: digest,
    bindingDigest: digest,
    launchDigest: digest,
    revision: 'a'.repeat(40),
    executableDigest: digest,
    entry: null,
    artifacts: [{ id, kind: 'directory', digest, files: listed }],
    provenance: digest,
    sealedBy: 'test',
  };
  return { ...record, release: releaseDigest(record) };
}

export interface SiteAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** Sends the path as it is written, and decodes nothing. */
export function ask(port: number, path: string, headers: Record<string, string> = {}, method = 'GET') {
  return new Promise<SiteAnswer>((resolve, reject) => {
    request({ host: '127.0.0.1', port, path, headers, method, agent: false }, (answer) => {
      const head = { status: answer.statusCode ?? 0, headers: answer.headers };
      buffer(answer).then((body) => resolve({ ...head, body: body.toString() }), reject);
    })
      .on('error', reject)
      .end();
  });
}
