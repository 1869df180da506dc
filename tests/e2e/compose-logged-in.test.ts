import { test } from 'node:test';
import { engineNameOf } from './lib/compose-agent.ts';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { breakBehindLogin, MEMBERS_APP, withOwnTemporary } from './lib/members.ts';

const skip = await enterComposeHost();

const COMPOSE = `services:
  web:
    image: node
    command: node /app/server.mjs /data 8080 0.0.0.0
    volumes: ["./app:/app:ro", "sessions:/data"]
volumes: { sessions: {} }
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
    url: await project.url(),
    idunn: project.idunn,
    commit: (program) => project.commit({ 'app/server.mjs': program }),
    isCopyRunning: async () => (await docker('ps', '--quiet', ...ofCopy.map((one) => `--filter=label=${one}`))) !== '',
  });
});
