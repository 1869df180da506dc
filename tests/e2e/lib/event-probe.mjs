// Preloaded into a daemon or an agent. It counts the I/O operations that the process starts, and stops the process at a
// chosen one, so that a test can cancel a job exactly there. `probed.ts` is the other end.
import { createHook } from 'node:async_hooks';
import { subscribe } from 'node:diagnostics_channel';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';

const OPERATIONS = /^(?:FSREQ|FILEHANDLE|PIPE|PROCESS|TCP|WRITE|SHUTDOWN|ZLIB|HTTP)/;

function serve(socket) {
  const send = (message) => socket.write(`${JSON.stringify(message)}\n`);
  let run = { count: 0, stopAt: null, during: null, isCounting: false };
  createHook({
    init(_id, type) {
      if (!run.isCounting || !OPERATIONS.test(type) || ++run.count !== run.stopAt) return;
      send({ stopping: true });
      process.kill(process.pid, 'SIGSTOP');
    },
  }).enable();
  subscribe('http.client.request.created', ({ request }) => {
    const current = run;
    if (current.during === null || !request.path.includes(current.during)) return;
    current.isCounting = true;
    request.once('close', () => (current.isCounting = false));
  });
  // Idunn outlives a file handle that the garbage collector closes, but the test must not miss one.
  process.on('uncaughtExceptionMonitor', (error) => send({ fault: error.stack }));
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  createInterface({ input: socket }).on('line', (line) => {
    const [order, { count }] = [JSON.parse(line), run];
    if (order === 'collect') collect();
    else run = { ...order, count: 0, isCounting: order.during === null };
    // Node reports a collected file handle in an immediate callback.
    setImmediate(() => send({ count }));
  });
}

const isDaemonOrAgent = process.argv.includes('--ready-descriptor') || process.argv[2] === 'run';
if (isMainThread && isDaemonOrAgent) {
  const directory = new URL(import.meta.url).searchParams.get('directory');
  createServer(serve)
    .listen(join(directory, String(process.pid)))
    .unref();
}
