import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, realpathSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const PYTHON = '/usr/bin/python3';
const APP = join(import.meta.dirname, 'lib/ways-out.py');
const skip =
  (!IS_ROOT && 'previews need root') ||
  (![PYTHON, '/usr/bin/bwrap'].every(existsSync) && 'it needs Python and bubblewrap') ||
  needsGroups;

/** Opens sockets, pipes and files for everybody: in two places that a sandbox replaces, and in one that it shows. */
async function openWays(t: TestContext): Promise<string> {
  const directories = await Promise.all(['/tmp', '/run', '/var/lib'].map((place) => mkdtemp(`${place}/idunn-ways-`)));
  for (const directory of directories) await chmod(directory, 0o755);
  const servers = spawn(PYTHON, [APP, 'listen', ...directories], { stdio: ['pipe', 'pipe', 'inherit'] });
  t.after(async () => {
    servers.kill();
    for (const directory of directories) await rm(directory, { recursive: true });
  });
  return (await once(createInterface(servers.stdout), 'line'))[0];
}

async function liveApp(t: TestContext, ways: string, user: string | undefined) {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 17;
  const [root, binding] = [join(fleet.work, 'shop'), join(fleet.directory, 'bindings/shop.toml')];
  await mkdir(root);
  const program = 'path = "app.py"\ninterpreter = "python3"';
  await addAttended(fleet, {
    target: 'shop',
    ...(user && { user }),
    files: { 'app.py': await readFile(APP, 'utf8'), 'ways.json': ways },
    service: `${program}\nargs = ["start", "{state-root}", "{endpoint-port}"]\nprotocol = "http"\nrouted = true
required_environment = ["SETTINGS"]`,
    health: 'kind = "http"\npath = "/health"\ninterval_ms = 200',
    recipe: `[[state.store]]\nid = "data"\nkind = "files"\npath = "data"
${user ? `[release_command]\n${program}\nargs = ["migration", "{state-root}"]` : ''}
[runner.build]\nprograms = ["python3"]
[[step]]\nid = "build"\nprofile = "build"\nargv = ["python3", "shop/app.py", "build", "none"]\n`,
    interpreter: { name: 'python3', path: realpathSync(PYTHON) },
    port,
    binding: `[state]\nroot = "${root}"\ntransition = "migrate"
[environment]\nSETTINGS = "${JSON.parse(ways)['file in /run'][1]}"
[runner.build]\nkind = "bubblewrap"\nallowed_programs = { python3 = "${PYTHON}" }
[previews]\ndomain = "previews.localhost"\nlisten = { host = "127.0.0.1", port = ${port + 1} }
[rehearsal]\nreplay = "stop"\n`,
  });
  await mkdir(join(fleet.repository, 'deployment/idunn'), { recursive: true });
  await fleet.commit({
    'deployment/idunn/recipe.toml': await readFile(join(fleet.repository, 'deployment/shop.toml'), 'utf8'),
  });
  const idunn = async (...words: string[]) => Object.values(await fleet.idunn(...words)).join('\n');
  const get = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
  assert.match(await idunn('up', 'shop'), /^0\n/);
  let commits = 0;

  /** Runs a command on a commit in which that role reports. */
  async function reporting(role: string, ...words: string[]): Promise<string> {
    await fleet.commit({ 'shop/reporter': role, 'shop/number': `${commits++}` });
    return idunn(...words);
  }
  async function withSetting(table: string, lines: string, run: () => Promise<string>): Promise<string> {
    const before = await readFile(binding, 'utf8');
    await writeFile(binding, before.replace(`[${table}]\n`, `[${table}]\n${lines}\n`));
    const output = await run();
    await writeFile(binding, before);
    return output;
  }
  return { fleet, root, idunn, get, reporting, withSetting };
}

const UP = ['up', 'shop'];
const PREVIEW = ['preview', 'up', 'main', '--service', 'shop'];
const REPORT = ['python3', 'app.py', 'report'];

