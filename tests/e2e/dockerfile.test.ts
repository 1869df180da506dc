import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, readdir, readFile } from 'node:fs/promises';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { makeFleet, refusalOf } from './lib/fleet.ts';
import { NO_PODMAN, serveImages, startPodman } from './lib/podman.ts';
import { until } from './lib/until.ts';

const WRITE_EVERY_MS = 20;

/** Ignores PORT and SIGTERM, listens on every address, and writes beside its code as its own user. */
const NOTES = `$| = 1;
sub text { open(my $file, "<", $_[0]) or return "none"; local $/; return <$file> =~ s/\\n//r }
open(my $pid, ">", "tmp/pid") or die "no pid file: $!\\n";
open(my $notes, ">>", "/data/notes") or die "no notes: $!\\n";
socket(my $server, 2, 1, 0);
bind($server, pack("Sna4x8", 2, 80, "\\0\\0\\0\\0")) or die "$!\\n"; listen($server, 64);
while (accept(my $client, $server)) {
  my ($path) = <$client> =~ m{ /(\\S*)};
  while (<$client>) { last if /^\\r?$/ }
  syswrite($notes, "$1\\n") if $path =~ /^add-(.*)/;
  my $body = $path =~ /^file-(.*)/ ? text($1) : text("version");
  print $client "HTTP/1.1 200 OK\\r\\nconnection: close\\r\\ncontent-length: ", length($body), "\\r\\n\\r\\n$body";
  close($client);
}
`;

const DOCKERFILE = `\uFEFF# syntax=docker/dockerfile:1\r
ARG TAG=5\r
FROM perl:\${TAG} AS base
WORKDIR /app
FROM unused.example.org/tests AS tests
FROM base AS build
RUN --mount=type=cache,target=/cache <<EOF
read id </proc/sys/kernel/random/uuid
echo $id >made
EOF
FROM base
COPY --link --from=build /app/made .
RUN mkdir tmp && echo private >key && chmod 600 key && \\
  # Its own user.
  chown -R 1000:1000 .
COPY . .
ARG SOURCE_COMMIT FLAVOUR
COPY <<EOF flavour
$FLAVOUR
EOF
RUN echo $SOURCE_COMMIT >commit
USER 1000
VOLUME /data
EXPOSE 80
CMD ["perl", "notes.pl"]
`;

const recipe = (more = ''): string => `schema = "idunn.recipe/v1"
target = "ghostlight"
[service]
image = { dockerfile = "app/Dockerfile", context = "app", args = { FLAVOUR = "plain" }${more} }
port = 80
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
[state]
schema = "notes/1"
[[state.store]]
id = "data"
kind = "files"
path = "data"
mount = "/data"
`;
const RECIPE = 'deployment/idunn/recipe.toml';
const HUB = 'registries = ["docker.io"]';

/** The processes of this machine that have the word in their arguments. */
async function running(word: string): Promise<number> {
  const lines = (await readdir('/proc')).map((pid) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => ''));
  return (await Promise.all(lines)).filter((line) => line.includes(word)).length;
}

