import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { appendFile, chown, glob, lstat, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { NO_DOCKER, startDocker } from './lib/docker.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { type ImageOptions, makeImage, NO_PODMAN, startPodman, writeImageArchive } from './lib/podman.ts';
import { until } from './lib/until.ts';

/** `/NAME` creates that file in the store. Each answer tells who the app is. */
const APP = `#!/usr/bin/perl
$| = 1;
$SIG{TERM} = sub { exit };
$SIG{QUIT} = sub { open(my $file, ">", "/data/stopped"); exit };
open(my $secret, "<", $ENV{KEY_FILE}) or die "the secret: $!\\n";
socket(my $server, 2, 1, 0);
bind($server, pack("Sna4x8", 2, 80, "\\0\\0\\0\\0")) or die "$!\\n"; listen($server, 64);
print "listening as $<\\n";
while (1) {
  accept(my $client, $server) or next;
  my ($path) = <$client> =~ m{ /(\\S*)};
  while (<$client>) { last if /^\\r?$/ }
  my $body = !$path || open(my $file, ">", "/data/$path") ? "$< $ENV{HOME} $$" : "$!";
  syswrite($client, "HTTP/1.1 200 OK\\r\\nconnection: close\\r\\ncontent-length: "
    . length($body) . "\\r\\n\\r\\n$body");
  close($client);
}
`;
/** As s6-overlay does, it insists on being the first process. */
const ENTRYPOINT = `#!/bin/sh
set -e
[ $$ = 1 ] || { echo "can only run as pid 1"; exit 100; }
echo started > /etc/started
chown www:www /data
chmod 700 /data
exec setpriv --reuid=www --regid=www --init-groups "$@"
`;
const image = (config: object, files = {}): ImageOptions => ({
  programs: ['perl', 'cat', 'chown', 'chmod', 'setpriv', 'id', 'sleep', 'touch', 'test'].map(
    (name) => `/usr/bin/${name}`,
  ),
  files: {
    '/usr/bin/app': APP,
    '/entrypoint': ENTRYPOINT,
    '/etc/passwd': 'root:x:0:0::/root:/bin/sh\nwww:x:33:33::/var/www:/bin/sh\n',
    '/etc/group': 'root:x:0:\nwww:x:33:\n',
    ...files,
  },
  homes: { '/data/seed': 44 },
  config: { Cmd: ['app'], StopSignal: 'SIGQUIT', Volumes: { '/data': {} }, ...config },
});
const AS_ROOT = image({ Entrypoint: ['/entrypoint'] }, { '/package/admin/s6-overlay': '' });
const AS_USER = image({ User: 'www' });
const RECIPE = `schema = "idunn.recipe/v1"
target = "ghostlight"
health = { kind = "command", argv = ["test", "-d", "/data/seed"] }
release_command = { args = ["touch", "/data/migrated"] }
[[artifact]]
id = "app"
kind = "file"
path = "app.tar"
[service]
image = { artifact = "app" }
port = 80
protocol = "http"
routed = true
secrets = ["key"]
required_environment = ["KEY_FILE"]
[[process]]
id = "worker"
args = ["sh", "-c", "touch /data/worked; exec sleep 1000"]
[state]
schema = "notes/1"
[[state.store]]
id = "data"
kind = "files"
path = "data"
mount = "/data"
`;
/** The first ids of the ranges of the users `games` (5) and `man` (6). */
const [GAMES, MAN] = [0x4005_0000, 0x4006_0000];

async function serviceOn(t: TestContext, start: () => Promise<{ readonly socket: string }>) {
  const fleet = await makeFleet(t);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${(await start()).socket}"\n`);
  const state = join(fleet.work, 'notes');
  await mkdir(state);
  await fleet.bind(
    (text) => `${text.slice(0, text.indexOf('[runner.'))}[workload]
driver = "container"
user = "games"
container_root = "mapped"
[environment]
KEY_FILE = "{secret-file:key}"
[secret.key]
stored = true
generate = true
[state]
root = "${state}"
transition = "migrate"
[endpoint]
[route]
listen = { port = ${new URL(fleet.url).port} }
`,
  );
  await fleet.daemon();
  const said = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return out;
  };
  return {
    fleet,
    state,
    said,
    ask: async (path = ''): Promise<string> => (await fetch(`${fleet.url}/${path}`)).text(),
    up: (...words: string[]) => said('up', 'ghostlight', ...words),
    commit: async (options: ImageOptions): Promise<void> => {
      await writeImageArchive(join(fleet.repository, 'app.tar'), options);
      await fleet.commit({ 'deployment/idunn/recipe.toml': RECIPE });
    },
    /** `UID:GID:MODE` of a file in the store, with ids counted from `first`. */
    owner: async (path: string, first: number): Promise<string> => {
      const { uid, gid, mode } = await lstat(join(state, 'data', path));
      return `${uid - first}:${gid - first}:${(mode & 0o7777).toString(8)}`;
    },
  };
}

