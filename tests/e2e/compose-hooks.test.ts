import assert from 'node:assert/strict';
import { test } from 'node:test';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { inEngine } from './lib/compose-project.ts';
import { GUESTBOOK_COMPOSE, guestbookPage, liveGuestbook, shown } from './lib/guestbook.ts';

// Compose has hooks since 2.30.
const skip = await enterComposeHost('newest');

const withWeb = (lines: string) => ({ 'compose.yaml': GUESTBOOK_COMPOSE.replace('  web:\n', (head) => head + lines) });

const HOOKS = `    post_start:
      - command: sh -c 'echo started >> /entries/all'
    pre_stop:
      - command: sh -c 'echo "$$WORD" >> all'
        working_dir: /entries
        environment: { WORD: stopping }
`;

const HANGING_HOOK = `    stop_grace_period: 1s
    pre_stop: [{ command: sleep 1d }]
`;

test('hooks run when a container is replaced, and one that hangs blocks no deployment', { skip }, async (t) => {
  const project = await liveGuestbook(t, withWeb(HOOKS));
  assert.equal(await shown(project), 'one: started first');
  const inspected = await docker('inspect', ...(await inEngine(project.fleet, 'container')));
  assert.doesNotMatch(inspected, /WORD/, 'a hook may hold secrets, so the engine does not learn it');
  await project.commit(withWeb(HANGING_HOOK));
  await project.must('up', 'guestbook');
  assert.equal(await shown(project), 'one: started first stopping');
  await project.commit(guestbookPage('two'));
  await project.must('up', 'guestbook');
  assert.equal(await shown(project), 'two: started first stopping');
});
