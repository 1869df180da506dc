import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { GitCredentials, SharedVariables } from '@idunn/client';
import { LOCALHOST_CERTIFICATE, NO_SSHD, smartServer, sshServer } from '@idunn/drivers/testing';
import { launchBrowser, NO_CHROMIUM, openTab } from '../../proofs/lib/page/browser.ts';
import { press } from '../../proofs/lib/page/jobs/diary.ts';
import { linkOf } from '../../proofs/lib/page/visit.ts';
import { commitAll, git } from '../../scripts/lib/ghostlight-source.mjs';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { IS_ROOT } from './lib/users.ts';
import { json } from './lib/world.ts';

const SERVER = `import { createServer } from 'node:http';
if (process.env.PASSWORD === 'quince-wrong') process.exit(1);
createServer((_, response) => response.end(JSON.stringify(process.env))).listen(Number(process.argv[2]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** A fleet with the services `blog` and `shop`, which answer with their environment. */
async function twoServices(t: TestContext) {
  const fleet = await makeFleet(t);
  const portOf = (target: string): number => Number(new URL(fleet.url).port) + (target === 'blog' ? 17 : 18);
  for (const target of ['blog', 'shop']) {
    await addAttended(fleet, {
      target,
      ...(IS_ROOT && { user: target === 'blog' ? 'irc' : 'list' }),
      files: { 'server.mjs': SERVER },
      service:
        'path = "server.mjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
      health: 'kind = "http"\npath = "/"\ninterval_ms = 200',
      interpreter: { name: 'node', path: realpathSync(process.execPath) },
      port: portOf(target),
    });
  }
  await fleet.daemon();
  const outputs: string[] = [];
  async function idunn(expected: number, line: string, ...more: string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...line.split(' '), ...more);
    assert.equal(code, expected, `${line}: ${out}${err}`);
    outputs.push(out, err);
    return out + err;
  }
  const fileOf = (target: string): string => join(fleet.directory, `bindings/${target}.toml`);
  const served = (target: string): Promise<Record<string, string>> => json(`http://127.0.0.1:${portOf(target)}`, '/');
  return { fleet, idunn, outputs, fileOf, served };
}

test('a shared variable is set once, and reaches only the services that were given it', async (t) => {
  const { fleet, idunn, outputs, fileOf, served } = await twoServices(t);
  const states = async (): Promise<string[]> =>
    (JSON.parse(await idunn(0, 'env list --shared --json')) as SharedVariables).variables.flatMap(({ services }) =>
      services.map(({ target, variable, state }) => `${target} ${variable} ${state}`),
    );
  const passwords = async () => [(await served('blog'))['PASSWORD'], (await served('shop'))['MAIL_PASSWORD']];

  assert.match(await idunn(0, 'env set --shared HOST=mail.example.org'), /No service uses it/);
  await idunn(0, 'env set --shared PASSWORD=quince-one --secret');
  assert.match(await idunn(3, 'env set blog MISSING --from-shared'), /no shared variable MISSING/);
  assert.match(await idunn(3, 'env set blog PASWORD --from-shared'), /Did you mean PASSWORD\?/);
  await idunn(0, 'env set blog HOST PASSWORD --from-shared');
  await idunn(0, 'env set shop MAIL_PASSWORD=PASSWORD --from-shared');
  for (const target of ['blog', 'shop']) await idunn(0, `up ${target}`);
  assert.deepEqual([(await served('blog'))['HOST'], (await served('shop'))['HOST']], ['mail.example.org', undefined]);
  assert.deepEqual(await passwords(), ['quince-one', 'quince-one']);

  await t.test('a wrong value stops at the first service, and all go back', async () => {
    const said = await idunn(5, 'env set --shared PASSWORD=quince-wrong');
    assert.match(said, /did not go on to shop[^]*idunn env set --shared PASSWORD --previous/);
    assert.deepEqual(await passwords(), ['quince-one', 'quince-one']);
    await idunn(0, 'env set --shared PASSWORD --previous');
    assert.deepEqual(await states(), ['blog HOST deployed', 'blog PASSWORD deployed', 'shop MAIL_PASSWORD deployed']);
  });

  await t.test('a change names its services and deploys each, and a rotation keeps no previous value', async () => {
    assert.match(
      await idunn(0, 'env set --shared PASSWORD=quince-two --rotate'),
      /Used by blog, shop as MAIL_PASSWORD/,
    );
    assert.deepEqual(await passwords(), ['quince-two', 'quince-two']);
    assert.match(await idunn(3, 'env set --shared PASSWORD --previous'), /No service has a previous value/);
    assert.match(await idunn(0, 'env set --shared HOST=other --no-restart'), /idunn restart blog applies it/);
    await writeFile(fileOf('blog'), (await readFile(fileOf('blog'), 'utf8')).replace('"other"', '"by hand"'));
    assert.equal((await states())[0], 'blog HOST differs');
  });

  await t.test('one in use is neither removed nor overridden unnoticed', async () => {
    assert.match(await idunn(3, 'env unset --shared PASSWORD'), /used by blog, shop[^]*env unset shop MAIL_PASSWORD/);
    assert.match(await idunn(3, 'env set blog HOST=own'), /variable-shared/);
    const replaced = await fleet.client.setSecrets('shop', {
      secrets: [{ name: 'MAIL_PASSWORD', value: btoa('own') }],
    });
    assert.equal(replaced.ok || replaced.refusal.code, 'variable-shared');
    await idunn(0, 'env set blog HOST=own --force --no-restart');
    await idunn(0, 'env unset --shared HOST');
    await idunn(0, 'env unset shop MAIL_PASSWORD --no-restart');
    assert.doesNotMatch(await readFile(fileOf('shop'), 'utf8'), /shared_variables/);
  });

  for (const line of ['env list --shared', 'env list blog', 'secret list', 'history --full']) await idunn(0, line);
  assert.doesNotMatch(outputs.join() + (await readFile(fileOf('blog'), 'utf8')), /quince/);
});