test('Podman maps the root of an image, and backups keep its owners', { skip: NO_PODMAN }, async (t) => {
  const { fleet, state, said, ask, up, commit, owner } = await serviceOn(t, () => startPodman(t));
  await commit(AS_ROOT);
  await up();
  assert.equal(await ask('note'), '33 /root 1');
  const owners = (first: number) => Promise.all(['.', 'note', 'seed', 'migrated'].map((path) => owner(path, first)));
  const asMade = ['33:33:700', '33:33:644', '44:44:755', '0:0:644'];
  assert.deepEqual(await owners(GAMES), asMade);
  await until(() => owner('worked', GAMES).catch(() => null), Boolean);
  assert.match(await said('logs', 'ghostlight'), /listening as 33/);
  assert.match(await said('exec', 'ghostlight', '--', 'id'), /uid=0\(root\)/);

  await fleet.commit({ 'README.md': 'A second release is rehearsed on a copy.' });
  await up();
  assert.equal(await owner('stopped', GAMES), '33:33:644');
  assert.deepEqual(await owners(GAMES), asMade);

  const backup = join(fleet.work, 'backup.tar.gz');
  await said('backup', 'ghostlight', '--to', backup);
  await fleet.bind((text) => text.replace('"games"', '"man"'));
  await up();
  assert.deepEqual(await owners(MAN), asMade);
  await chown(join(state, 'data/note'), MAN, MAN);
  await said('restore', 'ghostlight', '--from', backup);
  await until(
    () => ask().catch(() => ''),
    (text) => text.startsWith('33'),
  );
  assert.deepEqual(await owners(MAN), asMade);

  await commit(AS_USER);
  await fleet.bind((text) => text.replace('container_root = "mapped"\n', ''));
  await up();
  assert.match(await owner('seed', 0), /^6:/);
  await fleet.bind((text) => text.replace('[workload]\n', '[workload]\ncontainer_root = "mapped"\n'));
  await up();
  assert.equal(await ask('later'), '33 /var/www 1');
  assert.match(await owner('note', MAN), /^33:33:/);
});

test('a trial starts an image as root, and as the first process', { skip: NO_PODMAN }, async (t) => {
  const { fleet, said, commit } = await serviceOn(t, () => startPodman(t));
  await commit(AS_ROOT);
  assert.match(await said('try', '--repository', fleet.repository), /ghostlight works/);
});

test('Docker runs an image as root only after --allow-root', { skip: NO_DOCKER }, async (t) => {
  const { fleet, ask, up, commit, owner } = await serviceOn(t, () => startDocker(t));
  await commit(AS_USER);
  await up();
  assert.equal(await ask('note'), '5 /tmp 1');

  await commit(AS_ROOT);
  const { refusal } = (await fleet.up('ghostlight')).outcome;
  assert.equal(refusal?.code, 'container-root-unmapped');
  assert.match(refusal.remedy, /idunn up ghostlight --allow-root/);
  await up('--allow-root');
  assert.match(
    await readFile(join(fleet.directory, 'bindings/ghostlight.toml'), 'utf8'),
    /container_root = "unmapped"/,
  );
  assert.equal(await ask('next'), '33 /root 1');
  assert.equal(await owner('next', 0), '33:33:644');
});

