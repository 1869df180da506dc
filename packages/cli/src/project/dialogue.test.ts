import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ChangeProjectRequest, ProjectSurvey } from '@idunn/client';
import { EXIT } from '../exit.ts';
import { run } from '../run.ts';
import { type CannedAnswers, refuseWith, stage } from '../testing/stage.ts';

const AT = '/v1/targets/my-shop';
const SETTINGS = { schema: 'idunn.project-settings/v1', target: 'my-shop', file: '/f', domains: [] };
const port = (published: number, inside: number) =>
  ({ port: inside, protocol: 'tcp', host: '0.0.0.0', published }) as const;
const SURVEY: ProjectSurvey = {
  schema: 'idunn.project-survey/v1',
  commit: '',
  files: ['compose.yaml'],
  unsetVariables: [],
  missingFiles: [],
  services: [
    { name: 'db', image: 'postgres', isOneOff: false, dependsOn: [], ports: [port(5432, 5432)] },
    { name: 'web', image: null, isOneOff: false, dependsOn: [], ports: [port(81, 3000)] },
  ],
  otherProfiles: [],
  volumes: [],
  neededGrants: [{ grant: 'port:0.0.0.0:5432', narrower: 'port:127.0.0.1:5432', because: 'db publishes it' }],
  warnings: [],
};
const needing = (grant: string) => ({ ...SURVEY, neededGrants: [...SURVEY.neededGrants, { grant, because: 'asked' }] });

/** A clone with a compose file and an untracked `.env`, and a daemon that refuses the deployment itself. */
async function project(t: TestContext, survey: ProjectSurvey, more: CannedAnswers = {}) {
  const staged = await stage(t, {
    [`GET ${AT}/pushes`]: (...call: Parameters<ReturnType<typeof refuseWith>>) =>
      staged.asked.some(({ what }) => what.endsWith('/draft'))
        ? call[1].end(JSON.stringify({ schema: 'idunn.pushes-view/v1', target: 'my-shop', commits: [] }))
        : refuseWith({ code: 'target-unknown', reason: 'no service my-shop', remedy: 'Look.' })(...call),
    [`POST ${AT}/pushes`]: { schema: 'idunn.push/v1', target: 'my-shop', commit: 'a'.repeat(40), bytes: 1 },
    [`POST ${AT}/project/draft`]: { ...SETTINGS, website: null, listen: null },
    [`POST ${AT}/project`]: { ...SETTINGS, website: 'web:3000', listen: { host: '0.0.0.0', port: 81 } },
    [`POST ${AT}/project/survey`]: survey,
    [`POST ${AT}/variables`]: {
      schema: 'idunn.variable-changes/v1',
      target: 'my-shop',
      file: '/f',
      changes: [],
      ref: null,
    },
    ...more,
  });
  const directory = join(staged.fleet, 'My Shop');
  mkdirSync(directory);
  const git = (...words: string[]) =>
    execFileSync('git', ['-C', directory, '-c', 'user.name=a', '-c', 'user.email=a@example.org', ...words]);
  await writeFile(join(directory, 'compose.yaml'), 'services: {}\n');
  for (const words of [
    ['init', '-q'],
    ['add', '.'],
    ['commit', '-qm', 'one'],
  ])
    git(...words);
  await writeFile(join(directory, '.env'), 'DB_USER=shop\nDB_PASSWORD=hunter22\nCOMPOSE_PROFILES=mail\n');
  const questions: string[] = [];
  const up = (words: readonly string[], answers?: (string | null)[]) =>
    run(
      staged.environment(['up', ...words], {
        directory,
        err: { write: (text) => void staged.err.push(text), terminal: answers !== undefined, columns: 200 },
        ask: async (question) => {
          questions.push(question);
          return answers?.shift() ?? null;
        },
      }),
    );
  const sent = (end: string) => staged.asked.filter(({ what }) => what.endsWith(end)).map(({ body }) => Object(body));
  return { up, sent, questions, directory, said: () => staged.err.join('') };
}

test('Enter at three questions stores .env, keeps the database on loopback, and deploys', async (t) => {
  const { up, sent, questions, directory, said } = await project(t, needing('root'));
  await up([], ['', '', '']);
  assert.equal(questions.length, 3, said());
  assert.deepEqual(sent('/draft')[0].profiles, ['mail']);
  assert.deepEqual(sent('/variables')[0].plain, ['DB_USER']);
  const [routed, completed] = sent('/project');
  assert.deepEqual([routed.website, routed.route.host, routed.route.port], ['web:3000', '0.0.0.0', 81]);
  assert.deepEqual(completed, { grants: ['port:127.0.0.1:5432', 'root'], completes: true });
  assert.deepEqual([sent('/commands').length, sent('/discard').length], [1, 0]);
  assert.match(await readFile(join(directory, '.git/config'), 'utf8'), /service = my-shop/);
  assert.doesNotMatch(said(), /hunter22/);
});

for (const [what, grant, last] of [
  ['a no', 'root', 'n'],
  ['an interruption', 'root', null],
  ['Enter at a grant that gives the machine away', 'privileged', ''],
] as const) {
  test(`${what} discards the draft`, async (t) => {
    const { up, sent } = await project(t, needing(grant));
    assert.equal(await up([], ['', '', last]), EXIT.refused);
    assert.deepEqual([sent('/commands').length, sent('/discard').length], [0, 1]);
  });
}

