// Runs the command of this commit, and keeps as a golden file the folder into which restic backs up a fleet.
// packages/daemon/golden/README.md says how to run it.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { addAttended } from '../tests/e2e/lib/attended.ts';
import { makeFleet } from '../tests/e2e/lib/fleet.ts';
import { NO_RESTIC, putResticOnPath } from '../tests/e2e/lib/restic.ts';
import { NODE } from '../tests/e2e/lib/routed-agent.ts';
import { goldenFolder } from './lib/golden.ts';

if (NO_RESTIC) throw new Error(NO_RESTIC);
putResticOnPath();

const SERVER = `require('node:http').createServer((_, response) => response.end('ok'))
  .listen(process.argv[2], '127.0.0.1');`;

await using ends = new AsyncDisposableStack();
const scope = { passed: true, after: (end: () => Promise<void>) => ends.defer(end), diagnostic: console.error };
const safe = ends.use(mkdtempDisposableSync(join(tmpdir(), 'golden-restic-'))).path;
const fleet = await makeFleet(scope);
const root = join(fleet.work, 'notes-data');
mkdirSync(join(root, 'uploads'), { recursive: true });
writeFileSync(join(root, 'uploads/first'), 'the first upload');
await addAttended(fleet, {
  target: 'notes',
  files: { 'main.cjs': SERVER },
  service: 'path = "main.cjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
  health: 'kind = "http"\npath = "/"',
  recipe: '[state]\nschema = "notes/1"\n[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n',
  binding: `[state]\nroot = "${root}"\n`,
  interpreter: { name: 'node', path: NODE },
  port: Number(new URL(fleet.url).port) + 16,
});
await fleet.daemon();

async function must(...words: string[]): Promise<void> {
  const { code, err } = await fleet.idunn(...words);
  if (code !== 0) throw new Error(err);
}
await must('up', 'notes');
await must('offsite', 'init', join(safe, 'place'), '--key', join(safe, 'offsite.key'));
await must('offsite', 'backup');
const file = join(goldenFolder('daemon'), 'restic-place.tar.gz');
execFileSync('tar', ['-czf', file, '--exclude=room-for-pruning', '-C', safe, 'place', 'offsite.key']);