test('Docker with userns-remap needs no grant', { skip: NO_DOCKER }, async (t) => {
  const { ask, up, commit, owner } = await serviceOn(t, () => startDocker(t, 231_072));
  await commit(AS_ROOT);
  await up();
  assert.equal(await ask('note'), '33 /root 1');
  assert.equal(await owner('note', 231_072), '33:33:644');
});

/** Commits a recipe that builds `app/Dockerfile`, and the files of an image beside that. */
async function addDockerContext(fleet: Fleet): Promise<void> {
  const context = join(fleet.repository, 'app');
  await mkdir(context);
  await makeImage(context, AS_ROOT);
  await rm(join(context, 'root'), { recursive: true });
  const image = 'image = { dockerfile = "app/Dockerfile", context = "app" }';
  const recipe = RECIPE.replace(/\[\[artifact[^]*?(?=\[service)/, '').replace(/^image = .*/m, image);
  await fleet.commit({ 'deployment/idunn/recipe.toml': recipe });
}

const PLAIN_DOCKERFILE = 'FROM scratch\nADD layer.tar /\nENV PATH=/usr/bin:/bin\nCOPY . /src\n';
const DOCKERFILE = `${PLAIN_DOCKERFILE}
RUN --mount=type=secret,id=token,required perl -e 'open(F, "/run/secrets/token"); print length <F>' >/length
RUN --mount=type=secret,id=token,env=GIVEN echo \${#GIVEN} >>/length
ENTRYPOINT ["/entrypoint"]
CMD ["app"]
`;

for (const [engine, skip, start, grant] of [
  ['Podman', NO_PODMAN, startPodman, []],
  ['Docker', NO_DOCKER, startDocker, ['--allow-root']],
] as const) {
  test(`a build by ${engine} mounts a secret, which stays out of the image`, { skip }, async (t) => {
    const { fleet, said, ask, up } = await serviceOn(t, () => start(t));
    const token = 'not-for-any-layer';
    await writeFile(join(fleet.work, 'token'), token, { mode: 0o600 });
    await fleet.bind(
      (text) => `${text}[secret.token]\nfile = "${fleet.work}/token"
[runner.dockerfile]\nkind = "dockerfile"\nenvironment = { TOKEN = { secret = "token" } }\n`,
    );
    await addDockerContext(fleet);
    await fleet.commit({ 'app/Dockerfile': DOCKERFILE });
    await up(...grant);
    assert.equal(await ask(), '33 /root 1');
    assert.equal(await said('exec', 'ghostlight', '--', 'perl', '-pe', '', '/length'), '1717\n');
    const archives = await Array.fromAsync(glob(`${fleet.work}/releases/*/image{,/*,/.*}`));
    const files = archives.filter((file) => statSync(file).isFile());
    assert.notEqual(files.length, 0);
    for (const file of files) assert.ok(!(await readFile(file)).includes(token), file);
    assert.match((await fleet.idunn('doctor')).out, /✔.*(?:Podman|Docker) \d/);
  });
}

test('Docker runs a built image without USER as the service’s user', { skip: NO_DOCKER }, async (t) => {
  const { fleet, ask, up } = await serviceOn(t, () => startDocker(t));
  await fleet.bind((text) => `${text}[runner.dockerfile]\nkind = "dockerfile"\n`);
  await addDockerContext(fleet);
  const dockerfile = (last: string) => fleet.commit({ 'app/Dockerfile': `${PLAIN_DOCKERFILE}${last}\n` });
  const waysOn = /Docker maps no ids.*as games[^]*Podman.*idunn up ghostlight --allow-root/;
  // Only the last layer lets the service's user write there.
  await dockerfile('WORKDIR /src\nENTRYPOINT ["sh", "-c", "touch made && exec app"]');
  assert.match(await up(), waysOn);
  assert.equal(await ask('note'), '5 /root 1');
  await fleet.commit({ 'README.md': 'A second release.' });
  assert.doesNotMatch(await up(), /allow-root/);

  await dockerfile('ENTRYPOINT ["/entrypoint"]\nCMD ["app"]');
  const failed = await fleet.idunn('up', 'ghostlight');
  assert.notEqual(failed.code, 0);
  assert.match(failed.out, waysOn);
  assert.doesNotMatch(await up('--allow-root'), /maps no ids/);
  assert.equal(await ask('next'), '33 /root 1');
});
