import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, readdir, readFile, symlink, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PackageAnswer, RefusalAnswer } from '@idunn/client';
import { type Fleet, makeFleet } from '../tests/e2e/lib/fleet.ts';
import { addSite } from '../tests/e2e/lib/static-site.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { json, type VersionAnswer } from '../tests/e2e/lib/world.ts';
import { type Claim, claim, type Proof } from './lib/proof.ts';
import { BASIC, CERTIFICATE, LOGIN, startRegistry, startRelay } from './lib/registry.ts';
import { portOf, withScope } from './lib/stage.ts';

const TARGET = 'ghostlight';
const MEGABYTE = 1_000_000;
/** Documents, signatures and the heads of requests. */
const BESIDE_BYTES = MEGABYTE / 4;
const GIT_SOURCE = /\[source\][^]*?(?=\[(?:interpreter|workload))/;
const SBOM = { bomFormat: 'CycloneDX', specVersion: '1.6', components: [{ purl: 'pkg:npm/left-pad@1.3.0' }] };

type Said = Partial<PackageAnswer> & { readonly refusal?: RefusalAnswer; readonly publicKey?: string };

/** Starts a daemon whose PATH has every program of the machine but Git. */
async function daemonWithoutGit(fleet: Fleet): Promise<number> {
  const bin = join(fleet.work, 'bin');
  if (!existsSync(bin)) {
    await mkdir(bin);
    const names = (await readdir('/usr/bin')).filter((name) => !name.startsWith('git'));
    await Promise.all(names.map((name) => symlink(join('/usr/bin', name), join(bin, name))));
  }
  const path = process.env['PATH'];
  process.env['PATH'] = bin;
  return fleet.daemon().finally(() => Object.assign(process.env, { PATH: path }));
}

async function killed(pid: number): Promise<void> {
  process.kill(pid, 'SIGKILL');
  await until(
    () => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => ''),
    (words) => words === '',
  );
}