async function serve(t: TestContext, listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

const get = (through: number, url: string): string =>
  `RUN bash -c 'exec 3<>/dev/tcp/127.0.0.1/${through} && printf "GET ${url} HTTP/1.0\\r\\n\\r\\n" >&3 && read <&3'`;

test('a Dockerfile is built, sealed and run', { skip: NO_PODMAN }, async (t) => {
  const fleet = await makeFleet(t);
  const programs = ['perl', 'mkdir', 'chmod', 'chown', 'bash'].map((name) => `/usr/bin/${name}`);
  const hub = await serveImages(t, { 'library/perl:5': { programs } });
  const { podman, ...engine } = await startPodman(t, hub.address);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${engine.socket}"\n`);
  const state = join(fleet.work, 'notes');
  await mkdir(state);
  await mkdir(join(fleet.repository, 'app/pages'), { recursive: true });
  const grant = (runner: string) =>
    fleet.bind(
      (text) => `${text.slice(0, text.indexOf('[runner.'))}[runner.dockerfile]
kind = "dockerfile"
${runner}
[workload]
driver = "container"
user = "games"
[state]
root = "${state}"
[endpoint]
[route]
listen = { port = ${new URL(fleet.url).port} }
hold_ms = 30_000
[rollout]
drain_ms = 1000
[retention]
releases = 2
`,
    );
  const ask = async (path = ''): Promise<string> => (await fetch(`${fleet.url}/${path}`)).text();
  const containers = async () => (await podman('ps', '-aq', '--external')).split('\n').filter(Boolean);
  const deploy = async (files: Readonly<Record<string, string>>) => {
    await fleet.commit(files);
    return (await fleet.up('ghostlight')).outcome;
  };
  const admitted = async (files: Readonly<Record<string, string>>): Promise<void> => {
    const outcome = await deploy(files);
    assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome.refusal));
  };
  const refused = async (text: string) => refusalOf(await deploy({ 'app/Dockerfile': text }));
  await grant('');
  const daemon = await fleet.daemon();

  await t.test('a registry that is not granted is never asked, and the refusal has the line to add', async () => {
    const files = { [RECIPE]: recipe(), 'app/Dockerfile': DOCKERFILE, 'app/notes.pl': NOTES };
    const refusal = refusalOf(await deploy(files));
    assert.equal(refusal.code, 'dockerfile-not-granted');
    assert.match(refusal.reason, /app\/Dockerfile:3 uses docker.io\/library\/perl:5\./);
    assert.ok(refusal.remedy.includes(HUB));
    assert.deepEqual(hub.asked, []);
    await grant(HUB);
  });

  await t.test('an image with a fixed port and a user of its own goes live', async () => {
    await admitted({ 'app/version': 'one', 'app/.dockerignore': '*.md\n', 'app/notes.md': 'ignored' });
    const files = ['version', 'key', 'flavour', 'notes.md', '.idunn-dockerfile'].map((name) => ask(`file-${name}`));
    assert.deepEqual(await Promise.all(files), ['one', 'private', 'plain', 'none', 'none']);
    assert.match(await ask('file-commit'), /^[0-9a-f]{40}$/);
    assert.equal((await containers()).length, 1);
    assert.equal((await fleet.idunn('verify', 'ghostlight')).code, 0);
  });

  await t.test('an upgrade reuses layers, and fails no write', async () => {
    const [made, written] = [await ask('file-made'), [] as string[]];
    const deploying = admitted({ 'app/version': 'two' });
    for (let isOver = false; !isOver;) {
      isOver = await Promise.race([deploying.then(() => true), pause(WRITE_EVERY_MS, false)]);
      assert.match(await ask(`add-${written.length}`), /^(?:one|two)$/);
      written.push(String(written.length));
    }
    assert.deepEqual([await ask(), await ask('file-made')], ['two', made]);
    assert.equal(await readFile(join(state, 'data/notes'), 'utf8'), `${written.join('\n')}\n`);
    assert.equal((await fleet.idunn('up', 'ghostlight', '--no-cache')).code, 0);
    assert.notEqual(await ask('file-made'), made);
  });

  await t.test('an image has error pages from the repository, and the home of its user', async () => {
    await admitted({
      [RECIPE]: recipe().replace('routed = true', '$&\nerror_pages = "app/pages"'),
      'app/pages/503.html': 'soon',
      'app/Dockerfile': DOCKERFILE.replace('USER 1000', 'RUN echo a:x:1000:1000::/app: >/etc/passwd\n$&'),
    });
    assert.ok((await ask('file-/proc/self/environ')).split('\0').includes('HOME=/app'));
    await fleet.idunn('maintenance', 'on', 'ghostlight');
    assert.equal(await ask(), 'soon');
    await fleet.idunn('maintenance', 'off', 'ghostlight');
  });

  await t.test('an image that only the engine has is no base image', async () => {
    const { id } = await engine.image();
    await podman('tag', id, 'localhost/other:1');
    assert.equal((await refused('FROM other:1')).code, 'image-unavailable');
    assert.equal((await refused(`FROM perl:5\nCOPY --from=${id.slice(7, 19)} / /`)).code, 'image-unavailable');
    assert.equal((await refused(`FROM ${id}`)).code, 'dockerfile-unusable');
  });

  await t.test('a build reaches what the binding grants, and nothing else', async () => {
    const asked: string[] = [];
    const port = await serve(t, ({ url = '' }, answer) => void answer.end(String(asked.push(url))));
    const direct = `FROM perl:5\n${get(port, '/direct')}\nRUN exit 7`;
    assert.match((await refused(direct)).reason, /The build has no network.*network = "host"/);
    await grant(`${HUB}\nnetwork = "few"\n[network.few]\nhosts = ["127.0.0.1:${port}"]`);
    await refused(`FROM perl:5\n${get(3128, `http://127.0.0.1:${port}/proxied`)}\n${get(port, '/direct')}\nRUN exit 7`);
    assert.deepEqual(asked, ['/proxied']);
    await grant(`${HUB}\nnetwork = "host"`);
    assert.match((await refused(direct)).reason, /status 7/);
    assert.deepEqual(asked, ['/proxied', '/direct']);
  });

  await t.test('the limits of memory, output and time end a command', async () => {
    await grant(`${HUB}\nmemory_bytes = 64_000_000`);
    const hungry = await refused(`FROM perl:5\nRUN perl -e '$| = 1; print "growing\\n"; $a .= "x" x 1e6 for 1..300'`);
    assert.match(hungry.reason, /memory limit/);
    assert.match(JSON.stringify(hungry.detail), /"growing"/);
    const mark = `endless-${process.pid}`;
    const endless = (body: string): string => `FROM perl:5\nRUN perl -e '$| = 1; ${body} while 1' ${mark}`;
    const loud = { [RECIPE]: recipe(', output_limit_bytes = 10_000'), 'app/Dockerfile': endless('print "x\\n"') };
    assert.equal(refusalOf(await deploy(loud)).code, 'step-output-limit');
    const slow = { [RECIPE]: recipe(', timeout_ms = 8_000'), 'app/Dockerfile': endless('sleep 9') };
    assert.equal(refusalOf(await deploy(slow)).code, 'step-timed-out');
    await until(
      async () => [await running(mark), (await containers()).length].join(),
      (counts) => counts === '0,1',
    );
  });

  await t.test('the next daemon ends the command of a dead one, and builds again', async () => {
    const asked: ServerResponse[] = [];
    const port = await serve(t, (_, answer) => void asked.push(answer));
    await grant(`${HUB}\nnetwork = "host"`);
    const text = DOCKERFILE.replace('USER', `${get(port, '/waits')}\nUSER`);
    await fleet.commit({ [RECIPE]: recipe(), 'app/version': 'three', 'app/Dockerfile': text });
    const first = fleet.idunn('up', 'ghostlight');
    await until(() => asked.length, Boolean);
    const cut = once(asked[0] ?? assert.fail(), 'close');
    process.kill(daemon, 'SIGKILL');
    await until(() => !existsSync(`/proc/${daemon}`), Boolean);
    await fleet.daemon();
    await cut;
    (await until(() => asked[1], Boolean))?.end();
    await first;
    await until(ask, (said) => said === 'three');
    await until(containers, (ids) => ids.length === 1);
  });
});
