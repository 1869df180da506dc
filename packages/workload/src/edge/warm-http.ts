import { once } from 'node:events';
import { duplexPair } from 'node:stream';
import { setImmediate } from 'node:timers/promises';

/** The unknown `Expect` header makes Node emit `checkExpectation`, so tracers that listen for `request` see nothing. */
const REQUEST = 'POST / HTTP/1.1\r\nHost: idunn\r\nExpect: warm-up\r\nContent-Length: 2\r\n\r\n{}';
/**
 * The number of warm-up requests. V8 compiles a function at its first call, and adds inline caches after about 8 calls.
 */
const ROUNDS = 8;

/**
 * Runs Node's HTTP server code in memory, because the requests that are held during a handover would otherwise wait
 * for its first run. The program's own server sees nothing of this. Returns how many requests were answered.
 */
export async function warmHttp(): Promise<number> {
  // Load `node:http` only here. An import would also load it for programs that do not use HTTP.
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
    // Yield to the event loop, so that the warm-up does not delay the daemon's messages.
    await setImmediate();
    const answer = once(near, 'data');
    near.write(REQUEST);
    await answer;
  }
  far.destroy();
  return answered;
}
