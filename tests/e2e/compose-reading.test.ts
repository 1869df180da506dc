// The real Compose reads projects in the sandbox. It needs no engine.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import type { LaunchContract } from '@idunn/config';
import { Compose, type ComposeContext, loadProject, outlineProject, surveyProject } from '@idunn/drivers/compose';
import { type Outcome, systemTimers } from '@idunn/kernel';
import type { ProjectOrder } from '@idunn/release';
import { findBubblewrap } from '@idunn/system';
import { DOCKERS, TESTED_DOCKER } from './lib/compose-host/engine.ts';
import { NO_COMPOSE_HOST as skip } from './lib/compose-host.ts';

const root = mkdtempSync(join(tmpdir(), 'idunn-reading-'));
after(() => rmSync(root, { recursive: true }));

const plugins = DOCKERS[TESTED_DOCKER]?.plugins;
const configFile = join(root, 'config.json');
writeFileSync(configFile, JSON.stringify({ cliPluginsExtraDirs: [plugins] }));
const context = {
  compose: new Compose({ socket: () => '', configFile, path: '' }),
  fleet: 'test',
  bubblewrap: () => findBubblewrap(),
  hidden: () => [root],
  secrets: { timers: systemTimers },
} as unknown as ComposeContext;
const { signal } = new AbortController();

function treeOf(files: Readonly<Record<string, string>>): string {
  const tree = mkdtempSync(join(root, 'tree-'));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(tree, path)), { recursive: true });
    writeFileSync(join(tree, path), text);
  }
  return tree;
}

const orderOf = (more: Partial<ProjectOrder> = {}): ProjectOrder => ({
  target: 'shop',
  files: [],
  profiles: [],
  untracked: {},
  website: null,
  routeAddresses: [],
  grants: ['root'],
  environment: {},
  secrets: [],
  generated: [],
  ...more,
});

function valueOf<T>(outcome: Outcome<T>): T {
  if (!outcome.ok) assert.fail(outcome.refusal.reason);
  return outcome.value;
}

/** Plans the tree, and loads it as a start would, perhaps with other variables. */
async function load(tree: string, order: ProjectOrder, today = order.environment) {
  const { contract } = valueOf(await outlineProject(context, order, tree, signal));
  const environment = Object.fromEntries(Object.entries(today).map(([name, literal]) => [name, { literal }]));
  const launch = { manager: contract, environment, secrets: order.secrets } as LaunchContract;
  return loadProject(context, { target: 'shop', launch, tree }, signal);
}

async function environmentOf(...asked: Parameters<typeof load>): Promise<Record<string, string | undefined>> {
  const { environment = {} } = valueOf(await load(...asked)).model.services['web'] ?? {};
  return Object.fromEntries(Object.entries(environment).map(([name, text]) => [name, text?.split('$$').join('$')]));
}

const web = (more: string): string => `services:\n  web: { image: busybox, ${more} }\n`;

test('every value arrives exactly, and no variable steers Compose', { skip }, async () => {
  const environment = {
    HARD: 'a\\"\'$b ${C} #\n\r\\n é\\',
    SPACED: ' $x "y" # z',
    EMPTY: '',
    PATH: '/nowhere',
    DOCKER_HOST: 'nonsense',
    DOCKER_CONTEXT: 'nonsense',
    GOMEMLIMIT: 'nonsense',
  };
  const tree = treeOf({
    'compose.yaml': web('env_file: [.env, conf/web.env], environment: ["COPY=${HARD}"]'),
    'conf/a': '',
  });
  assert.deepEqual(await environmentOf(tree, orderOf({ environment })), { ...environment, COPY: environment.HARD });
});

test('a tracked .env fills what the variables leave open, beside the compose file', { skip }, async () => {
  const tree = treeOf({
    'deploy/prod.yml': web('env_file: .env, environment: ["ALL=$A $B $C $COMPOSE_PROJECT_NAME"]'),
    'deploy/.env': 'A=file\nB="two\nlines"\nC=${B}!',
  });
  const order = orderOf({ files: ['deploy/prod.yml'], environment: { B: 'set' } });
  assert.deepEqual(await environmentOf(tree, order), { A: 'file', B: 'set', C: 'set!', ALL: 'file set set! shop' });
});

