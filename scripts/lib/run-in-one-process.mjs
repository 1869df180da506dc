// Runs the test files that it is given in this process. `node --test --test-isolation=none` does the same, but enables
// its hook on promises before it loads what `--require` names, too early for untracked-promises.mjs.
import { run } from 'node:test';
import counting from './counting-reporter.mjs';

const [timeoutMs, ...files] = process.argv.slice(2);
const events = run({ files, isolation: 'none', concurrency: 1, timeout: Number(timeoutMs) });
events.on('test:summary', ({ success }) => {
  if (!success) process.exitCode = 1;
});
events.compose(counting).pipe(process.stdout);
