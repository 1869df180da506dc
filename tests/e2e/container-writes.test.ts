import assert from 'node:assert/strict';
import { appendFile, mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeFleet } from './lib/fleet.ts';
import { NO_PODMAN, serveImages, startPodman } from './lib/podman.ts';
import { until } from './lib/until.ts';

const APP = `exit if @ARGV;
$SIG{TERM} = sub { exit };
open(my $cached, ">", "cache/new") or die "a scratch path that the image has: $!\\n";
socket(my $server, 2, 1, 0);
bind($server, pack("Sna4x8", 2, 80, "\\0\\0\\0\\0")) or die "$!\\n"; listen($server, 64);
while (accept(my $client, $server)) {
  my ($path) = <$client> =~ m{ /(\\S*)};
  while (<$client>) { last if /^\\r?$/ }
  if ($path) { open(my $file, ">", $path); syswrite($file, "text") }
  opendir(my $uploads, "uploads");
  my $body = join(" ", sort grep { !/^\\./ } readdir $uploads);
  my $head = "HTTP/1.1 200 OK\\r\\nconnection: close\\r\\ncontent-length: " . length($body);
  syswrite($client, "$head\\r\\n\\r\\n$body");
  close($client);
}
`;
const DOCKERFILE = 'FROM perl:5\nWORKDIR /app\nCOPY . .\nCMD ["perl", "app.pl"]\n';
const RECIPE = `schema = "idunn.recipe/v1"
target = "ghostlight"
health = { kind = "http", path = "/" }
release_command = { args = ["perl", "app.pl", "migrate"] }
[service]
image = { dockerfile = "app/Dockerfile", context = "app" }
port = 80
protocol = "http"
routed = true
scratch = ["/app/cache"]
[state]
schema = "notes/1"
`;
const store = (id: string): string =>
  `[[state.store]]\nid = "${id}"\nkind = "files"\npath = "${id}"\nmount = "/app/${id}"\n`;

test('what a container writes outside its stores is named, kept, and moves into a new store', {
  skip: NO_PODMAN,
}, async (t) => {
  const fleet = await makeFleet(t);
  const hub = await serveImages(t, { 'library/perl:5': { programs: ['/usr/bin/perl'] } });
  const { podman, socket } = await startPodman(t, hub.address);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${socket}"\n`);
  const state = join(fleet.work, 'notes');
  await mkdir(state);
  for (const name of ['cache', 'data', 'uploads'])
    await mkdir(join(fleet.repository, 'app', name), { recursive: true });
  await fleet.bind(
    (text) => `${text.slice(0, text.indexOf('[runner.'))}[runner.dockerfile]
kind = "dockerfile"
registries = ["docker.io"]
[workload]
driver = "container"
user = "games"
[state]
root = "${state}"
transition = "migrate"
[endpoint]
[route]
listen = { port = ${new URL(fleet.url).port} }
`,
  );
  await fleet.daemon();
  const ask = async (path = ''): Promise<string> => (await fetch(`${fleet.url}/${path}`)).text();
  const said = async (...words: string[]): Promise<string> => (await fleet.idunn(...words)).out;
  const says = (pattern: RegExp, ...words: string[]) =>
    until(
      () => said(...words),
      (text) => pattern.test(text),
    );
  const deploy = async (stores: string, files = {}): Promise<void> => {
    await fleet.commit({ 'deployment/idunn/recipe.toml': RECIPE + stores, ...files });
    const { outcome } = await fleet.up('ghostlight');
    assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome.refusal));
  };

  await deploy(store('data'), {
    'app/Dockerfile': DOCKERFILE,
    'app/app.pl': APP,
    'app/cache/old': '',
    'app/data/seed': '',
    'app/uploads/logo': '',
  });
  assert.deepEqual(await readdir(join(state, 'data')), ['seed']);
  await ask('out.log');
  assert.doesNotMatch(await said('status', 'ghostlight'), /outside its stores/);

  assert.equal(await ask('uploads/photo'), 'logo photo');
  await says(/wrote \/app\/uploads outside[^]*mount = "\/app\/uploads"/, 'status', 'ghostlight');
  await says(/wrote \/app\/uploads outside/, 'doctor');

  await fleet.commit({ 'app/version': '2' });
  const asked = await fleet.up('ghostlight');
  assert.match(asked.outcome.refusal?.remedy ?? '', /--accept drop:ghostlight:\/app\/uploads/);

  await deploy(store('data') + store('uploads'));
  assert.equal(await ask('uploads/next'), 'logo next photo');
  assert.deepEqual(await readdir(join(state, 'uploads')), ['logo', 'next', 'photo']);
  await says(/cp idunn-\S+-kept:\/app\/uploads/, 'status', 'ghostlight');

  await ask('data/mongod.lock');
  const backup = await said('backup', 'ghostlight', '--json');
  assert.match(backup, /"digest"/);
  assert.doesNotMatch(backup, /unverified/, 'a database server’s files are copied while its container is frozen');
  assert.equal(await ask(), 'logo next photo');

  assert.equal((await fleet.idunn('remove', 'ghostlight', '--no-backup', '--confirm', 'ghostlight')).code, 0);
  assert.equal((await podman('ps', '-aq')).trim(), '');
});