export const proof: Proof = {
  name: 'registry-roundtrip',
  promise: 'A build goes through a registry over a line that breaks, and the same build answers on another fleet.',
  skip: !existsSync('/usr/bin/docker-registry') && 'docker-registry is not installed',
  run: ({ quick, note }) =>
    withScope(async (scope) => {
      const layerBytes = (quick ? 14 : 60) * MEGABYTE;
      const claims: Claim[] = [];
      const holds = (says: string, is: boolean): void => {
        claims.push(claim(says, is));
        note(`${is ? 'holds' : 'BROKEN'}: ${says}`);
      };
      let printed = '';
      const ask = async (fleet: Fleet, ...words: string[]): Promise<Said> => {
        const { out, err } = await fleet.idunn(...words, '--json');
        printed += out + err;
        const said = JSON.parse(out) as Said;
        if (said.refusal !== undefined) note(`  ${words.slice(0, 2).join(' ')}: ${said.refusal.reason}`);
        return said;
      };
      const up = async (fleet: Fleet, ...words: string[]): Promise<string> => {
        const { outcome, refusal } = (await fleet.up(...words)).outcome;
        if (refusal) note(`  up: ${refusal.reason}`);
        return refusal?.code ?? outcome;
      };

      const [registry, secure] = await Promise.all([startRegistry(scope, 'token'), startRegistry(scope, 'password')]);
      const relay = await startRelay(scope, registry.port);
      const [builder, server] = [await makeFleet(scope), await makeFleet(scope)];
      const hosts = [`127.0.0.1:${relay.port}`, `localhost:${secure.port}`];
      const [repository, sites] = [`${hosts[0]}/acme/ghostlight`, `${hosts[1]}/acme/site`];
      const logins = join(builder.work, 'logins.json');
      const logIn = (password: string) =>
        writeFile(
          logins,
          JSON.stringify({ auths: Object.fromEntries(hosts.map((one) => [one, { ...LOGIN, password }])) }),
        );
      const table = `[registry]\nauth_file = "${logins}"\nca_file = "${CERTIFICATE}"\n`;
      for (const { directory } of [builder, server]) await appendFile(join(directory, 'fleet.toml'), table);
      const [key, sbom] = [join(builder.work, 'publisher'), join(builder.work, 'sbom.json')];
      await writeFile(sbom, JSON.stringify(SBOM));
      const { publicKey } = await ask(builder, 'key', 'publisher', key);
      await mkdir(join(server.directory, 'policies'), { recursive: true });
      const trust = `schema = "idunn.policy/v1"\n[trust]\npublishers = [{ key = "${publicKey}" }]\nsbom = {}\n`;
      await writeFile(join(server.directory, 'policies/signed.toml'), trust);
      const fromPackage = (text: string, source: string): string =>
        `policy = "signed"\n${text.replace(GIT_SOURCE, `[source]\n${source}\n\n`)}`;
      const byTag = `package = "${repository}"\ntag = "stable"`;
      await server.bind((text) => `${fromPackage(text, byTag)}[retention]\nreleases = 2\n`);
      const pids = await Promise.all([builder.daemon(), daemonWithoutGit(server)]);

      const build = async (bytes: number): Promise<string> => {
        await writeFile(join(builder.repository, 'src/ballast.bin'), randomBytes(bytes));
        const commit = await builder.commit({});
        if ((await up(builder, TARGET)) !== 'admitted') throw new Error('the builder did not build');
        return commit;
      };
      const signing = ['--sign-with', key, '--sbom', sbom];
      const push = () => ask(builder, 'release', 'push', TARGET, `${repository}:stable`, ...signing);
      const answers = async (): Promise<string> => (await json<VersionAnswer>(server.url, '/version')).revision;
      const admitted = async (fleet: Fleet) => {
        const status = await fleet.client.status(TARGET);
        return (status.ok && status.value.targets[0]?.admitted) || null;
      };

      const first = await build(layerBytes);
      await logIn('wrong');
      holds('a wrong password is refused', (await push()).refusal?.code === 'registry-denied');
      await logIn(LOGIN.password);

      relay.reset((way, piece) => {
        const isNextChunk = way === 'up' && piece.toString('latin1', 0, 6) === 'PATCH ';
        if (isNextChunk && relay.bytes.up > layerBytes / 2) relay.cut();
      });
      holds('a push that is cut off says so', (await push()).refusal?.code === 'registry-unreachable');
      const sentBefore = relay.bytes.up;
      await killed(pids[0]);
      await builder.daemon();
      relay.reset();
      const pushed = await push();
      const pushAgainBytes = sentBefore + relay.bytes.up - (pushed.bytes ?? 0);
      const isResumed = sentBefore > layerBytes / 2 && pushed.digest !== undefined && pushAgainBytes < BESIDE_BYTES;
      holds('a new daemon resumes it after the last whole chunk', isResumed);
      const repeated = await push();
      holds(
        'a second push has the same digest and sends no blob',
        repeated.digest === pushed.digest && repeated.movedBytes === 0,
      );

      relay.reset(() => relay.bytes.down > layerBytes / 2 && relay.cut());
      const pull = () => ask(server, 'release', 'pull', `${repository}@${pushed.digest}`);
      holds('a pull that is cut off says so', (await pull()).refusal?.code === 'registry-unreachable');
      const fetchedBefore = relay.bytes.down;
      await killed(pids[1]);
      const daemon = await daemonWithoutGit(server);
      relay.reset();
      const pulled = await pull();
      const pullAgainBytes = fetchedBefore + relay.bytes.down - (pushed.bytes ?? 0);
      // What was still in the kernel's buffers at the cut is lost.
      holds('a new daemon resumes it', pulled.digest === pushed.digest && pullAgainBytes < layerBytes / 4);
      holds('the pull admitted nothing', (await admitted(server)) === null);
      const isUp = (await up(server, TARGET)) === 'admitted' && (await answers()) === first;
      const builds = [pushed.build, (await admitted(builder))?.build, (await admitted(server))?.build];
      holds('the same build answers on a fleet without Git or a runner', isUp && new Set(builds).size === 1);

      const second = await build(layerBytes);
      relay.reset(() => {
        if (relay.bytes.up < 6 * MEGABYTE) return;
        relay.cut();
        setImmediate(() => Object.assign(relay, { isCut: false }));
      });
      const next = await push();
      const midChunkAgainBytes = relay.bytes.up - (next.bytes ?? 0);
      holds('a push survives a cut inside a chunk by itself', next.digest !== undefined && relay.watch === null);

      const { layers } = JSON.parse(await readFile(registry.fileOf(next.digest ?? ''), 'utf8')) as {
        layers: { digest: string }[];
      };
      const layer = layers.at(-1)?.digest ?? '';
      const intact = await readFile(registry.fileOf(layer));
      await writeFile(registry.fileOf(layer), Buffer.from(intact).fill(0, 1_000, 1_016));
      holds(
        'altered bytes are refused, and the old build answers',
        (await up(server, TARGET)) === 'package-altered' && (await answers()) === first,
      );
      await writeFile(registry.fileOf(layer), intact);

      const third = await build(1_000);
      let moved: Said = {};
      relay.reset(async (_way, piece) => {
        if (!piece.includes(`GET /v2/acme/ghostlight/blobs/${layer}`)) return;
        relay.watch = null;
        moved = await push();
      });
      const isFrozen = (await up(server, TARGET)) === 'admitted' && (await answers()) === second;
      holds('a tag that moves after planning changes nothing', isFrozen && moved.commit === third);
      holds('the next up follows the tag', (await up(server, TARGET)) === 'admitted' && (await answers()) === third);

      await addSite(builder, 'site', `listen = { port = ${portOf(builder) + 19} }`);
      await up(builder, 'site');
      const site = await ask(builder, 'release', 'push', 'site', sites, ...signing);
      const bound = await readFile(join(builder.directory, 'bindings/site.toml'), 'utf8');
      const port = portOf(server) + 19;
      const binding = fromPackage(
        bound.replace(/port = \d+/, `port = ${port}`),
        `package = "${sites}"\ndigest = "${site.digest}"`,
      );
      await writeFile(join(server.directory, 'bindings/site.toml'), binding);
      const isSite =
        (await up(server, 'site')) === 'admitted' &&
        (await (await fetch(`http://127.0.0.1:${port}/`)).text()) === 'site';
      holds('a site goes by digest through a registry with TLS and a password', isSite);

      const ended = await builder.idunn('release', 'retire', site.build?.slice(7) ?? '');
      const barred = await ask(builder, 'release', 'push', 'site', sites);
      holds('a retired build is not pushed', ended.code === 0 && barred.refusal?.code === 'release-retired');

      await Promise.all([registry.stop(), secure.stop()]);
      relay.reset();
      const packages = join(server.work, 'releases/packages');
      for (const name of await readdir(packages)) await utimes(join(packages, name), 0, 0);
      const succeeds = async (...words: string[]): Promise<boolean> => {
        const { code, out, err } = await server.idunn(...words);
        if (code !== 0) note(out + err);
        return code === 0;
      };
      holds('without the registry: rollback', (await succeeds('rollback', TARGET)) && (await answers()) === second);
      const isKept = ({ digest = '' }: Said): boolean => existsSync(join(packages, digest.slice(7)));
      await until(
        () => isKept(pushed),
        (kept) => !kept,
      );
      holds('a package goes with its last release, and no other does', [next, moved, site].every(isKept));
      const { out: examined } = await server.idunn('doctor', '--json');
      holds('doctor asks for no Git', examined.includes('"check":"git","verdict":"good","detail":"none is needed'));
      const inspected = await server.idunn('inspect', TARGET);
      holds('verify and inspect', (await succeeds('verify', TARGET)) && inspected.out.includes(next.digest ?? '?'));
      const before = await admitted(server);
      await server.bind((text) => text.replace('drain_ms = 1000', 'drain_ms = 900'));
      const isSealedAnew = (await succeeds('restart', TARGET)) && (await admitted(server))?.release !== before?.release;
      holds('a restart with changed settings', isSealedAnew && (await answers()) === second);
      const { pid } = await json<VersionAnswer>(server.url, '/version');
      await Promise.all([killed(daemon), killed(pid)]);
      await daemonWithoutGit(server);
      const back = await until(
        () => answers().catch(() => ''),
        (revision) => revision !== '',
      );
      holds('a return after the death of daemon and service', back === second);
      holds('none of those asked the registry', relay.bytes.up === 0);

      for (const { work } of [builder, server]) printed += await readFile(join(work, 'logs/daemon.log'), 'utf8');
      holds(
        'no output or log has the login or a token',
        ![LOGIN.password, BASIC, 'eyJ0eXAi'].some((one) => printed.includes(one)),
      );
      const figures = {
        packageBytes: pushed.bytes ?? 0,
        sentBefore,
        pushAgainBytes,
        midChunkAgainBytes,
        fetchedBefore,
        pullAgainBytes,
      };
      return { figures, claims };
    }),
};