test('--yes takes ports on loopback only', async (t) => {
  const { up, sent } = await project(t, SURVEY);
  await up(['--yes']);
  const [routed, completed] = sent('/project');
  assert.deepEqual([routed.route.host, completed.grants], ['127.0.0.1', ['port:127.0.0.1:5432']]);
});

test('--yes grants nothing else, and names the command that does', async (t) => {
  const { up, sent, said } = await project(t, needing('host-path:/my files'));
  assert.equal(await up(['--yes']), EXIT.refused);
  assert.match(said(), /run: idunn up my-shop --yes --fleet \S+ --grant 'host-path:\/my files'\n/);
  assert.deepEqual([sent('/commands').length, sent('/discard').length], [0, 1]);
});

test('without a terminal or --yes, the name is unknown', async (t) => {
  const { up, sent, said } = await project(t, SURVEY);
  assert.equal(await up([]), EXIT.refused);
  assert.match(said(), /target-unknown[^]*--yes/);
  assert.equal(sent('/draft').length, 0);
});

test('another project that has the folder’s name is left alone', async (t) => {
  const pushes = { schema: 'idunn.pushes-view/v1', target: 'my-shop', commits: ['b'.repeat(40)], project: 'complete' };
  const { up, sent } = await project(t, SURVEY, { [`GET ${AT}/pushes`]: pushes });
  assert.equal(await up(['--yes']), EXIT.refused);
  assert.deepEqual([sent('/draft').length, sent('/commands').length], [0, 0]);
});

const container = (name: string, ports: ProjectSurvey['services'][number]['ports'] = []) =>
  ({ name, image: null, isOneOff: false, dependsOn: [], ports }) satisfies ProjectSurvey['services'][number];
const PLAIN = { ...SURVEY, neededGrants: [] };
const AMBIGUOUS = { ...PLAIN, services: [container('admin', [port(81, 80)]), container('pages', [port(82, 80)])] };
const route = (service: string, domain: string) => ({
  by: 'Traefik',
  service,
  port: 80,
  domain,
  path: '',
  protections: [],
});
const LABELLED: ProjectSurvey = {
  ...PLAIN,
  services: [container('api'), container('web')],
  declared: { routes: [route('api', 'api.shop.example'), route('web', 'shop.example')], unread: [], proxies: [] },
};

/** The websites that the first `up` has asked the daemon for. */
const websitesIn = (requests: readonly ChangeProjectRequest[]) =>
  requests.flatMap(({ websites = [] }) =>
    websites.map(({ to, names, prefixes }) => `${names.join()}${prefixes.join()} ${to}`),
  );

test('among several containers --yes refuses, and Enter chooses nothing', async (t) => {
  const script = await project(t, AMBIGUOUS);
  assert.equal(await script.up(['--yes']), EXIT.refused);
  assert.match(script.said(), /--website pages:80, --website admin:80, --website none/);
  const person = await project(t, AMBIGUOUS);
  await person.up([], ['', '', '1', '']);
  assert.deepEqual(person.questions.slice(1, 3), ['Number: ', 'Number: ']);
  assert.equal(person.sent('/project')[0].website, 'pages:80');
});

for (const [words, expected] of [
  [['--yes'], [' web:80', ' api:80']],
  [
    ['--yes', '--agree-to-terms'],
    ['shop.example web:80', 'api.shop.example api:80'],
  ],
  [
    ['--yes', '--agree-to-terms', '--domain', 'api.shop.example'],
    [' web:80', 'api.shop.example api:80'],
  ],
  [
    ['--yes', '--website', 'a.example=web', '--website', '/v1=api'],
    ['a.example web:80', 'a.example/v1 api:80'],
  ],
  [[], ['shop.example web:80', 'api.shop.example api:80']],
] as const) {
  test(`which declared domains up ${words.join(' ') || 'at a terminal'} takes`, async (t) => {
    const { up, sent, said } = await project(t, LABELLED);
    await up(words, words.length === 0 ? ['', '', ''] : undefined);
    assert.deepEqual(websitesIn(sent('/project')), expected, said());
    assert.equal(/idunn domain add my-shop shop\.example --to web/.test(said()), expected[0] === ' web:80');
  });
}

test('a declined domain gives a local port, also if the file publishes that port', async (t) => {
  const services = [container('api', [port(8001, 80)]), container('web', [port(8002, 80)])];
  const { up, sent } = await project(t, { ...LABELLED, services });
  await up([], ['', 'n', '']);
  const [{ websites = [] } = {}]: ChangeProjectRequest[] = sent('/project');
  assert.deepEqual(
    websites.map(({ listen }) => listen?.host),
    ['127.0.0.1', '127.0.0.1'],
  );
});

test('a proxy that only routes is left out, unless a script asks for no domain', async (t) => {
  const proxy = { service: 'caddy', title: 'Caddy', companions: [], onlyRoutes: true, redirectsToHttps: true };
  const declared = { routes: [{ ...route('web', 'shop.example'), proxy: 'caddy' }], unread: [], proxies: [proxy] };
  const survey = {
    ...PLAIN,
    services: [container('caddy', [port(80, 80), port(443, 443)]), container('web')],
    declared,
  };
  const [person, script] = [await project(t, survey), await project(t, survey)];
  await person.up([], ['', '']);
  assert.deepEqual(person.sent('/project')[0], { leaveOut: ['caddy'] });
  await script.up(['--yes']);
  assert.equal(script.sent('/project')[0].website, 'caddy:80');
  assert.match(script.said(), /only does what Idunn’s router does[^]*--leave-out caddy/);
});
