// Generates projects, and lets the real Compose judge: `up` must store, ask about or name what the server would lack.
// IDUNN_TEST_RUNS and IDUNN_TEST_SEED try more projects, and other ones.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { ProjectFolder } from '@idunn/cli/testing';
import type { LaunchContract } from '@idunn/config';
import { Compose, type ComposeContext, loadProject, outlineProject } from '@idunn/drivers/compose';
import { ok, systemTimers } from '@idunn/kernel';
import { findBubblewrap } from '@idunn/system';
import * as fc from 'fast-check';

const COMPOSE = resolve(import.meta.dirname, '../../node_modules/.cache/compose/bin/docker-compose');
const skip = (!existsSync(COMPOSE) || findBubblewrap() === null) && 'docker-compose or bubblewrap is not installed';
const RUNS = {
  numRuns: Number(process.env['IDUNN_TEST_RUNS'] ?? 6),
  seed: Number(process.env['IDUNN_TEST_SEED'] ?? 1),
  endOnFailure: true,
};
/** Every generated value has this, and no output may. */
const SECRET = 'hunter2';

type Table = Record<string, unknown>;
type Service = Record<string, Table | unknown[] | string | undefined>;

/** One way in which something reaches a project. Each of its `files` may be tracked or not. */
interface Way {
  readonly web?: Service;
  readonly services?: Record<string, Service>;
  readonly top?: Table;
  /** Given a value that changes between two `up`s, and whether this is the later one. */
  readonly files?: (value: string, isLater: boolean) => Record<string, string>;
  readonly dotEnv?: (value: string, isLater: boolean) => string;
  readonly shell?: Record<string, string>;
  /** Idunn may name this instead of storing it. */
  readonly mayBeNamed?: true;
}

const json = JSON.stringify;
const WAYS: Readonly<Record<string, Way>> = {
  interpolated: { web: { environment: { A: '${DB_PASSWORD:-none}' } }, dotEnv: (value) => `DB_PASSWORD=${value}\n` },
  inherited: { web: { environment: { TOKEN: null } }, dotEnv: (value) => `export TOKEN=${value}\n` },
  dotEnvFile: { web: { env_file: ['.env'] }, dotEnv: (value, isLater) => `${isLater ? 'NEW' : 'OLD'}=${value}\n` },
  dottedName: { web: { env_file: ['.env'] }, dotEnv: (value) => `spring.key=${value}\n` },
  envFile: {
    web: { env_file: ['web.env'] },
    files: (value, isLater) => ({ 'web.env': `SHARED=${value}\n${isLater ? 'ADDED' : 'DROPPED'}=${value}\n` }),
  },
  otherEnvFile: {
    services: { db: { env_file: ['env/db.env'] } },
    files: (value) => ({ 'env/db.env': `SHARED=${SECRET}-db\nDB=${value}\n` }),
  },
  referringEnvFile: {
    services: { mail: { env_file: [{ path: 'mail.env', required: false }] } },
    files: () => ({ 'mail.env': 'URL=smtp://${MAIL_LOGIN}@mail\n' }),
    dotEnv: (value) => `MAIL_LOGIN=${value}\n`,
  },
  rawEnvFile: {
    services: { raw: { env_file: [{ path: 'raw.env', format: 'raw' }] } },
    files: (value) => ({ 'raw.env': `RAW="$x ${value}"\n` }),
  },
  labelFile: { web: { label_file: ['web.labels'] }, files: (value) => ({ 'web.labels': `key=${value}\n` }) },
  include: {
    top: { include: ['more/compose.yaml'] },
    files: (value) => ({
      'more/compose.yaml': json({
        services: { more: { image: 'busybox', environment: { M: '${MORE}' }, configs: ['more'] } },
        configs: { more: { file: './more.conf' } },
      }),
      'more/.env': `MORE=${value}\n`,
      'more/more.conf': value,
    }),
  },
  extends: {
    services: { child: { extends: { file: 'base.yaml', service: 'base' } } },
    files: (value) => ({
      'base.yaml': json({ services: { base: { image: 'busybox', labels: { base: json(value) } } } }).replaceAll(
        '$',
        '',
      ),
    }),
  },
  secret: {
    web: { secrets: ['key'] },
    top: { secrets: { key: { file: './secrets/key.txt' } } },
    files: (value) => ({ 'secrets/key.txt': value }),
  },
  mountedFile: { web: { volumes: ['./config.yml:/config.yml'] }, files: (value) => ({ 'config.yml': value }) },
  mountedFolder: {
    web: { volumes: ['./site:/srv/site:ro'] },
    files: (value, isLater) => ({
      'site/a.conf': value,
      'site/deep/b': value,
      [isLater ? 'site/new' : 'site/old']: value,
    }),
  },
  variableInPath: {
    web: { volumes: ['${CERTS:-./none}:/certs:ro'] },
    files: (value) => ({ 'tls/key.pem': value }),
    dotEnv: () => 'CERTS=./tls\n',
  },
  profile: {
    services: { debug: { profiles: ['debug'], volumes: ['./debug.ini:/debug.ini:ro'] } },
    files: (value) => ({ 'debug.ini': value }),
    dotEnv: () => 'COMPOSE_PROFILES=debug\n',
  },
  otherProfile: {
    services: { idle: { profiles: ['idle'], volumes: ['./idle:/data'], environment: { I: '${IDLE:-}' } } },
    files: (value) => ({ 'idle/file': value }),
    shell: { IDLE: SECRET },
  },
  build: {
    services: { built: { build: { context: './app', dockerfile: 'Dockerfile.prod' } } },
    files: (value) => ({ 'app/Dockerfile.prod': 'FROM busybox\nCOPY app.ini /\n', 'app/app.ini': value }),
  },
  data: { web: { volumes: ['./data:/data'] }, files: (value) => ({ 'data/shop.db': value }), mayBeNamed: true },
  override: {
    files: () => ({ 'compose.override.yaml': json({ services: { web: { labels: { override: 'yes' } } } }) }),
    mayBeNamed: true,
  },
  shell: { web: { environment: { API_KEY: '${API_KEY:-none}' } }, shell: { API_KEY: SECRET }, mayBeNamed: true },
};

