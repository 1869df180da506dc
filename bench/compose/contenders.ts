// The same app of one container, deployed by Compose, by Idunn as a project, and by Idunn after `init`.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../scripts/lib/fleet-files.mjs';
import { docker } from '../../tests/e2e/lib/compose-host.ts';
import { addProject, type Project } from '../../tests/e2e/lib/compose-project.ts';
import type { Fleet, Scope } from '../../tests/e2e/lib/fleet.ts';
import { until } from '../../tests/e2e/lib/until.ts';

export interface Deployment {
  /** From the start of the command until it has ended and the new line is served. */
  readonly wholeMs: number;
  /** The part of that which went into the trial and into preparing the snapshot. */
  readonly trialMs: number;
  /** What Idunn's store of layers has grown by. */
  readonly storedBytes: number;
}

/** Changes the line, and deploys. Nothing of it is still running in the background afterwards. */
export type Deploy = (line: string) => Promise<Deployment>;

/** Random bytes, so that no compression makes the layer small. `name` keeps the contenders' caches apart. */
const filesOf = (name: string, megabytes: number, port: number) => ({
  Dockerfile: `FROM busybox
RUN echo ${name} >/name && dd if=/dev/urandom of=/ballast bs=1000000 count=${megabytes} iflag=fullblock
COPY index.html /www/
EXPOSE 80
CMD ["sh", "-c", "date >>/data/starts && exec httpd -f -p 80 -h /www"]
`,
  'compose.yaml': `services:
  app:
    build: .
    init: true
    ports: ["127.0.0.1:${port}:80"]
    volumes: ["data:/data"]
volumes:
  data:
`,
  'index.html': 'first',
});

const freePort = async (): Promise<number> => (await freePorts(randomInt(400))).from;

async function served(url: string, line: string): Promise<void> {
  const page = (): Promise<string> =>
    fetch(url).then(
      (answer) => answer.text(),
      () => '',
    );
  await until(page, (text) => text === line, { againMs: 10 });
}

export async function byCompose(scope: Scope, fleet: Fleet, megabytes: number): Promise<Deploy> {
  const [name, port] = [`${fleet.id}-compose-${megabytes}`, await freePort()];
  const directory = join(fleet.work, name);
  mkdirSync(directory);
  for (const [file, text] of Object.entries(filesOf(name, megabytes, port))) writeFileSync(join(directory, file), text);
  const compose = (...words: string[]): Promise<string> =>
    docker('compose', '--project-directory', directory, ...words);
  scope.after(async () => {
    await compose('down', '--volumes', '--rmi', 'local');
    await docker('image', 'prune', '--force', '--filter', `label=com.docker.compose.project=${name}`);
  });
  await compose('up', '-d', '--build', '--wait');
  return async (line) => {
    writeFileSync(join(directory, 'index.html'), line);
    const begunMs = performance.now();
    await compose('up', '-d', '--build', '--wait');
    await served(`http://127.0.0.1:${port}`, line);
    return { wholeMs: performance.now() - begunMs, trialMs: 0, storedBytes: 0 };
  };
}

export async function byIdunn(scope: Scope, fleet: Fleet, megabytes: number): Promise<Deploy> {
  const name = `app-${megabytes}`;
  const project = await addProject(fleet, name, filesOf(name, megabytes, await freePort()));
  await project.must('up', project.name, '--yes', '--allow-root', '--take-over', 'none');
  scope.after(async () => void (await project.idunn('remove', name, '--confirm', name, '--no-backup')));
  const url = await project.url();
  const [store = assert.fail('no store of images')] = globSync(join(fleet.work, '*/.project-images'));
  const blobs = async (): Promise<string[]> => {
    const id = await docker('inspect', '--format', '{{.Image}}', (await project.containers())['app']?.id ?? '');
    await until(() => existsSync(join(store, 'store/images', id.slice('sha256:'.length))), Boolean);
    return globSync(join(store, 'store/blobs/*.zst'));
  };
  return async (line) => {
    const before = await blobs();
    const times = await timedUp(project, url, line);
    const added = (await blobs()).filter((file) => !before.includes(file));
    return { ...times, storedBytes: bytesOf(added) };
  };
}

/** With the files that `init` writes. */
export async function byInit(scope: Scope, fleet: Fleet, megabytes: number): Promise<Deploy> {
  const [name, port] = [`init-${megabytes}`, await freePort()];
  const project = await addProject(fleet, name, filesOf(name, megabytes, port));
  await project.must('init', '--target', name, '--port', String(port));
  const binding = readFileSync(join(fleet.directory, `bindings/${name}.toml`), 'utf8');
  scope.after(async () => {
    await project.idunn('remove', name, '--confirm', name, '--no-backup');
    // `init` has added these users to the machine.
    const users = binding.match(/(?<=user = ")idunn-init-[^"]+/g) ?? [];
    for (const user of users.toReversed()) spawnSync('userdel', [user]);
  });
  await project.commit({});
  await project.must('up', name);
  const files = () => globSync(join(fleet.work, 'releases/*/{image,image-layers/*}'));
  return async (line) => {
    const before = files();
    const times = await timedUp(project, `http://127.0.0.1:${port}`, line);
    const added = files().filter((file) => !before.includes(file) && statSync(file).nlink === 1);
    return { ...times, storedBytes: bytesOf(added) };
  };
}

const bytesOf = (files: readonly string[]): number => files.reduce((sum, file) => sum + statSync(file).size, 0);

async function timedUp(project: Project, url: string, line: string): Promise<Omit<Deployment, 'storedBytes'>> {
  await project.commit({ 'index.html': line });
  const begunMs = performance.now();
  const { code, out, err } = await project.idunn('up', project.name, '--json');
  assert.equal(code, 0, err + out);
  await served(url, line);
  return { wholeMs: performance.now() - begunMs, trialMs: trialMsIn(out) };
}

interface Event {
  readonly event: string;
  readonly step?: string;
  readonly at: string;
  readonly wait?: { readonly code?: string } | null;
  readonly migration?: { readonly database?: { readonly untried?: string } };
}

/** From the trial's first note to the next phase. */
function trialMsIn(output: string): number {
  const events = output
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Event);
  assert.equal(events.at(-1)?.migration?.database?.untried, undefined, 'the deployment was not rehearsed');
  const begin = events.findIndex(({ step, wait }) => step === 'trial' || wait?.code === 'rehearsal');
  const [first, next] = [events[begin], events.slice(begin).find(({ event }) => event === 'phase')];
  assert.ok(first && next, `no trial in:\n${output}`);
  return Date.parse(next.at) - Date.parse(first.at);
}
