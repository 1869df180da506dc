import assert from 'node:assert/strict';
import { appendFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { engineNameOf } from './lib/compose-agent.ts';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { makeFleet } from './lib/fleet.ts';
import { breakBehindLogin, hasMaskedLog, MEMBERS_APP, withOwnTemporary } from './lib/members.ts';

const skip = await enterComposeHost();

const COMPOSE = `services:
  web:
    image: node
    command: node /app/server.mjs /data 8080 0.0.0.0
    volumes: ["./app:/app:ro", "sessions:/data"]
volumes: { sessions: {} }
`;

const DOCKERFILE = 'FROM node\nCOPY server.mjs /\nCMD ["node", "/server.mjs", "/data", "8080", "0.0.0.0"]\n';
const RECIPE = `schema = "idunn.recipe/v1"
target = "ghostlight"
defaults = "2027"
health = { kind = "http", path = "/health" }
service = { image = { dockerfile = "Dockerfile" }, port = 8080, protocol = "http", routed = true }
state = { store = [{ id = "sessions", kind = "files", path = "sessions", mount = "/data" }] }
`;

test('S1: with default settings, a project that fails behind the login is stopped', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  withOwnTemporary(fleet, t);
  await fleet.daemon();
  const project = await addProject(fleet, 'club', { 'compose.yaml': COMPOSE, 'app/server.mjs': MEMBERS_APP });
  await project.must('up', 'club', '--yes', '--allow-root', '--website', 'web:8080');
  const ofCopy = [`idunn.compose.fleet=${engineNameOf(fleet)}`, 'idunn.compose.copy=true'];
  await breakBehindLogin({
    fleet,
    target: 'club',
    url: await project.url(),
    idunn: project.idunn,
    commit: (program) => project.commit({ 'app/server.mjs': program }),
    isCopyRunning: async () => (await docker('ps', '--quiet', ...ofCopy.map((one) => `--filter=label=${one}`))) !== '',
  });
});

test('S1: the same holds for a recipe whose program runs in a container', { skip }, async (t) => {
  const fleet = await makeFleet(t);
  withOwnTemporary(fleet, t);
  await appendFile(join(fleet.directory, 'fleet.toml'), '\n[containers]\nsocket = "/run/docker.sock"\n');
  await mkdir(join(fleet.work, 'club'));
  await fleet.bind(
    (text) => `${text.slice(0, text.indexOf('[runner.'))}
[runner.dockerfile]
kind = "dockerfile"
registries = ["docker.io"]
[workload]
driver = "container"
user = "games"
container_root = "mapped"
[state]
root = "${fleet.work}/club"
[endpoint]
[route]
listen = { port = ${new URL(fleet.url).port} }
[rehearsal]
compare = "stop"
logged_in = true
`,
  );
  await fleet.commit({ 'deployment/idunn/recipe.toml': RECIPE, Dockerfile: DOCKERFILE, 'server.mjs': MEMBERS_APP });
  await fleet.daemon();
  assert.equal((await fleet.up('ghostlight')).outcome.refusal, null);
  await breakBehindLogin({
    fleet,
    target: 'ghostlight',
    url: fleet.url,
    idunn: (...words) => fleet.idunn(...words),
    commit: (program) => fleet.commit({ 'server.mjs': program }),
    isCopyRunning: () => hasMaskedLog(fleet),
  });
});