const projects = fc.record({
  ways: fc.subarray(Object.keys(WAYS), { minLength: 1 }),
  /** Decides for each file whether Git tracks it. */
  tracks: fc.array(
    fc.integer({ min: 0, max: 3 }).map((number) => number === 0),
    { minLength: 32, maxLength: 32 },
  ),
  values: fc.tuple(...[1, 2].map((round) => fc.constantFrom(`${SECRET}-${round}`, `'${SECRET} #$a${round}'`))),
});

function merged(all: readonly Table[]): Table {
  const result: Table = {};
  for (const [key, value] of all.flatMap((one) => Object.entries(one))) {
    const old = result[key];
    result[key] = Array.isArray(old) ? [...new Set(old.concat(value))] : old ? { ...old, ...Object(value) } : value;
  }
  return result;
}

function filesOf(ways: readonly Way[], value: string, isLater: boolean): Record<string, string> {
  const dotEnv = ways.map((way) => way.dotEnv?.(value, isLater) ?? '').join('');
  return Object.assign(dotEnv === '' ? {} : { '.env': dotEnv }, ...ways.map((way) => way.files?.(value, isLater)));
}

function composeFile(ways: readonly Way[]): string {
  const services = { web: merged(ways.map(({ web = {} }) => web)), ...merged(ways.map((way) => way.services ?? {})) };
  const whole = Object.entries(services).map(([name, service]) => [name, { image: 'busybox', ...Object(service) }]);
  return json({ ...merged(ways.map(({ top = {} }) => top)), services: Object.fromEntries(whole) });
}

interface Model {
  readonly services: Record<
    string,
    { environment?: Table; labels?: Table; volumes?: { source: string }[]; build?: { context: string } }
  >;
  readonly secrets?: Record<string, { file: string }>;
  readonly configs?: Record<string, { file: string }>;
}

/** The server's reading of the commit with what was stored, by the code that deploys it. */
async function onServer(folder: ProjectFolder) {
  const { home, server } = folder;
  const tree = folder
    .shell('tree=$(mktemp -d ../tree-XXXX) && git archive HEAD | tar -xC $tree && realpath $tree')
    .trim();
  const configFile = join(home, 'config.json');
  writeFileSync(configFile, json({ cliPluginsExtraDirs: [dirname(COMPOSE)] }));
  const secretStore = { read: async (_target: string, name: string) => ok(server.secrets.get(name)) };
  const context = {
    compose: new Compose({ socket: () => '', configFile, path: '' }),
    fleet: 'test',
    bubblewrap: () => findBubblewrap(),
    hidden: () => [],
    secrets: { timers: systemTimers, secretStore },
  } as unknown as ComposeContext;
  const secrets = [...server.secrets.keys()].map((name) => ({ name, storedFor: 'shop' }));
  const stored = { files: server.files, profiles: server.profiles, untracked: Object.fromEntries(server.untracked) };
  const rest = { target: 'shop', website: null, routeAddresses: [], grants: ['root'], generated: [] };
  const { signal } = new AbortController();
  const order = { ...stored, ...rest, secrets, environment: Object.fromEntries(server.variables) };
  const outline = await outlineProject(context, order, tree, signal);
  if (!outline.ok) assert.fail(outline.refusal.reason);
  const environment = Object.fromEntries([...server.variables].map(([name, literal]) => [name, { literal }]));
  const launch = { manager: outline.value.contract, environment, secrets } as unknown as LaunchContract;
  const loaded = await loadProject(context, { target: 'shop', launch, tree }, signal);
  if (!loaded.ok) assert.fail(loaded.refusal.reason);
  return { model: loaded.value.model as Model, uploads: loaded.value.uploads, tree };
}

