import { once } from 'node:events';
import { duplexPair } from 'node:stream';
import { setImmediate } from 'node:timers/promises';

/** An unknown expectation keeps these requests from tracers, which listen for the event `request`. */
const REQUEST = 'POST / HTTP/1.1\r\nHost: idunn\r\nExpect: warm-up\r\nContent-Length: 2\r\n\r\n{}';
/** V8 compiles a function at its first call, and gives it inline caches after about this many. */
const ROUNDS = 8;

/**
 * Runs Node's HTTP server code in memory, because the requests that are held during a handover would otherwise wait
 * for its first run. The program's own server sees nothing of this. Returns how many requests were answered.
 */
export async function warmHttp(): Promise<number> {
  // An import would load the module for programs without HTTP too.
  const server = process.getBuiltinModule('node:http').createServer();
  let answered = 0;
  server.on('checkExpectation', (request, response) => {
    request.resume().on('end', () => {
      answered += 1;
      response.writeHead(200, { 'Content-Type': 'application/json' }).end('{}');
    });
  });
  const [near, far] = duplexPair();
  server.emit('connection', far);
  for (let round = 0; round < ROUNDS; round += 1) {
    // The daemon's messages go first.
    await setImmediate();
    const answer = once(near, 'data');
    near.write(REQUEST);
    await answer;
  }
  far.destroy();
  return answered;
}