test('a shared Git credential opens several repositories, and goes to no other host', async (t) => {
  const { fleet, idunn, outputs, fileOf } = await twoServices(t);
  const original = await readFile(fileOf('blog'), 'utf8');

  await t.test('a token', async () => {
    const [sent, elsewhere] = [new Set<string>(), new Set<string>()];
    const noting = (tokens: Set<string>) => (request: { headers: { authorization?: string | undefined } }) => {
      tokens.add(atob(request.headers.authorization?.slice('Basic '.length) ?? ''));
      return false;
    };
    const [own, other] = [
      await smartServer(t, fleet.work, noting(sent)),
      await smartServer(t, fleet.work, noting(elsewhere)),
    ];
    const [scope, trust] = [`${new URL(own).host}/repo`, `ca_file = "${join(fleet.work, 'ca.pem')}"`];
    await writeFile(join(fleet.work, 'ca.pem'), await readFile(LOCALHOST_CERTIFICATE));
    const head = git(fleet.repository, 'rev-parse', 'HEAD').trim();
    git(fleet.repository, 'update-index', '--add', '--cacheinfo', `160000,${head},vendored`);
    await mkdir(join(fleet.repository, 'vendored'));
    commitAll(fleet.repository, 'A submodule');
    const submodule = [
      '[[source.submodule]]',
      'path = "vendored"',
      `origin = "${other}/repo"`,
      'ref = "refs/heads/main"',
      trust,
    ].join('\n');
    const bind = (origin: string) =>
      writeFile(
        fileOf('blog'),
        original.replace(/^origin = .*$/m, `origin = "${origin}"\ntoken = { shared = "${scope}" }\n${trust}`) +
          submodule,
      );

    await bind(`${own}/repo`);
    assert.match(await idunn(3, 'plan blog'), /idunn secret git set localhost/);
    for (const input of ['quince-one\n', 'quince-two\r\n']) {
      const words = [fleet.command, '--fleet', fleet.directory, 'secret', 'git', 'set', `${own}/repo/`];
      assert.match(execFileSync(process.execPath, words, { input, encoding: 'utf8' }), /Used by blog/);
      await idunn(0, 'plan blog');
    }
    assert.match(await idunn(3, `secret git remove ${scope}`), /used by blog/);
    await bind(`${other}/repo`);
    assert.match(await idunn(3, 'plan blog'), /shared credential of .* is not for/);
    assert.deepEqual([[...sent], [...elsewhere]], [['x-access-token:quince-one', 'x-access-token:quince-two'], ['']]);

    await writeFile(fileOf('blog'), original);
    await idunn(0, `secret git remove ${scope}`);
    git(fleet.repository, 'reset', '--quiet', '--hard', head);
  });

  await t.test('a key, from the command and from the page', { skip: NO_SSHD || NO_CHROMIUM }, async (s) => {
    const server = await sshServer(t, join(fleet.work, 'sshd'));
    const [scope, origin] = [new URL(server.url).host, server.url + fleet.repository];
    const made = JSON.parse(await idunn(0, `secret git keygen ${scope} --json`)) as GitCredentials;
    await idunn(3, `secret git keygen ${scope}`);
    await server.authorize(made.credentials[0]?.publicKey ?? '');
    const [, hostKey = ''] = /--host-key '(.*)'/.exec(await idunn(3, `edit blog --repository ${origin}`)) ?? [];
    await idunn(0, `edit blog --repository ${origin} --host-key`, hostKey);
    await idunn(0, 'plan blog');

    const site = join(fleet.work, 'site');
    await mkdir(join(site, 'public'), { recursive: true });
    await writeFile(join(site, 'public/index.html'), 'private');
    git(site, 'init', '--quiet', '--initial-branch=main');
    commitAll(site, 'A site');
    await using browser = await launchBrowser();
    const link = await linkOf(fleet, s);
    const { page, settled } = await openTab(browser, new URL(link).origin);
    await page.goto(link);
    await settled();
    await page.goto('/new');
    await page.getByText('Share one token between services').click();
    await page.getByLabel('Host and owner').fill('git.example.org/acme');
    await page.getByLabel('Shared token').fill('quince-three');
    await press(page, 'Save token');
    await page.getByLabel(/Use the shared credential.*git.example.org\/acme/).waitFor();
    await page.getByLabel('Repository URL').fill(server.url + site);
    await press(page, 'Continue');
    await press(page, 'Deploy site');
    await page.waitForURL(/new\/site/);
    await idunn(0, 'plan site');
    assert.match(await idunn(0, 'secret git list'), /key +blog, site/);
    assert.doesNotMatch(await idunn(0, 'secret list'), /shared|deploy-key/);
  });

  assert.doesNotMatch(outputs.join(), /quince|PRIVATE KEY/);
});