interface Kind {
  /** Returns output that has the program's report. */
  run(app: Awaited<ReturnType<typeof liveApp>>): Promise<string>;
  /** The ways that must be open; by default none. The open ones show that the app can tell. */
  readonly open?: RegExp;
}

const KINDS: Readonly<Record<string, Kind>> = {
  'the live service': { run: ({ get }) => get('/report'), open: /./ },
  'a read-only exec': { run: ({ idunn }) => idunn('exec', 'shop', '--', ...REPORT), open: /port|socket|pipe|file/ },
  'a build step': { run: ({ reporting }) => reporting('build', ...UP) },
  'a migration of a copy': { run: ({ reporting }) => reporting('migration', ...UP) },
  'a rehearsal': { run: ({ reporting }) => reporting('start', ...UP) },
  'a rehearsal with the network': {
    run: ({ reporting, withSetting }) => withSetting('rehearsal', 'network = true', () => reporting('start', ...UP)),
    open: /port|socket|pipe|file in \/tmp/,
  },
  'a replay': {
    async run({ get, idunn, reporting }) {
      await get('/page');
      await until(
        () => idunn('logs', 'shop', '--access'),
        (log) => log.includes('/page'),
      );
      return reporting('page', ...UP);
    },
  },
  'idunn try': { run: ({ reporting, fleet }) => reporting('start', 'try', '--repository', fleet.repository) },
  'a scrub': {
    run: ({ reporting, withSetting }) =>
      withSetting('previews', `data = "copy"\nscrub = ${JSON.stringify(REPORT)}`, () => reporting('', ...PREVIEW)),
  },
  'the build of a preview': { run: ({ reporting }) => reporting('build', ...PREVIEW) },
  'the migration of a preview': { run: ({ reporting }) => reporting('migration', ...PREVIEW) },
  'the rehearsal of a preview': { run: ({ reporting }) => reporting('start', ...PREVIEW) },
  'a process of a preview': { run: (app) => execInPreview(app, '--with-lease') },
  'a read-only exec in a preview': { run: (app) => execInPreview(app) },
  'the trial of a backup': {
    async run({ idunn, root }) {
      await writeFile(join(root, 'data/reporter'), 'start');
      assert.match(await idunn('backup', 'shop'), /^0\n/);
      return idunn('backup', 'shop', '--try');
    },
  },
};

/** Root could undo the mounts of these. A release command and a preview never run as root. */
const AS_ROOT = ['the live service', 'a read-only exec', 'a rehearsal', 'the trial of a backup'];

async function execInPreview({ reporting, idunn }: Parameters<Kind['run']>[0], ...options: string[]): Promise<string> {
  const output = await reporting('', ...PREVIEW);
  const [, name = ''] = /\/\/([\w-]+)\.previews\.localhost/.exec(output) ?? assert.fail(output);
  return idunn('exec', name, ...options, '--', ...REPORT);
}

for (const user of ['irc', undefined]) {
  test(`each way out of each sandbox, for an app that runs as ${user ?? 'root'}`, { skip }, async (t) => {
    const ways = await openWays(t);
    const names = [...Object.keys(JSON.parse(ways)), ...(user ? [] : ['mounts'])];
    const app = await liveApp(t, ways, user);
    for (const [name, kind] of Object.entries(KINDS).filter(([one]) => user ?? AS_ROOT.includes(one))) {
      await t.test(name, async () => {
        const output = await kind.run(app);
        const [, reached] = /reached <([^>]*)>/.exec(output) ?? assert.fail(`the program did not report: ${output}`);
        // A variable names a file in /run, which only a preview must not see.
        if (name.includes('rehearsal')) assert.equal(output.includes('with settings'), !name.includes('preview'));
        assert.equal(reached?.replaceAll(/\s+/g, ' '), names.filter((way) => kind.open?.test(way)).join());
      });
    }
    await app.idunn('preview', 'down', 'main', '--service', 'shop');
  });
}
