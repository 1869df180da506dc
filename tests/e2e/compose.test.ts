// Follows docs/guides/translate-compose.md, with Idunn's own PostgreSQL and Redis.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { makeFleet } from './lib/fleet.ts';
import { NO_PODMAN, serveImages, startPodman } from './lib/podman.ts';
import { until } from './lib/until.ts';

const [PSQL, REDIS] = ['/usr/lib/postgresql/15/bin/psql', '/usr/bin/redis-cli'];
const skip = NO_PODMAN || noPostgres() || (![PSQL, REDIS].every(existsSync) && 'psql or redis-cli is not installed');

/** Answers each request with what its shell line prints. */
const SERVE = `#!/usr/bin/perl
socket(my $server, 2, 1, 0); setsockopt($server, 1, 2, 1); $SIG{PIPE} = "IGNORE";
bind($server, pack("Sna4x8", 2, $ARGV[0], "\\0\\0\\0\\0")) or die; listen($server, 64);
while (accept(my $client, $server)) {
  while (<$client>) { last if /^\\r?$/ }
  my $body = qx($ARGV[1]);
  print $client "HTTP/1.1 200 OK\\r\\nconnection: close\\r\\ncontent-length: ", length($body), "\\r\\n\\r\\n$body";
  close($client);
}`;
const RUN = `#!/bin/sh
sql="${PSQL} -h $DB_HOST -U $DB_USER -Atq $DB_NAME -c"; export PGPASSWORD=$DB_PASSWORD
case $1 in
  migrate) $sql 'create table if not exists notes (text text)' ;;
  worker) while :; do redis-cli -h cache set job done >/dev/null; sleep 1; done ;;
  search) exec serve 7700 'echo found;' ;;
  web) exec serve 3000 "echo \\$TOKEN; $sql 'table notes'; cat /data/* ; : >> /data/new && redis-cli -h cache get job
    curl -s \\$SEARCH" ;;
esac`;
const composeOf = (app: string, search: string): string => `x-app: &app
  ${app}
  env_file: .env
  environment: [DB_HOST=db, DB_USER=shop, DB_NAME=shop, "DB_PASSWORD=\${PASSWORD}", "SEARCH=http://search:7700"]
services:
  web: { <<: *app, command: web, ports: ["80:3000"], volumes: ["./files:/data"], depends_on: [db, cache, search] }
  worker: { <<: *app, command: worker }
  migrate: { <<: *app, command: migrate, restart: "no" }
  search: { ${search}, command: search }
  db: { image: "postgres:17", environment: [POSTGRES_USER=shop, "POSTGRES_PASSWORD=\${PASSWORD}"] }
  cache: { image: "redis:8" }
`;

async function project(t: TestContext, filesOf: (registry: string) => Readonly<Record<string, string>>) {
  const fleet = await makeFleet(t);
  const programs = ['perl', 'sleep', 'cat', 'curl'].map((name) => `/usr/bin/${name}`).concat(PSQL, REDIS);
  const image = { programs, files: { '/usr/bin/serve': SERVE, '/usr/bin/run': RUN }, config: { Entrypoint: ['run'] } };
  const { address } = await serveImages(t, { 'library/shop:1': image, 'library/search:1': image });
  const { socket } = await startPodman(t, address);
  const settings = join(fleet.directory, 'fleet.toml');
  const text = (await readFile(settings, 'utf8')).replace('all = ["ghostlight"]', '');
  await writeFile(settings, `${text}\n[containers]\nsocket = "${socket}"\n`);
  await rm(join(fleet.directory, 'bindings/ghostlight.toml'));
  const folder = join(fleet.work, 'shop');
  for (const [path, content] of Object.entries({ ...filesOf(address), '.env': 'TOKEN=private\nPASSWORD=old-one' })) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), content);
  }
  await fleet.daemon();
  const done = async (...words: readonly string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, `${words.join(' ')}: ${out}${err}`);
    assert.doesNotMatch(out, /old-one|unlikely to work/);
    t.diagnostic(`${words.join(' ')}\n${out}${err}`);
    return out;
  };
  const init = () => done('init', '--repository', folder, '--port', new URL(fleet.url).port);
  const answer = () =>
    until(
      async () => (await fetch(fleet.url)).text(),
      (body) => body.includes('done'),
    );
  return { fleet, folder, done, init, answer };
}

test('a folder of ready images moves in with its files and its database', { skip }, async (t) => {
  await using old = await startPostgres();
  const { fleet, folder, done, init, answer } = await project(t, (registry) => ({
    'compose.yml': composeOf(`image: ${registry}/library/shop:1`, `image: "${registry}/library/search:1"`),
    'files/a': 'old file\n',
  }));
  const dump = join(fleet.work, 'shop.dump');
  execFileSync(PSQL, [old.url, '-c', "create table notes as select 'old row'::text as text"]);
  execFileSync(join(dirname(PSQL), 'pg_dump'), ['-Fc', '-t', 'notes', '-f', dump, old.url]);
  await init();
  await done('up', 'shop-postgres');
  await done('restore', 'shop', '--from', dump);
  const root = /^root = "(.*)"/m.exec(await readFile(join(fleet.directory, 'bindings/shop.toml'), 'utf8'))?.[1];
  execFileSync('cp', ['-a', `${folder}/files/.`, `${root}/data`]);
  await done('up', 'shop');
  assert.equal(await answer(), 'private\nold row\nold file\ndone\nfound\n');
  await done('backup', 'shop');
  assert.match(await init(), /shop keeps its stored .*idunn secret set shop/s);
});

test('a repository with two builds goes live by init, a commit and up', { skip }, async (t) => {
  const { folder, done, init, answer } = await project(t, () => ({
    'compose.yml': composeOf('build: .', 'build: search'),
    Dockerfile: 'FROM shop:1\n',
    'search/Dockerfile': 'FROM search:1\n',
    '.gitignore': '.env\n',
  }));
  const commit = 'git init -qb main; git add -A; git -c user.name=a -c user.email=a@example.org commit -qm a';
  execFileSync('sh', ['-c', commit], { cwd: folder, stdio: 'pipe' });
  await init();
  execFileSync('sh', ['-c', commit], { cwd: folder, stdio: 'pipe' });
  await done('up', 'shop');
  assert.equal(await answer(), 'private\ndone\nfound\n');
});
