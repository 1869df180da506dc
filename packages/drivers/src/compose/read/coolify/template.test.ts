import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { templateRequestIn } from '@idunn/config';
import { writeContents } from './in-tree.ts';
import { siteName } from './sites.ts';
import { parseTemplate } from './template.ts';
import { templateEnvFile, unroutedWarnings, whyLacking } from './variables.ts';

const parse = (services: object, inDotEnv: readonly string[] = []) =>
  parseTemplate(new Map([['compose.yaml', JSON.stringify({ services })]]), (name) => inDotEnv.includes(name));

test('an ordinary file with similar names is no template', () => {
  const lines = [
    'A=$SERVICE_USER_ID',
    'B=$SERVICE_URL_API',
    'SERVICE_URL_PAY=https://pay.test',
    'C=$$SERVICE_HEX_32_A',
  ];
  assert.equal(parse({ api: { environment: [...lines, `D=\${SERVICE_PASSWORD_DB:-known}`] } }), null);
  assert.equal(parse({ api: { environment: ['A=$SERVICE_PASSWORD_DB'] } }, ['SERVICE_PASSWORD_DB']), null);
  assert.notEqual(parse({ api: { environment: ['A=$SERVICE_PASSWORD_DB'] } }), null);
});

test('each site gets the address of its website, or else its address in the project', () => {
  const template = parse({
    api: { environment: { SERVICE_URL_MY_API_9000: '/v1', KEY: '$SERVICE_SUPABASEANON_KEY' } },
    web: { environment: ['SERVICE_FQDN_WEB_80'] },
  });
  assert.ok(template);
  assert.deepEqual(template.sites.map(siteName), ['web:80', 'api:9000']);
  const website = { service: 'api', port: 9_000 };
  assert.deepEqual(templateRequestIn(whyLacking(template, { SERVICE_FQDN_MY_API: 'own' }, website) ?? assert.fail()), {
    generated: ['SERVICE_PASSWORD_JWT', 'SERVICE_SUPABASEANON_KEY'],
    addresses: { SERVICE_URL_MY_API: '/v1' },
  });
  assert.match(String(templateEnvFile(template, {}, 'shop')), /^SERVICE_URL_WEB=http:\/\/web:80$/m);
  assert.match(unroutedWarnings('shop', template, website).join(), /a domain for web:80,.* --to web:80/);

  const further = { pages: { service: 'web', port: 80 } };
  const { websites } = templateRequestIn(whyLacking(template, {}, website, further) ?? assert.fail()) ?? {};
  assert.deepEqual(websites, { SERVICE_URL_WEB: 'pages', SERVICE_FQDN_WEB: 'pages', SERVICE_FQDN_WEB_80: 'pages' });
  assert.deepEqual(unroutedWarnings('shop', template, website, further), []);
});

test('a mount’s content is written nowhere but in the tree', async () => {
  await using work = await mkdtempDisposable(join(tmpdir(), 'idunn-template-'));
  const tree = join(work.path, 'tree');
  await mkdir(tree);
  await symlink('..', join(tree, 'up'));
  for (const source of ['../out', './up/out', join(work.path, 'out'), '.', './compose.yaml/out']) {
    const volumes = [{ type: 'bind', source, target: '/a', content: 'text', is_directory: false }];
    await writeFile(join(tree, 'compose.yaml'), JSON.stringify({ services: { web: { volumes } } }));
    assert.equal((await writeContents(tree, { files: ['compose.yaml'] })).ok, false, source);
  }
  assert.equal(existsSync(join(work.path, 'out')), false);
});

test('a site without a port has the main port, also beside a site of the same container that names another', () => {
  const sitesAt = (port: number, ...environment: string[]) => {
    const text = `# port: ${port}\n${JSON.stringify({ services: { app: { environment } } })}`;
    return parseTemplate(new Map([['compose.yaml', text]]), () => false)?.sites.map(siteName);
  };
  assert.deepEqual(sitesAt(80, 'SERVICE_URL_APP', 'SERVICE_URL_METRICS_2112'), ['app:80', 'app:2112']);
  assert.deepEqual(sitesAt(80, 'SERVICE_URL_APP', 'SERVICE_URL_APP_3000'), ['app:3000', 'app:3000']);
  assert.deepEqual(sitesAt(3000, 'SERVICE_URL_OTHER', 'SERVICE_URL_APP_3000'), ['app:3000', 'app:3000']);
});

test('a template that filters by Coolify’s project gets the project’s name, and no other does', () => {
  const envOf = (word: string): string => {
    const text = `# slogan: x\nservices:\n  logs:\n    command: ${word}\n`;
    const template = parseTemplate(new Map([['compose.yaml', text]]), () => false) ?? assert.fail();
    return String(templateEnvFile(template, {}, 'idunn_home_shop'));
  };
  assert.match(envOf('$COOLIFY_RESOURCE_UUID'), /^COOLIFY_RESOURCE_UUID=.?idunn_home_shop/);
  assert.doesNotMatch(envOf('all'), /COOLIFY/);
});
