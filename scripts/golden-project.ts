// Runs the command of this commit on the tests' Docker host, and keeps as golden files what it stores for a Compose
// project, its staging and a move. packages/daemon/golden/README.md says how to run it.
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { gzipSync } from 'node:zlib';
import { addAgent } from '../tests/e2e/lib/compose-agent.ts';
import { enterComposeHost } from '../tests/e2e/lib/compose-host.ts';
import { addProject, composeFleet } from '../tests/e2e/lib/compose-project.ts';
import { GUESTBOOK, guestbookPage, sign } from '../tests/e2e/lib/guestbook.ts';
import { addSite } from '../tests/e2e/lib/static-site.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { goldenFolder } from './lib/golden.ts';

const noHost = await enterComposeHost();
if (noHost) throw new Error(noHost);

/** It has a volume, tracked files in a mount, a secret, a one-off container, and a file outside its volumes. */
const COMPOSE = `services:
  web:
    image: busybox
    init: true
    command: sh -c 'mkdir -p /srv/uploads; echo outside > /srv/uploads/photo; exec httpd -f -h /www'
    environment: { TOKEN: "\${TOKEN}" }
    ports: ["127.0.0.1:8080:80"]
    volumes: ["entries:/entries", "./web/www:/www:ro"]
    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate: { image: busybox, command: touch /entries/migrated, volumes: ["entries:/entries"] }
volumes: { entries: {} }
`;

await using ends = new AsyncDisposableStack();
const scope = { passed: true, after: (end: () => Promise<void>) => ends.defer(end), diagnostic: console.error };
const [forDaemon, forDriver] = [goldenFolder('daemon'), goldenFolder('drivers')];
const fleet = await composeFleet(scope, 'main');
const state = join(fleet.work, 'state');
const pack = (file: string, directory: string, ...names: string[]) =>
  execFileSync('tar', ['-czf', file, '-C', directory, ...names]);
const daemon = await fleet.daemon();

// The backup has the first page and the first entry. The live project has the second of each.
const files = { ...GUESTBOOK, 'compose.yaml': COMPOSE, '.gitignore': '.env\n', '.env': 'TOKEN=for-ever\n' };
const project = await addProject(fleet, 'guestbook', files);
const backup = join(forDaemon, 'project-backup.tar.gz');
await project.firstUp();
await sign(project, 'first');
await project.must('backup', 'guestbook', '--to', backup, '--reason', 'for ever');
await project.commit(guestbookPage('two'));
await project.must('up', 'guestbook');
await project.must('restore', 'guestbook', '--from', backup, '--with-code');
await project.must('up', 'guestbook', '--follow-tags', `${new Date().toISOString().slice(11, 16)} UTC`);
await sign(project, 'second');
await until(
  () => project.must('status', 'guestbook', '--json'),
  (text) => /"checkedAt": ?"/.test(text),
  { limitMs: 180_000, againMs: 2_000 },
);
await project.must('ladder', 'add', 'staging');
await project.must('backup', 'guestbook');
pack(join(forDriver, 'project-data.tar.gz'), await project.stateRoot(), '.');
pack(join(forDriver, 'project-state.tar.gz'), state, 'projects/guestbook');
const { release } = JSON.parse(await project.must('status', 'guestbook', '--json')).targets[0].admitted;
writeFileSync(join(forDriver, 'images'), readFileSync(join(fleet.work, 'releases', release.split(':')[1], 'images')));

// A static site moves to an agent.
await addSite(fleet, 'docs', '');
// It has no route, because both machines share this network.
const binding = join(fleet.directory, 'bindings/docs.toml');
const places = `release_root = "${fleet.work}/site/releases"\ncurrent_link = "${fleet.work}/site/current"`;
writeFileSync(binding, readFileSync(binding, 'utf8').replace('[route]', places));
await project.must('up', 'docs');
process.kill(daemon, 'SIGTERM');
await until(
  () => existsSync(`/proc/${daemon}`),
  (isRunning) => !isRunning,
);
const agent = await addAgent(scope, fleet);
await fleet.daemon();
appendFileSync(agent.file, `targets = ["docs"]\npowers = ["static"]\nplaces = ["${fleet.work}"]\n`);
await project.must('move', 'docs', 'raven', '--yes');

await project.must('backup', '--fleet', '--to', join(forDaemon, 'project-fleet-backup.tar.gz'), '--reason', 'for ever');
const copy = join(fleet.work, 'copy.sqlite');
using records = new DatabaseSync(join(state, 'records.sqlite'), { readOnly: true });
records.exec(`VACUUM INTO '${copy}'`);
writeFileSync(join(forDaemon, 'project-records.sqlite.gz'), gzipSync(readFileSync(copy), { level: 9 }));
