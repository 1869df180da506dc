import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declared, IMAGE, NODE, proposed, STACK } from '../testing/declared.ts';
import { doubtsOf, type Files } from '../testing/proposed.ts';

const PLATFORMS: Files = {
  'config/deploy.yml': `<% require "dotenv" %>
servers:
  web: [<%= ENV["HOST"] %>]
  worker: { hosts: [192.0.2.1], cmd: node /srv/worker.js }
proxy: { app_port: 4000, healthcheck: { path: /ready } }
env:
  clear: { MODE: live, REDIS_URL: "redis://shop-cache:6379" }
volumes: ["files:/srv/files"]
accessories:
  cache: { image: "valkey/valkey:8" }
`,
  'fly.toml': `[env]
MODE = "live"
[processes]
app = "node server.js"
worker = "node /srv/worker.js"
[mounts]
destination = "/srv/files"
[http_service]
internal_port = 4000
[[http_service.checks]]
path = "/ready"
`,
  'compose.yaml': `services:
  web:
    image: acme/shop
    ports: ["80:4000"]
    environment: [MODE=live]
    volumes: ["/var/shop:/srv/files", "modules:/srv/node_modules"]
    healthcheck: { test: "curl -f localhost:4000/ready" }
  worker: { image: acme/shop, command: "sh -c './wait-for db:5432 -- node /srv/worker.js'" }
`,
};

for (const [file, text] of Object.entries(PLATFORMS)) {
  test(`${file} is carried over, to a stack and to an image, also as Windows saves it`, async () => {
    for (const saved of [text, `\uFEFF${text.replaceAll('\n', '\r\n')}`]) {
      const files = { ...NODE, Dockerfile: IMAGE, [file]: saved };
      assert.partialDeepStrictEqual(await declared(files), {
        processes: ['worker: node ./worker.js'],
        port: 4_000,
        health: '/ready',
        variables: ['MODE=live'],
      });
      assert.deepEqual((await declared(files)).volumes, ['files']);
      assert.partialDeepStrictEqual((await proposed(files, STACK)).health, { path: '/ready', status: [200, 302] });
      assert.deepEqual((await proposed(files, { ...STACK, health: '/up' })).health, { kind: 'http', path: '/up' });
      assert.partialDeepStrictEqual(await proposed(files), {
        image: { port: 4_000 },
        health: { path: '/ready' },
        stores: [{ mount: '/srv/files' }],
        processes: [{ id: 'worker', args: file === 'compose.yaml' ? ['sh', '-c'] : ['node', '/srv/worker.js'] }],
      });
    }
  });
}

test('what is not carried over is said, and so is a second deployment', async () => {
  const proposal = await proposed({ ...NODE, Dockerfile: IMAGE, ...PLATFORMS });
  assert.match(doubtsOf(proposal), /deploy.yml also has cache \(valkey/);
  assert.match(doubtsOf(proposal), /is config.deploy.yml the deployment.*not fly.toml, compose.yaml/);
  assert.partialDeepStrictEqual(proposal.asked, [{ name: 'REDIS_URL' }]);
});

test('render.yaml, app.json and an example give commands and variables', async () => {
  const render = `databases: [{ name: main }]
services:
  - { type: cron, name: tidy, startCommand: node tidy.js }
  - type: web
    name: shop
    startCommand: node server.js
    preDeployCommand: node migrate.js
    disk: { mountPath: /opt/render/project/src/uploads }
    envVars: [{ key: SALT, generateValue: true }, { key: MAIL, sync: false }, { fromGroup: common }]`;
  const all = await declared({
    'render.yaml': render,
    '.env.sample': '# Required\nexport DOMAIN=localhost\n# Required for mail\nSENDER=a\nDEBUG=1\nSIZE=1\n',
  });
  assert.partialDeepStrictEqual(all, { start: 'node server.js', release: 'node migrate.js', volumes: ['uploads'] });
  assert.equal(all.variables.join(' '), 'SALT=random MAIL=? DOMAIN=? SENDER= DEBUG= SIZE=');
  const heroku = await declared({
    'app.json': `{"addons":["heroku-redis"],
      "env":{"SIZE":"4","OWNER":{},"FROM":{"required":false,"value":"a.example.com"}}}`,
  });
  assert.equal(heroku.variables.join(' '), 'SIZE=4 OWNER=? FROM=');
  assert.deepEqual([all.servers, heroku.servers], [['postgres'], ['redis']]);
  assert.match(all.doubts, /node tidy.js on a schedule/);
});