function filesAt(top: string, path: string): readonly string[] {
  const status = statSync(join(top, path), { throwIfNoEntry: false });
  if (!status?.isDirectory()) return status ? [path] : [];
  return readdirSync(join(top, path)).flatMap((name) => filesAt(top, join(path, name)));
}

/** Each difference, as the word by which a message must name it. */
async function differences(folder: ProjectFolder, shell: Record<string, string>): Promise<readonly string[]> {
  const { top } = folder;
  const options = { cwd: top, env: { ...shell, HOME: folder.home }, encoding: 'utf8', stdio: 'pipe' } as const;
  const judged: Model = JSON.parse(execFileSync(COMPOSE, ['config', '--format=json'], options));
  const { model, uploads, tree } = await onServer(folder);
  assert.deepEqual(Object.keys(model.services).toSorted(), Object.keys(judged.services).toSorted());

  const keys = Object.entries(judged.services).flatMap(([name, service]) =>
    (['environment', 'labels'] as const).flatMap((section) => {
      const [here = {}, there = {}] = [service[section], model.services[name]?.[section]];
      return Object.keys({ ...here, ...there }).filter((key) => !isDeepStrictEqual(here[key], there[key]));
    }),
  );
  const roots = [
    ...Object.values(judged.services).flatMap(({ volumes = [], build }) =>
      [...volumes.map(({ source }) => source), build?.context ?? []].flat(),
    ),
    ...Object.values({ ...judged.secrets, ...judged.configs }).map(({ file }) => file),
  ].map((path) => relative(top, path));
  const read = (directory: string, path: string) =>
    existsSync(join(directory, path)) ? readFileSync(join(directory, path)) : null;
  const paths = roots.filter((root) =>
    [...filesAt(top, root), ...[...uploads.keys()].filter((path) => path.startsWith(`${root}/`))].some(
      (path) => !isDeepStrictEqual(read(top, path), uploads.get(path) ?? read(tree, path)),
    ),
  );
  // Compose's own settings are stored in the binding, and reach no container.
  return [...keys.filter((key) => !key.startsWith('COMPOSE_')), ...paths];
}

test('whatever differs from Compose is stored or named, at a first and at a later up', { skip }, async () => {
  const property = fc.property(projects, async ({ ways: names, tracks, values: [first = '', second = ''] }) => {
    const ways = names.flatMap((name) => WAYS[name] ?? []);
    const shell: Record<string, string> = Object.assign({}, ...ways.map((way) => way.shell));
    const [before, after] = [filesOf(ways, first, false), filesOf(ways, second, true)];
    const ignored = Object.keys({ ...before, ...after }).filter((_, index) => !tracks[index]);
    const part = (isIgnored: boolean) =>
      Object.fromEntries(Object.entries(before).filter(([path]) => ignored.includes(path) === isIgnored));
    using folder = new ProjectFolder({ 'compose.yaml': composeFile(ways), ...part(false) }, part(true));

    let output = '';
    async function judge(isFirst: boolean): Promise<void> {
      output += await folder.upAnyway({ isFirst, shell });
      const found = await differences(folder, shell);
      const aboutStored = /^(?:Storing|Removing|$)/;
      const warnings = output.split('\n').filter((line) => !aboutStored.test(line));
      assert.deepEqual(
        found.filter((word) => !warnings.join().includes(word)),
        [],
        `not named in:\n${output}`,
      );
      if (!ways.some((way) => way.mayBeNamed)) assert.deepEqual(found, [], output);
      if (found.length === 0) assert.deepEqual(warnings, []);
      assert.ok(!output.includes(SECRET), output);
    }
    await judge(true);
    folder.write({ ...Object.fromEntries(Object.keys(before).map((path) => [path, null])), ...after });
    folder.write({ '.gitignore': ignored.map((path) => `/${path}\n`).join('') });
    folder.shell('git add -A && git commit -qm two --allow-empty');
    await judge(false);

    const { writes } = folder.server;
    assert.doesNotMatch(await folder.up({ shell }), /warning|refused|Storing/);
    assert.equal(folder.server.writes, writes, 'an unchanged folder stores nothing');
  });
  await fc.assert(property, RUNS);
});