test('the survey names all that is missing at once, and planning says how to give it', { skip }, async () => {
  const tree = treeOf({
    'compose.yaml':
      web('env_file: web.env, environment: [D, "X=${A:?}", "Y=${B:?}", "Z=$C"], secrets: [key], privileged: true') +
      '  tools: { image: busybox, profiles: [debug] }\nsecrets: { key: { file: key.pem } }',
  });
  const first = valueOf(await surveyProject(context, orderOf(), tree, signal));
  assert.deepEqual(
    first.unsetVariables.map(({ name, required }) => name + (required ? '!' : '')),
    ['A!', 'B!', 'C', 'D'],
  );
  const refused = await outlineProject(context, orderOf(), tree, signal);
  assert.equal(!refused.ok && refused.refusal.remedy, 'Run idunn env set shop A=VALUE B=VALUE');
  const second = valueOf(await surveyProject(context, orderOf({ environment: { A: '1', B: '1' } }), tree, signal));
  assert.deepEqual(second.missingFiles, [
    { path: 'web.env', use: 'env_file' },
    { path: 'key.pem', use: 'secret' },
  ]);
  assert.deepEqual([second.neededGrants.map(({ grant }) => grant), second.otherProfiles], [['privileged'], ['debug']]);
});

test('a compose file reads no file of the machine', { skip }, async () => {
  const other = join(treeOf({ 'other.env': 'STOLEN=1', 'other.yml': web('command: stolen') }), 'other');
  assert.deepEqual(await environmentOf(treeOf({ 'compose.yaml': web(`env_file: ${other}.env`) }), orderOf()), {});
  const including = await outlineProject(
    context,
    orderOf(),
    treeOf({ 'compose.yaml': `include: [${other}.yml]` }),
    signal,
  );
  assert.match(including.ok ? '' : including.refusal.reason, /no such file/);
});

test('a variable that changes after planning gets no more than the plan’s grants (I11)', { skip }, async () => {
  const tree = treeOf({ 'compose.yaml': web('volumes: ["${DATA}:/data"]') });
  const loaded = await load(tree, orderOf({ environment: { DATA: './data' } }), { DATA: '/srv' });
  assert.equal(!loaded.ok && loaded.refusal.code, 'compose-not-granted');
});

test('aliases that multiply are refused', { skip }, async () => {
  const levels = Array.from({ length: 12 }, (_, at) => `x-${at + 1}: &a${at + 1} [${`*a${at},`.repeat(9)}]`);
  const tree = treeOf({ 'compose.yaml': ['x-0: &a0 [x]', ...levels, web('command: *a12')].join('\n') });
  const read = await outlineProject(context, orderOf(), tree, signal);
  assert.match(read.ok ? '' : read.refusal.reason, /CPU time|alias/);
});

test('the survey tells which variables reach no container, and which a container overrides', { skip }, async () => {
  const tree = treeOf({
    'compose.yaml': `# \${COMMENT}
include: [more.yaml]
services:
  web: { image: busybox, env_file: [.env, web.env], environment: { PARTLY: own, OVERRIDDEN: own } }
  idle: { image: "busybox:\${IDLE}", profiles: [idle] }
`,
    'more.yaml': 'services:\n  more: { image: busybox, environment: [PARTLY], mem_limit: "${LIMIT}" }\n',
    'web.env': 'URL=//${REFERRED}\n',
  });
  const environment = { COMMENT: 'a', IDLE: 'a', LIMIT: '1g', OVERRIDDEN: 'a', PARTLY: 'a', REFERRED: 'a' };
  const untracked = { '.env': { variables: ['OVERRIDDEN', 'PARTLY'] } };
  const survey = valueOf(await surveyProject(context, orderOf({ environment, untracked }), tree, signal));
  assert.deepEqual(survey.unusedVariables, ['COMMENT', 'IDLE']);
  assert.deepEqual(survey.overriddenVariables, [
    { name: 'OVERRIDDEN', services: ['web'], hasEffect: false },
    { name: 'PARTLY', services: ['web'], hasEffect: true },
  ]);
});
