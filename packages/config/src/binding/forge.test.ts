import assert from 'node:assert/strict';
import { test } from 'node:test';
import { forgeOf } from './forge.ts';
import { parseBinding } from './parse.ts';

const TOKEN = 'token = { secret = "forge-token" }';

function parse(origin: string, forge: string, more = '') {
  const key = origin.includes('@') ? 'deploy_key = { secret = "key" }' : '';
  const source = `origin = "${origin}"\nref = "refs/heads/main"\nminimum_revision = "${'0'.repeat(40)}"\n${key}`;
  const text = `schema = "idunn.binding/v1"\ntarget = "shop"\n[source]\n${source}\n${more}\n[forge]\n${forge}\n`;
  return parseBinding(text, 'shop.toml');
}

function faultOf(...asked: Parameters<typeof parse>): string {
  const parsed = parse(...asked);
  return parsed.ok ? 'none' : JSON.stringify(parsed.refusal);
}

test('the repository’s place in the API follows from the origin', () => {
  for (const [origin, forge, expected] of [
    ['https://github.com/acme/shop.git', '', 'https://api.github.com/repos/acme/shop'],
    ['git@github.com:acme/shop.js.git', '', 'https://api.github.com/repos/acme/shop.js'],
    ['ssh://git@ssh.github.com:443/acme/shop', '', 'https://api.github.com/repos/acme/shop'],
    ['https://acme.ghe.com/acme/shop/', '', 'https://api.acme.ghe.com/repos/acme/shop'],
    ['https://github.acme.org/acme/shop', '', 'https://github.acme.org/api/v3/repos/acme/shop'],
    ['git@gitlab.com:acme/web/shop.git', '', 'https://gitlab.com/api/v4/projects/acme%2Fweb%2Fshop'],
    ['https://codeberg.org/acme/shop.git', '', 'https://codeberg.org/api/v1/repos/acme/shop'],
    ['ssh://git@a.org:2222/acme/shop.git', 'kind = "forgejo"', 'https://a.org/api/v1/repos/acme/shop'],
    ['https://a.org:3000/git/acme/shop', 'kind = "gitea"', 'https://a.org:3000/git/api/v1/repos/acme/shop'],
    [
      'https://a.org/g/x/y',
      'kind = "gitlab"\napi = "https://a.org/g/api/v4/"',
      'https://a.org/g/api/v4/projects/x%2Fy',
    ],
    ['/srv/git/x/y.git', 'kind = "gitea"\napi = "http://127.0.0.1:3000/v1"', 'http://127.0.0.1:3000/v1/repos/x/y'],
  ] as const) {
    const parsed = parse(origin, `${forge}\n${TOKEN}`);
    assert.equal(parsed.ok ? forgeOf(parsed.value.binding).repository : parsed.refusal.reason, expected);
  }
});

test('a token needs a forge that is known, and that no network can listen in on', () => {
  assert.equal(faultOf('https://a.org/acme/shop', ''), 'none');
  assert.match(faultOf('https://a.org/acme/shop', TOKEN), /forge.kind: the origin does not tell/);
  assert.match(faultOf('/srv/acme/shop', `kind = "gitea"\n${TOKEN}`), /forge.api: it is needed/);
  for (const api of ['http://a.org/api/v1', 'http://127.0.0.1.a.org', 'https://me:word@a.org']) {
    assert.match(faultOf('https://github.com/acme/shop', `api = "${api}"`), /an https URL without a login/, api);
  }
});

test('I11: the token is no secret that a recipe could ask for, but may also read the origin', () => {
  const origin = 'https://github.com/acme/shop';
  for (const offer of [
    '[secret.forge-token]\nstored = true',
    '[environment]\nTOKEN = { secret = "forge-token" }',
    '[previews]\ndomain = "a.org"\nenvironment = { TOKEN = { secret = "forge-token" } }',
  ]) {
    assert.match(faultOf(origin, TOKEN, offer), /also offers/, offer);
  }
  assert.equal(faultOf(origin, TOKEN, TOKEN), 'none');
});
