import assert from 'node:assert/strict';
import { test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { GUESTBOOK_COMPOSE, liveGuestbook } from './lib/guestbook.ts';

const skip = await enterComposeHost();

// A variable of this name would send Compose to another engine, if it got into Compose's own environment.
const COMPOSE = `${GUESTBOOK_COMPOSE.replace('  web:\n', '  web:\n    secrets: [token]\n    configs: [note]\n')}
secrets: { token: { environment: TOKEN } }
configs: { note: { environment: DOCKER_CONTEXT } }
`;

test('secrets and configs come from a tracked .env, until a variable overrides it', { skip }, async (t) => {
  const dotEnv = "TOKEN='pa$$ word'\r\nDOCKER_CONTEXT=-only-text\r\n";
  const project = await liveGuestbook(t, { 'compose.yaml': COMPOSE, '.env': dotEnv });
  const given = async () => (await project.idunn('exec', 'guestbook', '--', 'cat', '/run/secrets/token', '/note')).out;
  assert.equal(await given(), 'pa$$ word-only-text');
  await project.must('env', 'set', 'guestbook', 'TOKEN=new');
  assert.equal(await given(), 'new-only-text');
});
